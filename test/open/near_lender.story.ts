/** A caller with one lender 2 ms away, and one 80 ms away. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import type { Lending, LentService } from "../../lib/service/agent_api/mod.ts";
import { lacksLevel } from "../agent/sandbox/skip_unsupported_levels.ts";
import { type ClusterNode, TestCluster, until, Wan, whyNoWan } from "../harness/mod.ts";
import { deployDht, publishExchange, untilHosts } from "./calling_fixture.ts";

const LEND = ["lend", "alice", "--memory", "512MB", "--cpu", "40%", "--disk", "1GB", "--yes", "--json"];
/** Calls until it is ended, and prints a line after each call. A failed call ends it. */
const LOAD = `import { burn } from "cell:alice/exchange";
await Promise.all([1, 2, 3].map(async () => { for (;;) console.log(await burn(Number(process.argv[2]))); }));`;

describe.skipIf(whyNoWan() !== undefined || lacksLevel("bubblewrap"))("the near lender", () => {
  let wan: Wan;
  let homes: TestCluster;
  let bob: ClusterNode;
  const lentAt = async (name: string): Promise<LentService> =>
    (await homes.node(name).json<Lending[]>(["lend", "--json"]))[0]!.services[0]!;

  beforeAll(async () => {
    wan = await Wan.start([[0, 2, 80, 80], [2, 0, 80, 80], [80, 80, 0, 2], [80, 80, 2, 0]]);
    const names = ["alice", "far", "near", "bob"];
    homes = TestCluster.ofHomes(
      Object.fromEntries(names.map((name, at) => [name, { host: wan.hosts[at]!, network: ["multicast = false"] }])),
    );
    const [alice, ...others] = homes.nodes as [ClusterNode, ...ClusterNode[]];
    bob = homes.node("bob");
    await Promise.all(homes.nodes.map((node) => node.up()));
    const bootstrap = `${wan.hosts[0]!.address}:${await deployDht(alice)}`;
    const key = await publishExchange(alice);
    for (const node of others) {
      await deployDht(node, bootstrap);
      await node.ok(["registry", "trust", "alice", key]);
      if (node === bob) continue;
      const lent = await until(async () => (await node.cell(LEND)).stdout, "the history");
      await alice.ok(["registry", "vouch", "exchange", (JSON.parse(lent) as Lending[])[0]!.host, "--for", "1y"]);
    }
    await untilHosts(bob, 2);
  });
  afterAll(async () => {
    await homes[Symbol.asyncDispose]();
    await wan[Symbol.asyncDispose]();
  });

  test("wakes for all calls of short-lived callers, while the far one sleeps", async () => {
    expect(await lentAt("near")).toMatchObject({ state: "asleep" });
    for (let count = 0; count < 20; count++) await bob.ok(["call", "alice/exchange", "price", "BTC"]);
    expect([(await lentAt("near")).state, (await lentAt("far")).state]).toEqual(["running", "asleep"]);
  });

  test("gets 95 % of the calls under load, divides, and sleeps again", async () => {
    const load = bob.start(["run", bob.write("load.ts", LOAD), "20"]);
    await until(async () => (await lentAt("near")).instances === 2, () => `a second instance: ${load.stderr}`);
    await until(() => load.stdout.split("\n").length > 200, () => `200 calls: ${load.stderr}`);
    load.kill();
    // A call that is unusually slow is also sent to a second host.
    const far = await homes.node("far").cell(["logs", (await lentAt("far")).localService]);
    expect(far.stdout.match(/burning/g)?.length ?? 0).toBeLessThanOrEqual(10);
    await until(async () => (await lentAt("near")).state === "asleep", "its sleep", 150_000);
  });

  test("is killed, and no idempotent call fails", async () => {
    const load = bob.start(["run", bob.write("load.ts", LOAD), "5"]);
    const untilMoreCalls = async (): Promise<void> => {
      const count = load.stdout.split("\n").length + 100;
      await until(() => load.stdout.split("\n").length > count, () => `100 calls: ${load.stderr}`);
    };
    await untilMoreCalls();
    await homes.node("near").kill();
    await untilMoreCalls();
    expect(load.stderr).toBe("");
  });
});
