import { afterAll, beforeAll, expect, test } from "bun:test";
import { NodeMachine } from "./harness/mod.ts";

let machine: NodeMachine;

beforeAll(async () => {
  machine = await NodeMachine.up({ heartbeat: "250ms" });
});
afterAll(async () => {
  await machine[Symbol.asyncDispose]();
});

let lastPort = 20_000 + process.pid % 10_000;

/** A port that is free now, that the system gives to nobody who asks for any, and that no other test here has had. */
function freePort(): number {
  for (;;) {
    lastPort++;
    try {
      Bun.listen({ hostname: "127.0.0.1", port: lastPort, socket: { data() {} } }).stop(true);
      return lastPort;
    } catch {
      // Somebody else has it.
    }
  }
}

/** A service whose child listens at a port. It begins when the child does or has ended; `then` is what it does after that end. */
const parent = (port: number, options: string, then = `console.log("the server has ended");`): string => `
import { spawn } from "node:child_process";
const code = 'require("node:http").createServer((_, response) => response.end(process.argv[1]))' +
  '.listen(${port}, "127.0.0.1", () => console.log("listening"))';
const env = { ...process.env, BUN_BE_BUN: "1" };
const child = spawn(process.execPath, ["-e", code, String(process.pid)], { env, ${options} });
await new Promise((resolve) => {
  child.stdout!.once("data", resolve);
  child.on("exit", () => { ${then} resolve(undefined); });
});
export function serverPid(): number { return child.pid!; }
`;

/** The pid of the instance whose child answers at a port; undefined when nobody does. */
const answer = async (port: number): Promise<number | undefined> => {
  try {
    return Number(await (await fetch(`http://127.0.0.1:${port}/`, { keepalive: false })).text());
  } catch {
    return undefined;
  }
};

test("a restart turns the order round for a port that only a child has, and says so", async () => {
  const port = freePort();
  await machine.deploy("shop", parent(port, `stdio: ["ignore", "pipe", "inherit"]`));
  const { stderr } = await machine.ok(["restart", "shop"]);
  expect(stderr).toContain(`port ${port} was taken`);
  expect(stderr).toContain("after the end of the old one");
  expect(await answer(port)).toBe((await machine.pids("shop"))[0]);
});

test("the order stays turned round for the next restart", async () => {
  const { stderr } = await machine.ok(["restart", "shop"]);
  expect(stderr).toContain("Nothing answered for");
  expect(stderr).not.toContain("was taken");
  await machine.ok(["rm", "shop"]);
});

const quietPort = freePort();
const LOST = `: port ${quietPort}, which the instance before had, is open no more`;

test("a restart says that a port is open no more whose loss no log explains, and so does health", async () => {
  await machine.deploy("quiet", parent(quietPort, `stdio: ["ignore", "pipe", "ignore"]`));
  const { stderr } = await machine.ok(["restart", "quiet"]);
  expect(stderr).toContain(LOST);
  expect(stderr).toContain('swap = "after"');
  expect((await machine.ok(["health"])).stderr).toContain(LOST);
});

test("health does not speak of a port any more that is open again", async () => {
  expect((await machine.ok(["restart", "quiet"])).stderr).not.toContain(LOST);
  expect(await answer(quietPort)).toBe((await machine.pids("quiet"))[0]);
  expect((await machine.ok(["health"])).stderr).not.toContain(LOST);
  await machine.ok(["rm", "quiet"]);
});

test("a release that wants no port any more is not said to have lost one", async () => {
  const port = freePort();
  const version = `export function version(): string { return "1"; }`;
  const server = `require("node:http").createServer().listen(${port}, "127.0.0.1");`;
  await machine.deploy("former", `${server}\n${version}`);
  const { stderr } = await machine.ok(["deploy", machine.write("later/former.ts", version), "--observe", "0"]);
  expect(stderr).not.toContain(`port ${port}`);
  await machine.ok(["rm", "former"]);
});

test("an instance does not end for a port that a daemon of it keeps", async () => {
  const port = freePort();
  const source = parent(port, `stdio: ["ignore", "pipe", "inherit"], detached: true`, "process.exit(1);");
  // In a sandbox, a daemon ends with its instance.
  machine.write("keeper/cell.toml", '[cell.capsid]\nsandbox = "off"\n');
  await machine.ok(["deploy", machine.write("keeper/keeper.ts", source)]);
  const daemon = await machine.call<number>("keeper", "serverPid");
  try {
    const [pid] = await machine.pids("keeper");
    const restarted = await machine.cell(["restart", "keeper"]);
    expect(restarted.exit).toBe(1);
    expect(restarted.stderr).toMatch(new RegExp(`pid ${daemon} \\(.+\\) has port ${port}`));
    expect(restarted.stderr).not.toContain('swap = "after"');
    expect(await machine.pids("keeper")).toEqual([pid!]);
    await machine.untilUp("keeper", 1);
  } finally {
    process.kill(daemon, "SIGKILL");
  }
  await machine.ok(["rm", "keeper"]);
});
