/** Failed health checks that are no crash: a site's 503, and whatever happens while `cell exec` runs. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { SECOND } from "../../lib/base/mod.ts";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import type { ServiceProcess } from "../../lib/service/inspect/mod.ts";
import { OUT_MS_MAX } from "../../lib/service/proxy_protocol/mod.ts";
import { NodeMachine } from "../agent/harness/mod.ts";
import { TestGateway } from "../gateway/test_gateway.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";

/** It answers with the status in the file "status", or in the file that has its instance's name. */
const SITE = `const fs = require("node:fs");
const { CELL_INSTANCE, BREAKS, PORT, HOST } = process.env;
let answers = 0;
require("node:http").createServer((_, response) => {
  const file = ["status", CELL_INSTANCE].find(fs.existsSync);
  const status = BREAKS && answers++ >= Number(BREAKS) ? 503 : file ? Number(fs.readFileSync(file)) : 200;
  if (status !== 200) fs.appendFileSync("failures", "x");
  response.writeHead(status).end("page of " + CELL_INSTANCE);
}).listen(PORT, HOST);`;
/** After its first two failures, an instance is checked once a second. */
const FAILURES_BEYOND_RESTART = OUT_MS_MAX / SECOND + 5;

const story = test.skipIf(lacksTools("node"));
const machines = TestCluster.ofHomes({ one: {}, two: {} });
const one = machines.node("one");
const two = machines.node("two");
let gateway: TestGateway;

beforeAll(async () => {
  await Promise.all([one.up(), two.up()]);
  await two.join(await one.token());
  gateway = await TestGateway.start(one);
});
afterAll(() => machines[Symbol.asyncDispose]());

async function deploy(node: ClusterNode, name: string, more = "", ...args: string[]): Promise<void> {
  node.write(`${name}/app.cjs`, SITE);
  node.write(
    `${name}/cell.toml`,
    `[cell]\ncommand = ["node", "app.cjs"]\n[cell.http]\nhosts = ["${name}.test"]\n${more}`,
  );
  await node.ok(["deploy", `./${name}`, ...args]);
}

async function visit(name: string): Promise<string> {
  const response = await gateway.fetch("/", { headers: { host: `${name}.test` } });
  return `${response.status} ${await response.text()}`;
}

const pathOf = (node: ClusterNode, name: string): string => join(node.home, "data", name);
const processOf = async (name: string): Promise<ServiceProcess> =>
  (await one.json<ServiceProcess[]>(["ps", name, "--json"]))[0]!;
const untilFailedLong = (name: string): Promise<unknown> =>
  until(() => Bun.file(pathOf(one, `${name}/failures`)).size > FAILURES_BEYOND_RESTART, "the time of a restart");
const untilFinding = (node: ClusterNode, text: string): Promise<unknown> =>
  until(async () => (await node.cell(["health", "--json"])).stdout.includes(text), text);

story("a site that answers 503 runs on, and its visitors get its own page", async () => {
  await deploy(one, "alone");
  const { pid } = await processOf("alone");
  writeFileSync(pathOf(one, "alone/status"), "503");
  await untilFailedLong("alone");
  expect(await processOf("alone")).toMatchObject({ pid, restarts: 0, state: "degraded" });
  expect(await visit("alone")).toBe("503 page of alone@1");
  expect(await one.cell(["health", "--json"]))
    .toMatchObject({ exit: 0, stdout: expect.stringContaining("program-unavailable") });
  expect((await one.cell(["health", "--all"])).exit).toBe(1);
  rmSync(pathOf(one, "alone/status"));
  await until(async () => (await processOf("alone")).state === "up", "the end of the maintenance");
  expect(await visit("alone")).toBe("200 page of alone@1");
});

story("visitors go to a sibling, on the same node and on another", async () => {
  const visits = async (): Promise<Set<string>> => new Set(await Array.fromAsync({ length: 20 }, () => visit("pair")));
  await deploy(one, "pair", "", "--instances", "2");
  await deploy(two, "pair", "", "--on", "two");
  writeFileSync(pathOf(one, "pair/pair@1"), "503");
  await untilFinding(one, "pair@1 is unavailable");
  expect([...await visits()].filter((answer) => !answer.startsWith("200"))).toEqual([]);
  writeFileSync(pathOf(one, "pair/pair@2"), "503");
  await untilFinding(one, "pair@2 is unavailable");
  expect(await visits()).toEqual(new Set(["200 page of pair@1"]));
  writeFileSync(pathOf(two, "pair/status"), "503");
  await untilFinding(two, "pair@1 is unavailable");
  for (const answer of await visits()) expect(answer).toStartWith("503 page of pair@");
  rmSync(pathOf(one, "pair/pair@2"));
  await until(async () => [...await visits()].join() === "200 page of pair@2", "the visitors' return");
  await one.ok(["rm", "pair"]);
});

story("a 503 fails a start, and a release on trial", async () => {
  const never = '[cell.env]\nBREAKS = "0"';
  await expect(deploy(one, "alone", never)).rejects.toThrow(/not ready.*answered 503|not ready after/s);
  await expect(deploy(one, "alone", '[cell.env]\nBREAKS = "1"', "--observe", "50s")).rejects.toThrow("answered 503");
  expect(await visit("alone")).toBe("200 page of alone@1");
});

story("no failed check restarts an instance while a command runs, from any node, but does afterwards", async () => {
  await deploy(one, "checked", 'health = "/"');
  const { pid } = await processOf("checked");
  const command = two.start(["exec", "checked", "--", "sh", "-c", "echo 503 >status; sleep 999"]);
  await untilFailedLong("checked");
  expect(await processOf("checked")).toMatchObject({ pid, restarts: 0 });
  await command.kill();
  await until(async () => (await processOf("checked")).pid !== pid, "the restart");
});

story("a worker that a command blocks does not count as hung meanwhile", async () => {
  await using machine = await NodeMachine.up({ heartbeat: "1s" });
  await machine.deploy(
    "busy",
    `import { readlinkSync } from "node:fs";
    export const pid = (): number => process.pid;
    export const pidInSandbox = (): string => readlinkSync("/proc/self");`,
  );
  const pid = await machine.call<number>("busy", "pid");
  const inner = await machine.call<string>("busy", "pidInSandbox");
  const script = `kill -STOP ${inner}; sleep 15; kill -CONT ${inner}`;
  await machine.ok(["exec", "busy", "--inside", "--", "sh", "-c", script]);
  expect(await machine.call<number>("busy", "pid")).toBe(pid);
});

story("a program that fails after it has mentioned io_uring learns who refuses it", async () => {
  const program = (name: string, script: string): Promise<unknown> => {
    one.write(`${name}/cell.toml`, `[cell]\ncommand = ["sh", "-c", "${script}"]\n[cell.capsid]`);
    return one.ok(["deploy", `./${name}`]);
  };
  await expect(program("early", "echo io_uring_setup failed; exit 1")).rejects.toThrow("Cell refuses io_uring");
  await program("late", "echo no IOUring >&2; until [ -e end ]; do sleep 0.1; done; rm end; exit 1");
  const logs = async (): Promise<string> => (await one.cell(["logs", "late"])).stdout;
  expect(await logs()).not.toContain("Cell refuses");
  for (const code of [0, 1]) {
    const { stderr } = await one.cell(["exec", "late", "--", "sh", "-c", `echo io_uring >&2; exit ${code}`]);
    expect(stderr.includes("Cell refuses io_uring")).toBe(code !== 0);
  }
  writeFileSync(pathOf(one, "late/end"), "");
  await until(async () => (await logs()).includes("Cell refuses io_uring"), "the hint");
});
