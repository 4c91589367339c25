/** The life of a service on three real agents. Each test goes on where the one before has ended. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import type { KeptService } from "../../../lib/service/agent_api/mod.ts";
import { startRealisticCluster } from "../../harness/realistic_cluster.ts";
import { type ClusterNode, type TestCluster, until } from "../../harness/mod.ts";
import {
  chosenNodes,
  CRASHING_SOURCE,
  helloSource,
  untilKept,
  untilNodeSpecsKnown,
  untilRunning,
} from "./hello_fixture.ts";

let cluster: TestCluster;
let ann: ClusterNode, bob: ClusterNode, cid: ClusterNode;
/** One of the two nodes that get hello first, and the two nodes that outlive it. */
let lost: ClusterNode, survivors: ClusterNode[];

const everywhere = (release: number): string[] => cluster.nodes.map(({ name }) => `${name}:${release}`);

describe("on the home stage, or else on loopback", () => {
  beforeAll(async () => {
    cluster = await startRealisticCluster({ ann: {}, bob: {}, cid: {} });
    [ann, bob, cid] = cluster.nodes as [ClusterNode, ClusterNode, ClusterNode];
    for (const each of cluster.nodes) {
      each.write("hello.ts", helloSource("one"));
      each.write("v2.ts", helloSource("two"));
      each.write("bad.ts", CRASHING_SOURCE);
    }
    await untilNodeSpecsKnown(cluster.nodes);
  });

  afterAll(() => cluster?.[Symbol.asyncDispose]());

  test("deploy --keep 2 returns when two nodes answer", async () => {
    const { stderr } = await ann.ok(["deploy", "hello.ts", "--keep", "2", "--replace-after", "2s"]);
    expect(stderr).toMatch(/^hello is deployed on \w+ and \w+: release 1, 2 instances up, species /m);
    const chosen = chosenNodes(await untilKept(ann, ({ up }) => up === 2, "two replicas"));
    expect(chosen).toHaveLength(2);
    expect((await ann.ok(["status", "--all"])).stdout)
      .toStartWith(`SERVICE  KEEP  UP  RELEASE  NODES     NOTE\nhello    2     2   1        ${chosen.join(", ")}\n`);
    expect((await ann.ok(["health", "--all"])).stdout).toBe("healthy\n");
    lost = cluster.node(chosen[0]!);
    survivors = cluster.nodes.filter((node) => node !== lost);
  });

  test("the replica of a lost node is replaced, and only health --all minds the node", async () => {
    await lost.kill();
    const [witness] = survivors as [ClusterNode];
    await untilRunning(witness, survivors.map(({ name }) => `${name}:1`));
    await cluster.untilSeen(witness, lost.name, "failed");
    const health = await witness.cell(["health", "--all"]);
    expect(health).toMatchObject({ exit: 1, stdout: expect.stringContaining(`node ${lost.name} has failed`) });
    expect((await witness.cell(["health"])).exit).toBe(0);
  });

  test("a node that slept through a roll-out comes back with the new release, and never starts the old one", async () => {
    const [writer] = survivors as [ClusterNode];
    const { stderr } = await writer.ok(["deploy", "v2.ts", "--name", "hello", "--keep", "every-node"]);
    expect(stderr).toMatch(/^hello is deployed on .*: release 2, 2 instances up/m);
    expect(stderr).toContain(`${lost.name} is off; it catches up when it is back`);
    await lost.up();
    await until(async () => {
      const releases = (await lost.ask<{ release: number }[]>("instances")).map(({ release }) => release);
      expect(releases).not.toContain(1);
      return releases.includes(2);
    }, "the returned node to start hello");
    for (const node of cluster.nodes) await untilRunning(node, everywhere(2));
    await untilKept(ann, ({ up, problems }) => up === 3 && problems.length === 0, "three replicas");
    expect((await ann.ok(["ps", "--all"])).stdout).toMatch(/ RELEASE\n(.* 2\n){3}$/);
  });

  test("a release that crashes is undone on all nodes, and the error says what answers", async () => {
    const { exit, stderr, stdout } = await ann.cell(["deploy", "bad.ts", "--name", "hello", "--json"]);
    expect(exit).toBe(1);
    expect(stderr).toContain("release 3 was undone on all nodes; the old release answers on all three");
    expect(stderr).toContain("no database");
    expect(stderr).not.toContain("cell rm");
    expect(JSON.parse(stdout)).toMatchObject({ release: 3, undone: { release: 3 }, skipped: [] });
    expect(await bob.call("hello", "greet")).toBe("two");
  });

  test("rollback, on another node, brings the release before back under a new number", async () => {
    expect((await cid.ok(["rollback", "hello"])).stderr).toContain("release 4 is release 1 again");
    await untilRunning(ann, everywhere(4));
    expect(await bob.call("hello", "greet")).toBe("one");
    expect((await cid.ok(["rollback", "hello", "--list"])).stdout).toMatch(/^ +4 .* current, release 1 again$/m);
    const unknown = await cid.cell(["rollback", "hello", "--to", "9"]);
    expect(unknown).toMatchObject({ exit: 3, stderr: expect.stringMatching(/release 9.*\b2\b/) });
  });

  test("a release whose start fails because its node has slept is tried again", async () => {
    const impatient = `${helloSource("one")}console.log("connecting");
const startMs = performance.now();
await Bun.sleep(3000);
if (performance.now() - startMs > 7000) throw new Error("the database has timed out");
`;
    await ann.deploy("sleeper", helloSource("zero"), ["--keep", "1", "--where", "node=ann"]);
    await ann.deploy("sleeper", impatient, ["--detach"]);
    const log = `${ann.home}/logs/sleeper@2.log`;
    await until(async () => (await Bun.file(log).text().catch(() => "")).includes("connecting"), "the start to begin");
    ann.freeze();
    await Bun.sleep(7000);
    ann.thaw();
    const kept = () => ann.ask<KeptService>("kept", "sleeper");
    await until(async () => !(await kept()).isRollingOut, "the roll-out to end");
    expect(await kept()).toMatchObject({ release: 2, undone: null });
    await ann.ok(["rm", "sleeper"]);
    for (const one of cluster.nodes) {
      for (const other of cluster.nodes) await cluster.untilSeen(one, other.name, "alive");
    }
  });

  test("drain empties a node, and --undo gives it its share again", async () => {
    expect((await ann.ok(["drain", "bob"])).stderr.split("\n")).toContain("bob is drained");
    expect(await ann.json(["ps", "--on", "bob", "--json"])).toEqual([]);
    await ann.ok(["drain", "bob", "--undo"]);
    await untilRunning(ann, everywhere(4));
  });

  test("stop, restart and rm mean the cluster", async () => {
    const pids = async () => (await cid.json<{ pid: number }[]>(["ps", "--all", "--json"])).map(({ pid }) => pid);
    await untilKept(bob, ({ up }) => up === 3, "three replicas");
    const before = await pids();
    expect((await bob.ok(["restart", "hello"])).stderr).toContain("hello: restarted, 3 instances up");
    expect((await pids()).filter((pid) => !before.includes(pid))).toHaveLength(3);
    expect((await bob.ok(["stop", "hello"])).stderr).toContain("hello: stopped\n");
    expect(await pids()).toEqual([]);
    expect((await ann.ok(["restart", "hello"])).stderr).toContain("3 instances up");
    expect((await cid.ok(["rm", "hello"])).stderr).toContain("hello: removed\n");
    expect(await pids()).toEqual([]);
    expect(await cid.json(["status", "--all", "--json"])).toMatchObject({ services: [] });
  });
});
