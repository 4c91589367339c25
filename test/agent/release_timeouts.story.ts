import { afterAll, beforeAll, expect, test } from "bun:test";
import { closeSync, existsSync, mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { DEFAULT_TIMEOUTS } from "../../lib/agent/core/mod.ts";
import { longestDrainMs, timeoutsOf } from "../../lib/agent/process/mod.ts";
import { bindMessageSocket, receiveDescriptors } from "../../lib/host/sys/mod.ts";
import { releaseSettings } from "../../lib/package/mod.ts";
import { until } from "../harness/mod.ts";
import { NodeMachine } from "./harness/mod.ts";

const SLOW = `import { writeFileSync } from "node:fs";
export async function wait(file: string): Promise<void> {
  writeFileSync(file, "");
  await new Promise(() => {});
}`;

let machine: NodeMachine;

beforeAll(async () => void (machine = await NodeMachine.up()));
afterAll(() => machine[Symbol.asyncDispose]());

function service(name: string, line: string, source = SLOW): string {
  machine.write(`${name}/cell.toml`, `[cell]\n${line}\n`);
  return machine.write(`${name}/${name}.ts`, source);
}

/** Begins a call that goes on for ever. */
async function beginCall(name: string) {
  const file = join(machine.home, "data", name, "waiting");
  // Only a deployed service has the folder already.
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  const finished = machine.cell(["call", name, "wait", `file=${file}`]);
  await until(() => existsSync(file), "the call");
  return { finished };
}

test("the agent's defaults are those of the keys", () => {
  expect(releaseSettings({})).toMatchObject(DEFAULT_TIMEOUTS);
  expect(timeoutsOf("0".repeat(64))).toEqual(DEFAULT_TIMEOUTS);
});

test("an instance drains by the drain_timeout of its own release", async () => {
  await machine.ok(["deploy", service("brief", 'drain_timeout = "1s"')]);
  const { finished } = await beginCall("brief");
  await machine.ok(["deploy", service("brief", 'drain_timeout = "10m"'), "--observe", "0"]);
  expect((await finished).stderr).toContain("UNAVAILABLE");
  expect((await machine.ok(["logs", "brief"])).stdout).toContain("draining, waiting up to 1 s for 1 call");
  if (process.platform === "linux") expect(longestDrainMs()).toBe(600_000);
});

test("a release that misses its start_timeout is rolled back", async () => {
  await machine.ok(["deploy", service("late", "")]);
  const hanging = service("late", 'start_timeout = "1s"', `${SLOW}\nawait Bun.sleep(600_000);`);
  expect(await machine.cell(["deploy", hanging]))
    .toMatchObject({ exit: 1, stderr: expect.stringContaining("not ready after 1 s") });
  await machine.untilUp("late", 1);
});

test("cell run drains by drain_timeout", async () => {
  const running = machine.start(["run", service("local", 'drain_timeout = "1s"')]);
  await running.serving();
  const { finished } = await beginCall("local");
  running.signal("SIGTERM");
  await finished;
  await running.exited();
  expect(running.stderr).toContain("waiting up to 1 s for 1 call");
});

test.skipIf(process.platform !== "linux")(
  "a stopping agent asks systemd for time, and hides its socket from workers",
  async () => {
    await using node = new NodeMachine();
    using stack = new DisposableStack();
    const path = join(node.folder, "notify");
    const systemd = stack.adopt(bindMessageSocket(path), closeSync);
    await node.ok(["up"], { env: { NOTIFY_SOCKET: path } });
    node.write("slow/cell.toml", '[cell]\ndrain_timeout = "1m"\n');
    const source = 'export function hasSocket(): boolean { return "NOTIFY_SOCKET" in process.env; }';
    await node.ok(["deploy", node.write("slow/slow.ts", source)]);
    expect(await node.call("slow", "hasSocket")).toBe(false);
    const { pid } = await node.call("nucleus", "status") as { pid: number };
    process.kill(pid, "SIGTERM");
    const { bytes } = await until(() => receiveDescriptors(systemd), "the notification");
    expect(Buffer.from(bytes).toString()).toBe("EXTEND_TIMEOUT_USEC=134000000");
  },
);

test.skipIf(process.platform !== "linux")("the watchdog is on, except while the agent executes a binary", async () => {
  await using node = new NodeMachine();
  using stack = new DisposableStack();
  const path = join(node.folder, "notify");
  const systemd = stack.adopt(bindMessageSocket(path), closeSync);
  const next = async (): Promise<string> =>
    Buffer.from((await until(() => receiveDescriptors(systemd), "a notification")).bytes).toString();
  const report = "WATCHDOG_USEC=8000000\nWATCHDOG=1";
  await node.ok(["up"], { env: { NOTIFY_SOCKET: path, WATCHDOG_USEC: "8000000" } });
  expect([await next(), await next()]).toEqual([report, report]);
  await node.ok(["restart", "nucleus", "--detach"]);
  await until(async () => await next() === "WATCHDOG_USEC=0", "the watchdog to be turned off");
  expect(await next()).toBe(report);
});
