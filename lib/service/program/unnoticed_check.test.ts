import { expect, mock, test } from "bun:test";
import { holdsWithin, SECOND } from "../../base/mod.ts";
import { acceptQueueInProc } from "../../host/sys/tcp_clients/client_socket.ts";
import { acceptQueueAt } from "../../host/sys/tcp_clients/mod.ts";
import { connectToPort } from "../tcp/mod.ts";
import { HOST } from "./program_port.ts";
import { unnoticedCheck } from "./unnoticed_check.ts";

const linuxTest = test.if(process.platform === "linux");
const { signal } = new AbortController();
/** Prints its port, and accepts nothing. */
const HUNG_SERVER = `const { port } = Bun.listen({ hostname: "${HOST}", port: 0, socket: { data() {} } });
require("node:fs").writeSync(1, String(port)); Bun.sleepSync(60_000)`;

linuxTest.each([HOST, "0.0.0.0"])("a program at %s gets no connection until it no longer listens", async (hostname) => {
  using server = Bun.listen({ hostname, port: 0, socket: { data() {} } });
  const address = { host: HOST, port: server.port };
  const connect = mock(async () => "refused");
  const check = unnoticedCheck(address, connect);
  expect([await check(signal), await check(signal), acceptQueueInProc(address)]).toEqual([undefined, undefined, 0]);
  expect(connect).not.toHaveBeenCalled();
  server.stop();
  using _elsewhere = Bun.listen({ hostname: "127.0.0.2", port: address.port, socket: { data() {} } });
  expect([await check(signal), acceptQueueInProc(address)]).toEqual(["refused", undefined]);
});

linuxTest("a program that leaves a client waiting for two checks is tried with a connection", async () => {
  await using server = Bun.spawn([process.execPath, "-e", HUNG_SERVER]);
  const { value } = await server.stdout.getReader().read();
  const address = { host: HOST, port: Number(new TextDecoder().decode(value)) };
  const check = unnoticedCheck(address, async () => "no answer in time");
  using cleanup = new DisposableStack();
  cleanup.adopt(await connectToPort(address.port, undefined), (socket) => socket.destroy());
  await holdsWithin(5 * SECOND, () => acceptQueueAt(address) === 1);
  expect(acceptQueueInProc(address)).toBe(1);
  expect([await check(signal), await check(signal)]).toEqual([undefined, "no answer in time"]);
});
