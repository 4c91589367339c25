import { expect, test } from "bun:test";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { bundledForNode } from "../../lib/codegen/node_bundle/mod.ts";
import { Machine } from "../harness/mod.ts";

const node = Bun.which("node");
const withNode = test.concurrent.skipIf(lacksTools("node"));

const SERVICE = `import { CellError, context } from "cell";
  let cancelled = 0;
  export const pid = (): number => process.pid;
  export const echo = (value: { text: string; bytes: Uint8Array; at: Date; big: bigint; map: Map<string, number> }) => value;
  export function refuse(): void { throw new CellError("ABORTED", "no", { data: { why: 1 } }); }
  export async function* count(to: number) { for (let n = 1; n <= to; n++) yield n; }
  export async function sum(numbers: AsyncIterable<number>) { let all = 0; for await (const n of numbers) all += n; return all; }
  export async function* hold() { yield 0; await new Promise((end) => context().signal.onabort = end); cancelled++; }
  export const cancellations = (): number => cancelled;
  export const never = (): Promise<void> => new Promise(() => {});`;

/** Ends by itself only if an idle client keeps no process alive. */
const CLIENT = `import assert from "node:assert/strict";
  import { execFileSync } from "node:child_process";
  import { createRequire } from "node:module";
  import { CellError, connect } from "cell";
  const cell = (...args) => execFileSync(process.argv[2], args, { stdio: "ignore" });
  assert.equal(createRequire(import.meta.url)("cell").CellError, CellError);
  await assert.rejects(connect("dmeo"), { code: "NOT_FOUND" });
  await assert.rejects(connect("demo", { transport: "shm" }), { code: "FAILED_PRECONDITION" });

  const demo = await connect("demo");
  const value = { text: "grüß ".repeat(50_000), bytes: new Uint8Array(3e6).fill(7), at: new Date(5), big: 2n ** 60n, map: new Map([["a", 1]]) };
  assert.deepEqual(await demo.call("echo", [value]), value);
  await assert.rejects(demo.call("echo", [1]), { code: "INVALID_ARGUMENT" });
  await assert.rejects(demo.call("echo", value), /expected the arguments as a list/);
  await assert.rejects(demo.call("refuse"), (error) => error instanceof CellError && error.data.why === 1);
  assert.equal(await demo.call("sum", [demo.stream("count", [1000])]), 500500);
  await assert.rejects(demo.call("never", [], { timeoutMs: 20 }), { code: "DEADLINE_EXCEEDED" });
  const cancel = new AbortController();
  const held = demo.stream("hold", [], { signal: cancel.signal });
  await held.next();
  cancel.abort();
  await assert.rejects(held.next(), { code: "CANCELLED" });
  while (await demo.call("cancellations") === 0);

  cell("scale", "demo", "2");
  const pids = new Set();
  while (pids.size < 2) for (const pid of await Promise.all([1, 2, 3, 4].map(() => demo.call("pid")))) pids.add(pid);
  cell("restart", "demo");
  assert.ok(!pids.has(await demo.call("pid")));
  cell("scale", "demo", "0");
  assert.equal(typeof await demo.call("pid"), "number");
  console.log(demo.transport);`;

const runtimes = new Map([["Node", node!], ["Bun", process.execPath]]);
/** A node has the Node of its distribution, which is often older than the default. */
const SYSTEM_NODE = "/usr/bin/node";
if (node !== SYSTEM_NODE && Bun.which(SYSTEM_NODE)) {
  const version = Bun.spawnSync([SYSTEM_NODE, "--print", "process.versions.node"]).stdout.toString().trim();
  if (Bun.semver.satisfies(version, ">=20")) runtimes.set("the system's Node", SYSTEM_NODE);
}

for (const [runtime, path] of runtimes) {
  withNode(`a program in ${runtime} calls, streams, cancels, balances, reconnects and wakes a service`, async () => {
    await using machine = new Machine();
    for (const args of [["new", "other", "--in", "."], ["up"], ["deploy", machine.write("demo.ts", SERVICE)]]) {
      expect((await machine.cell(args)).exit).toBe(0);
    }
    const finished = await machine.cell([machine.write("client.mjs", CLIENT), machine.binary], { command: [path] });
    expect(finished).toMatchObject({ exit: 0, stdout: "uds\n", stderr: "" });
  });
}

withNode("Node takes a service that was killed for gone, and its own test runner has mocks", async () => {
  await using machine = new Machine();
  await machine.cell(["new", "other", "--in", "."]);
  await (await machine.serve("gone.ts", "export const f = () => 1;")).kill();
  const file = machine.write(
    "a.test.cjs",
    `const assert = require("node:assert"), { connect, context } = require("cell"), { mock } = require("cell/test");
    require("node:test")("mocks", async () => {
      await assert.rejects(connect("gone"), { code: "NOT_FOUND" });
      mock("gone", { f: () => context().method });
      assert.equal(await (await connect("gone")).call("f"), "f");
    });`,
  );
  expect(await machine.cell([file], { command: [node!] })).toMatchObject({
    exit: 0,
    stdout: expect.stringMatching(/pass 1\b/),
  });
});

/** Functions that came after Node 20, as far as their names tell. The calls of the other tests do not take every path. */
const LATER =
  /\.(?:groupBy|withResolvers|fromAsync|toHex|toBase64|sumPrecise|isError|getOrInsert\w*|union|difference|intersection|isSu\w+setOf|toArray)\(|\b(?:Iterator\.|Promise\.try|RegExp\.escape)|(?<!Object)\.(?:values|keys|entries)\(\)\s*\.(?!next)\w+\(/g;

test("the bundle calls nothing that Node 20 lacks", () => {
  // devalue calls this only where it exists.
  const guarded = "new Uint8Array(array_buffer).toBase64()";
  expect(bundledForNode("sdk/portable/mod.ts").replace(guarded, "").match(LATER)).toBeNull();
});

withNode("the link over node:net passes the suites of links and of calls under Node", async () => {
  await using machine = new Machine();
  machine.write("runner.cjs", bundledForNode("test/project/nodejs_test_shim.ts"));
  const suite = bundledForNode("test/project/nodejs_transport_suite.ts").replaceAll(
    'require("bun:test")',
    'require("./runner.cjs")',
  );
  const { exit, stdout, stderr } = await machine.cell([machine.write("suite.cjs", suite)], { command: [node!] });
  expect(exit, stdout + stderr).toBe(0);
  expect(Number(/\bpass (\d+)/.exec(stdout)?.[1])).toBeGreaterThan(20);
});
