import { expect, test } from "bun:test";
import { existsSync, rmSync } from "node:fs";
import { Machine, processesOf, type Running, until } from "../harness/mod.ts";
import { DevMachine } from "./dev_machine.ts";

const TEST_MS_MAX = 240_000;
const COUNTER = `import { appendFileSync, statSync } from "node:fs";
export function count(): number {
  appendFileSync("calls", "x");
  return statSync("calls").size;
}
`;

/** Attaches to the address that a command has printed, and expects a call to stop at a breakpoint in the source `file`. */
async function expectBreakpoint(running: Running, file: string, call: () => Promise<unknown>): Promise<void> {
  const [url] = await until(
    () => /ws:\/\/127\.0\.0\.1:\d+\/[\w-]{36}/.exec(running.stdout + running.stderr),
    "the address",
  );
  const socket = new WebSocket(url);
  const messages: { id?: number; method?: string }[] = [];
  socket.onmessage = ({ data }) => messages.push(JSON.parse(data));
  await until(() => socket.readyState === WebSocket.OPEN, "the debugger's connection");
  let lastId = 0;
  const ask = (method: string, params = {}) => {
    const id = ++lastId;
    socket.send(JSON.stringify({ id, method, params }));
    return until(() => messages.some((message) => message.id === id), method);
  };
  await ask("Debugger.enable");
  await ask("Debugger.setBreakpointByUrl", { urlRegex: `${file}$`, lineNumber: 2 });
  const answer = call();
  await until(() => messages.some(({ method }) => method === "Debugger.paused"), "the breakpoint");
  await ask("Debugger.resume");
  await answer;
  socket.close();
}

test("one service's folder runs, keeps its data, takes a debugger, and ends with a signal", async () => {
  await using machine = new DevMachine();
  machine.save({ "index.ts": COUNTER });
  expect((await machine.cell(["dev", machine.root, "--inspect", "shpo"])).stderr).toContain("Did you mean shop?");
  expect(existsSync(machine.devHome)).toBe(false);
  const end = async (dev: Running, signal: NodeJS.Signals): Promise<void> => {
    dev.signal(signal);
    expect(await dev.exited()).toBe(0);
    await until(() => processesOf(machine.devHome).length === 0, "all processes to end");
  };
  const inspected = await machine.dev(["--inspect", "shop"]);
  await expectBreakpoint(inspected, "name/shop/index.ts", () => machine.untilAnswer("shop", "count", "1"));
  await end(inspected, "SIGINT");

  machine.save({ "index.ts": "export function (" });
  const dev = await machine.dev();
  expect((await machine.inDev("call", "shop", "count")).stderr).toContain("stopped");
  machine.save({ "index.ts": COUNTER });
  await machine.untilSaid("shop | ready");
  expect((await machine.inDev("call", "shop", "count")).stdout).toBe("2\n");
  await end(dev, "SIGHUP");
}, TEST_MS_MAX);

test("cell run takes a debugger, also with --watch, and warns of a second file", async () => {
  await using machine = new Machine();
  machine.write("other.ts", COUNTER);
  for (const [name, ...args] of [["plain"], ["watched", "--watch"]] as const) {
    const running = await machine.serve(`${name}.ts`, COUNTER, ["other.ts", "--inspect", ...args]);
    expect(running.stderr).toContain("cell run serves one file");
    await expectBreakpoint(running, `${name}.ts`, () => machine.cell(["call", name, "count"]));
  }
}, TEST_MS_MAX);

test("cell run keeps BUN_INSPECT from the child that reads types", async () => {
  await using machine = new Machine();
  const probe = Bun.listen({ hostname: "127.0.0.1", port: 0, socket: { data() {} } });
  const env = { BUN_INSPECT: `ws://127.0.0.1:${probe.port}/debug` };
  probe.stop(true);
  const running = machine.start(["run", machine.write("a.ts", COUNTER), machine.write("b.ts", COUNTER)], { env });
  await running.serving();
  expect(running.stderr).toContain("cell run serves one file");
}, TEST_MS_MAX);

test(
  "a service with a faulty cell.toml answers with an error, and cell dev ends when its home is removed",
  async () => {
    await using machine = new DevMachine();
    machine.save({ "cell.toml": "[app]\n", "web/cell.toml": "[cell" });
    const dev = await machine.dev();
    const [url] = /http:\/\/127\.0\.0\.1:\d+/.exec(dev.stderr)!;
    expect((await fetch(url, { headers: { host: "web.localhost" } })).status).toBe(503);
    expect((await fetch(url)).status).toBe(200);
    rmSync(machine.devHome, { recursive: true, maxRetries: 10 });
    await machine.untilSaid("was removed, and the data of the services with it");
    expect(await dev.exited()).not.toBe(0);
    await until(() => processesOf(machine.devHome).length === 0, "all processes to end");
  },
  TEST_MS_MAX,
);
