import { afterAll, beforeAll, expect, test } from "bun:test";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { MIB } from "../../lib/base/mod.ts";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { allPids, commandOf } from "../../lib/host/sys/mod.ts";
import type { ServiceProcess } from "../../lib/service/inspect/mod.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";

const machines = TestCluster.ofHomes({ one: {}, two: {} });
const one = machines.node("one");
const two = machines.node("two");

/** Greets, holds 100 MiB, and takes its time to stop. */
const DATABASE = `
const { appendFileSync } = require("node:fs");
const [port, host, data] = process.argv.slice(2);
globalThis.pages = Buffer.alloc(100 * 1024 * 1024, 1);
appendFileSync(data + "/events", "start ");
process.on("SIGINT", () => setTimeout(() => (appendFileSync(data + "/events", "stop "), process.exit()), 300));
require("node:net").createServer((socket) => socket.on("error", () => {}).write("hello")).listen(port, host);`;
const WEB = `
const isSick = () => require("node:fs").existsSync("sick");
require("node:http").createServer((_, response) => response.writeHead(isSick() ? 500 : 200).end("web"))
  .listen(process.argv[2] ?? process.env.PORT, process.env.HOST);`;

beforeAll(async () => {
  await Promise.all([one.up(), two.up()]);
  await two.join(await one.token());
});

afterAll(() => machines[Symbol.asyncDispose]());

function writeProgram(node: ClusterNode, name: string, source: string, args: string[], rest: string): void {
  node.write(`${name}/app.cjs`, source);
  node.write(`${name}/cell.toml`, `[cell]\ncommand = ${JSON.stringify(["node", "app.cjs", ...args])}\n${rest}`);
}

async function processOf(node: ClusterNode, service: string): Promise<ServiceProcess> {
  return (await node.json<ServiceProcess[]>(["ps", service, "--json"]))[0]!;
}

function greetingAt(port: number): Promise<string> {
  const socket = connect(port, "127.0.0.1");
  return new Promise<string>((resolve) => {
    socket.on("data", (bytes) => resolve(String(bytes))).on("error", () => {}).on("close", () => resolve("refused"));
  }).finally(() => socket.destroy());
}

const running = (word: string): number[] => allPids().filter((pid) => commandOf(pid)[1] === word);

test("uses leads to a program on another node, and admits no other process", async () => {
  const keys = 'stop_signal = "SIGINT"\ndrain_timeout = "1s"\n[cell.tcp]\n[cell.access]\nallow = ["shop", "cell"]';
  writeProgram(two, "my-db", DATABASE, ["{port}", "{host}", "{data}"], keys);
  one.write("shop/cell.toml", '[cell]\nuses = ["my-db"]');
  one.write(
    "shop/index.ts",
    `import { connect } from "node:net";
export const port = (): number => Number(process.env.MY_DB_PORT);
/** The connection stays open. */
export const greeting = (): Promise<string> => new Promise((resolve) =>
  connect(port(), process.env.MY_DB_HOST!).on("data", (bytes) => resolve(String(bytes))).on("error", () => resolve("")));`,
  );
  await Promise.all([two.ok(["deploy", "my-db"]), one.ok(["deploy", "shop"])]);
  expect(await until(() => one.call<string>("shop", "greeting"), "the greeting")).toBe("hello");
  expect(await greetingAt(await one.call<number>("shop", "port"))).toBe("refused");
  expect((await processOf(two, "my-db")).memoryBytes).toBeGreaterThan(100 * MIB);

  // The open connection uses up drain_timeout.
  await two.ok(["restart", "my-db"]);
  expect(readFileSync(join(two.home, "data/my-db/events"), "utf8")).toBe("start stop start ");

  const forward = one.start(["forward", "my-db"]);
  await forward.until(() => forward.stdout.endsWith("\n"), "the port");
  expect(await greetingAt(Number(forward.stdout.split(":")[1]))).toBe("hello");
  forward.signal("SIGINT");
  expect(await forward.exited()).toBe(0);
  expect((await one.cell(["forward", "shop"])).stderr).toContain("has no [cell.tcp]");
});

test("a crash loop's back-off ends when a used service comes up on another node", async () => {
  one.write("eager/cell.toml", '[cell]\ncommand = ["false"]\nuses = ["late-db"]');
  expect((await one.cell(["deploy", "eager"])).stderr).toContain("crash-looping");
  writeProgram(two, "late-db", WEB, [], "[cell.tcp]");
  await two.ok(["deploy", "late-db"]);
  const logs = async (): Promise<string> => (await one.ok(["logs", "eager"])).stdout;
  await until(async () => /crash-looping.*started again in 0\.1 s/s.test(await logs()), "the shortest delay");
  await Promise.all([one.ok(["rm", "eager"]), two.ok(["rm", "late-db"])]);
});

test("a database waits for the one before it, also when a new agent has started meanwhile", async () => {
  const source = DATABASE.replace(
    "setTimeout(() => (",
    'setInterval(() => (appendFileSync("asked", ""), require("node:fs").existsSync("may-stop")) && (',
  );
  writeProgram(
    two,
    "slow",
    source,
    ["{port}", "{host}", "{data}"],
    'stop_signal = "SIGINT"\ndrain_timeout = "2m"\n[cell.tcp]',
  );
  await two.ok(["deploy", "slow"]);
  const { pid } = await processOf(two, "slow");
  await two.killAgent();
  process.kill(pid!, "SIGTERM");
  await until(() => existsSync(join(two.home, "data/slow/asked")), "the database to be asked to stop");
  await two.up();
  await until(
    async () => (await two.ok(["logs", "slow"])).stdout.includes("waiting for the process before it"),
    "the next worker",
  );
  writeFileSync(join(two.home, "data/slow/may-stop"), "");
  const events = (): string => readFileSync(join(two.home, "data/slow/events"), "utf8");
  await until(() => events() === "start stop start ", events);
});

test("a program that is ended before it is ready gets its stop_signal", async () => {
  one.write(
    "early/cell.toml",
    `[cell]\ncommand = ["sh", "-c", "trap ': >asked' USR1; echo begun; sleep 86403 & wait"]
stop_signal = "SIGUSR1"\nstart_timeout = "2m"\n[cell.tcp]`,
  );
  const run = one.start(["run", "early"]);
  await run.until(() => run.stdout.includes("begun"), "the program");
  run.signal("SIGINT");
  expect(await run.exited()).toBe(130);
  expect(existsSync(join(one.folder, "early/asked"))).toBe(true);
});

test("cell run --watch of a folder keeps its cell.toml, wherever the entry lies", async () => {
  one.write("watched/cell.toml", '[cell]\nentry = "src/main.ts"\n[cell.access]\nallow = ["nobody"]');
  one.write("watched/src/main.ts", "export const ping = (): number => 1;");
  const run = one.start(["run", "watched", "--watch"]);
  await run.serving();
  expect((await one.cell(["call", "watched", "ping"])).exit).not.toBe(0);
  run.signal("SIGINT");
  await run.exited();
});

test.skipIf(lacksTools("prlimit"))("a program runs where its tree cannot be marked", async () => {
  writeProgram(one, "limited", WEB, [], "[cell.http]");
  const run = one.start(["run", "limited"], { command: ["prlimit", "--rttime=200000:200000", ...one.command] });
  await run.until(() => run.stderr.includes("is ready at"), "the URL");
  run.signal("SIGINT");
  expect(await run.exited()).toBe(0);
});

test("a release that does not get ready says why, and a failing check takes an instance out until it passes", async () => {
  writeProgram(one, "web", WEB, [], "[cell.http]");
  await one.ok(["deploy", "web"]);
  writeProgram(one, "web", 'process.stdout.write("no config"); process.exit(3)', [], "[cell.http]");
  expect((await one.cell(["deploy", "web"])).stderr).toMatch(/no config\n.*the program node exited with code 3/);
  writeProgram(one, "web", WEB, ["0"], 'start_timeout = "6s"\n[cell.http]');
  const { exit, stderr } = await one.cell(["deploy", "web"]);
  expect(exit).toBe(1);
  expect(stderr).toMatch(/failed to start: not ready within .*it listens at port \d+, and not at \$PORT/);

  const sick = join(one.home, "data/web/sick");
  writeFileSync(sick, "");
  await until(async () => (await processOf(one, "web")).state === "degraded", "the failing check");
  // A late heartbeat also shows as "degraded", and `cell health` waits only a second for the instance's report.
  const health = await until(async () => {
    const finished = await one.cell(["health"]);
    return finished.stdout.includes("GET / answered 500") ? finished : undefined;
  }, "cell health to name the failing check");
  expect(health.exit).toBe(1);
  rmSync(sick);
  await until(async () => (await processOf(one, "web")).state === "up", "the passing check");
  expect(await processOf(one, "web")).toMatchObject({ release: 1, calls: 0 });
});

test("cell run serves a folder at a URL, and Ctrl-C ends its processes", async () => {
  writeProgram(
    one,
    "desk",
    `${WEB}\nrequire("node:child_process").spawn("sleep", ["86401"], { detached: true });`,
    [],
    "[cell.http]",
  );
  const run = one.start(["run", "desk"]);
  await run.until(() => run.stderr.includes("is ready at") && running("86401").length > 0, "the URL and the daemon");
  expect(await (await fetch(/http:\S+/.exec(run.stderr)![0])).text()).toBe("web");
  run.signal("SIGINT");
  expect(await run.exited()).toBe(0);
  expect(running("86401")).toEqual([]);
});

test.if(existsSync("/proc/self"))("daemons end with a worker that is killed while no agent runs", async () => {
  two.write("tree/cell.toml", '[cell]\ncommand = ["sh", "-c", "(env -i setsid sleep 86402 &); sleep 86402"]');
  await two.ok(["deploy", "tree"]);
  await two.deploy("plain", 'Bun.spawn(["sh", "-c", "echo early >/dev/stderr; sleep 86402"]);');
  await until(() => running("86402").length === 3, "the children");
  const workers = await Promise.all([processOf(two, "tree"), processOf(two, "plain")]);
  await two.killAgent();
  for (const { pid } of workers) process.kill(pid!, "SIGKILL");
  await until(() => running("86402").length === 0, "the end of the children");
  expect(readFileSync(join(two.home, "logs/plain@1.log"), "utf8")).toMatch(/Z e early\n/);
});

test("a program's start gets back the time in which the machine stalled", async () => {
  const late = `
const fs = require("node:fs");
fs.appendFileSync("events", "start ");
setTimeout(() => fs.appendFileSync("events", "overdue "), 6000);
const timer = setInterval(() => {
  if (!fs.existsSync("go")) return;
  clearInterval(timer);
  require("node:http").createServer((_, response) => response.end()).listen(process.env.PORT, process.env.HOST);
}, 20);`;
  await using alone = TestCluster.ofHomes({ slow: {} });
  const slow = alone.node("slow");
  await slow.up();
  const pid = await slow.agentPid();
  const events = join(slow.home, "data/late/events");
  writeProgram(slow, "late", late, [], 'start_timeout = "6s"\n[cell.http]');
  const deploy = slow.cell(["deploy", "late"]);
  await until(() => existsSync(events), "the start");
  process.kill(pid, "SIGSTOP");
  await until(() => readFileSync(events, "utf8").includes("overdue"), "the end of start_timeout")
    .finally(() => process.kill(pid, "SIGCONT"));
  await slow.ok(["status"]);
  writeFileSync(join(slow.home, "data/late/go"), "");
  expect((await deploy).exit).toBe(0);
  expect(readFileSync(events, "utf8")).toBe("start overdue ");
});
