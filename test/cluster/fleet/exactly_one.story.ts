/** An `exactly-one` service on three real agents with a store of three members. Each test goes on where the one before has ended. */
import { Database } from "bun:sqlite";
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { closeSync, existsSync, openSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { inSoak } from "../../../lib/base/testing/mod.ts";
import { LockRegister } from "../../../lib/host/sys/mod.ts";
import { dialUnix } from "../../../lib/net/mod.ts";
import { createClient } from "../../../lib/rpc/mod.ts";
import { type ClusterNode, CommandMachine, TestCluster, until } from "../../harness/mod.ts";
import {
  CRASHING_SOURCE,
  failuresDuring,
  helloSource,
  untilKept,
  untilNodeSpecsKnown,
  untilRunning,
} from "./hello_fixture.ts";

/** Each instance notes its start in one file for all nodes, and which of the earlier ones live at that moment. */
const sourceOf = (version: number) =>
  `import { appendFileSync, existsSync, readFileSync } from "node:fs";
const { STARTS, CELL_FENCE, CELL_HOME } = process.env;
const earlier = readFileSync(STARTS!, "utf8").split("\\n").filter(Boolean).map((line) => JSON.parse(line).pid);
const beside = earlier.filter((pid) => {
  try {
    return readFileSync("/proc/" + pid + "/cmdline", "utf8").includes("hello");
  } catch {
    return false;
  }
});
appendFileSync(STARTS!, JSON.stringify({ pid: process.pid, fence: Number(CELL_FENCE), home: CELL_HOME, beside }) + "\\n");
process.on("SIGTERM", () => existsSync(STARTS + ".hang") ? new Promise(() => {}) : Promise.resolve());
export function greet(): number {
  return ${version};
}
`;

interface Start {
  pid: number;
  fence: number;
  home: string;
  beside: number[];
}

let cluster: TestCluster;
let ann: ClusterNode;
let startsFile: string;

beforeAll(async () => {
  cluster = await TestCluster.start({ ann: {}, bob: {}, cid: {} });
  ann = cluster.node("ann");
  ann.write("hello.ts", sourceOf(1));
  ann.write("v2.ts", sourceOf(2));
  // No drain may outlast the permit.
  // A sandbox would hide the other instances, which each one looks for.
  ann.write("cell.toml", '[cell]\ndrain_timeout = "1h"\n[cell.capsid]\nsandbox = "off"\n');
  ann.write("starts", "");
  startsFile = join(ann.folder, "starts");
  await untilNodeSpecsKnown(cluster.nodes);
});

afterAll(() => cluster?.[Symbol.asyncDispose]());

const starts = (): Start[] =>
  readFileSync(startsFile, "utf8").split("\n").filter(Boolean).map((line) => JSON.parse(line));
const last = (): Start => starts().at(-1)!;
const holder = (): ClusterNode => cluster.nodes.find(({ home }) => home === last().home)!;

/** Waits for an instance on another node than `before`'s; it has a greater fence, and no instance has met an earlier one. */
async function expectTakeover(before: Start): Promise<void> {
  await until(() => last().home !== before.home, "an instance on another node");
  expect(last().fence).toBeGreaterThan(before.fence);
  expect(starts().flatMap(({ beside }) => beside)).toEqual([]);
}

test("without a store exactly-one is refused, with the command that makes one", async () => {
  const refused = await ann.cell(["deploy", "hello.ts", "--keep", "exactly-one"]);
  expect(refused).toMatchObject({ exit: 1, stderr: expect.stringContaining("cell deploy consensus") });
  expect(await ann.ask("kept", "hello")).toBeNull();
});

test("one instance runs, with the fence of the key in the store", async () => {
  await ann.ok(["deploy", "consensus", "--instances", "3"]);
  await ann.ok(["deploy", "hello.ts", "--keep", "exactly-one", "--env", `STARTS=${startsFile}`]);
  const key = await ann.json<{ value: string; create_revision: number }>([
    "kv",
    "get",
    "cell/exactly-one/hello",
    "--json",
  ]);
  expect(key).toMatchObject({ value: holder().name, create_revision: last().fence });
  expect(await holder().call<number>("hello", "greet")).toBe(1);
});

test("the store counts the agent's calls under its name, not as those of a shell", async () => {
  await using machine = new CommandMachine();
  machine.write("one.ts", "export const greet = (): number => 1;");
  const deployed = await machine.bash("cell up && cell deploy consensus && cell deploy one.ts --keep exactly-one");
  expect(deployed).toMatchObject({ exit: 0 });
  const member = createClient(await dialUnix(join(machine.home, "run/consensus@1.sock")));
  const { totals } = await member.stats("totals").finally(() => member.close());
  expect(totals?.callers.map(({ service }) => service)).toContain("nucleus");
});

test("a number of instances does not end the promise", async () => {
  const refused = await ann.cell(["deploy", "hello.ts", "--instances", "3"]);
  expect(refused).toMatchObject({
    exit: 1,
    stderr: expect.stringContaining("--keep 3 ends the exactly-one guarantee"),
  });
  await ann.ok(["deploy", "hello.ts", "--instances", "1"]);
  expect(await ann.ask("kept", "hello")).toMatchObject({ keep: "exactly-one" });
});

test("a new release and a move end the old instance first, and callers wait for the new one", async () => {
  const first = holder();
  const [to, caller] = cluster.nodes.filter((node) => node !== first) as [ClusterNode, ClusterNode];
  const failures = await failuresDuring(caller, async () => {
    await ann.ok(["deploy", "v2.ts", "--name", "hello"]);
    expect(await first.call<number>("hello", "greet")).toBe(2);
    const before = last();
    await ann.ok(["move", "hello", first.name, to.name]);
    await expectTakeover(before);
  });
  expect(failures).toEqual([]);
  expect(holder()).toBe(to);
});

test("a release that gives the promise up and fails leaves the old code as it was: once, and under its lease", async () => {
  const before = starts().length;
  const node = holder();
  const others = ["--keep", "2", "--where", `node!=${node.name}`, "--max", "4"];
  ann.write("bad.ts", CRASHING_SOURCE);
  const failed = await ann.cell(["deploy", "bad.ts", "--name", "hello", "--force", ...others]);
  expect([failed.exit, failed.stderr]).toEqual([1, expect.stringMatching(/were undone too.*no database/s)]);
  for (const observer of cluster.nodes) {
    const kept = await untilKept(observer, ({ undone, up }) => undone !== null && up === 1, "the old release");
    expect(kept).toMatchObject({ keep: "exactly-one", where: [], maxReplicas: null });
  }
  expect(await node.call<number>("hello", "greet")).toBe(2);
  for (const start of starts().slice(before)) expect(start).toMatchObject({ home: node.home, beside: [] });
  expect(last().fence).toBeGreaterThan(0);
});

const permitPath = (node: ClusterNode): string => join(node.home, "run", "hello.permit");

/** Waits until the agent has renewed the permit without writing it, by at least `spanMs`. */
async function untilRenewed(node: ClusterNode, spanMs: number): Promise<void> {
  const fd = openSync(permitPath(node), "r");
  try {
    const renewal = new LockRegister(fd, 0, "writer");
    const firstMs = await until(() => renewal.read() || undefined, "a renewal");
    await until(() => renewal.read() >= firstMs + spanMs, "further renewals");
  } finally {
    closeSync(fd);
  }
}

test("the instance outlives the time in its permit file, which renewals do not write", async () => {
  const before = last();
  const node = holder();
  await untilRenewed(node, 0);
  const written = readFileSync(permitPath(node));
  await untilRenewed(node, 12_000);
  expect(readFileSync(permitPath(node))).toEqual(written);
  expect(last()).toEqual(before);
});

test("an agent that executes its binary anew goes on with the lease", async () => {
  const before = last();
  const node = holder();
  await node.ok(["restart", "nucleus"]);
  await untilRenewed(node, 1);
  await untilKept(node, ({ up }) => up === 1, "the instance");
  expect(last()).toMatchObject({ home: before.home, fence: before.fence });
});

inSoak("a node that goes down gives its lease back, and gets the instance again when it returns", async () => {
  const before = last();
  const node = holder();
  const other = cluster.nodes.find((one) => one !== node)!;
  await node.ok(["down"]);
  expect((await other.cell(["kv", "get", "cell/exactly-one/hello"])).stdout).not.toContain(node.name);
  await expectTakeover(before);
  const replacement = last();
  await node.up();
  await cluster.untilAgreed();
  await expectTakeover(replacement);
  expect(holder()).toBe(node);
  await untilKept(node, ({ up }) => up === 1, "the instance");
});

test("the kernel ends a stopped worker whose agent is dead, before another node takes over", async () => {
  const before = last();
  const node = holder();
  await node.killAgent();
  process.kill(before.pid, "SIGSTOP");
  await expectTakeover(before);
  expect(node.pids()).not.toContain(before.pid);
  await node.kill();
});

test("without a majority the instance ends, nothing takes over, and health --all says so", async () => {
  const before = last();
  const node = holder();
  await untilKept(node, ({ up }) => up === 1, "the instance");
  const hang = ann.write("starts.hang", "");
  await cluster.nodes.find((other) => other !== node && other.pids().length > 0)!.kill();
  await until(() => !existsSync(`/proc/${before.pid}`), "the instance to end");
  rmSync(hang);
  const kept = await untilKept(node, ({ problems }) => problems.join().includes("no majority"), "the missing majority");
  expect(kept.up).toBe(0);
  const health = await node.cell(["health", "--all"]);
  expect(health).toMatchObject({ exit: 1, stdout: expect.stringMatching(/hello.*no majority of the Raft store/) });
  expect(last()).toEqual(before);
});

describe("on two nodes, of which one has the store", () => {
  let pair: TestCluster;
  let dan: ClusterNode;
  beforeAll(async () => {
    pair = await TestCluster.start({ dan: {}, eve: {} });
    dan = pair.node("dan");
    await untilNodeSpecsKnown(pair.nodes);
    await dan.ok(["deploy", "consensus"]);
  });
  afterAll(() => pair?.[Symbol.asyncDispose]());

  test("a node without a member of the store gets a lease, too", async () => {
    dan.write("only.ts", "export const greet = (): number => 1;");
    await dan.ok(["deploy", "only.ts", "--keep", "exactly-one", "--where", "node=eve"]);
    expect((await dan.ok(["kv", "get", "cell/exactly-one/only"])).stdout).toBe("eve\n");
  });

  test("a failed release that came with exactly-one leaves two replicas, which swap as they did", async () => {
    dan.write("hello.ts", helloSource("one"));
    dan.write("bad.ts", CRASHING_SOURCE);
    await dan.ok(["deploy", "hello.ts", "--keep", "2"]);
    expect(await dan.cell(["deploy", "bad.ts", "--name", "hello", "--keep", "exactly-one"])).toMatchObject({ exit: 1 });
    await untilRunning(dan, ["dan:1", "eve:1"]);
    for (const { home } of pair.nodes) {
      using state = new Database(join(home, "state.db"), { readonly: true });
      expect(state.query("SELECT settings ->> 'swap' AS swap FROM services WHERE name = 'hello'").get()).toEqual({
        swap: "auto",
      });
    }
  });
});
