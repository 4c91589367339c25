import { expect, test } from "bun:test";
import { ProcessTree } from "../../host/sys/mod.ts";
import { HOST, ProgramPort } from "./program_port.ts";

const linuxTest = test.if(process.platform === "linux");
const listen = (port: number, hostname = HOST): Bun.TCPSocketListener =>
  Bun.listen({ hostname, port, socket: { data() {} } });

linuxTest("a process outside of the tree that listens at the port is not taken for the program", async () => {
  await using root = Bun.spawn(["cat"], { stdin: "pipe" });
  const port = new ProgramPort(new ProcessTree({ pid: root.pid, startTicks: 0 }), true);
  expect(port.isTaken()).toBe(false);
  using _ = listen(port.port);
  expect(port.isTaken()).toBe(true);
  expect(port.mistake()).toContain("it does not listen at $PORT");
});

linuxTest("another port or address of the program is named", () => {
  using _earlier = listen(0);
  const port = new ProgramPort(new ProcessTree({ pid: process.pid, startTicks: 0 }), false);
  using other = listen(0);
  expect(port.mistake()).toStartWith(`it listens at port ${other.port}, and not at $PORT`);
  using _elsewhere = listen(port.port, "127.0.0.2");
  expect(port.mistake()).toContain(`127.0.0.2:${port.port}`);
  using _right = listen(port.port);
  expect([port.mistake(), port.isTaken(), port.exposed()]).toEqual([undefined, false, []]);
});
