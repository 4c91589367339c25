/** A store that Cell founds on a node that comes and goes. */
import { expect, test } from "bun:test";
import { MINUTE } from "../../lib/base/mod.ts";
import type { FleetStatus } from "../../lib/service/agent_api/mod.ts";
import type { MemberStatus } from "../../lib/store/client/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";

async function untilAllSee(observers: readonly ClusterNode[], liveCount: number): Promise<void> {
  for (const observer of observers) {
    await until(async () => {
      const { nodes } = await observer.ask<FleetStatus>("fleet");
      return nodes.filter(({ isLive }) => isLive).length === liveCount;
    }, `${liveCount} live nodes`);
  }
}

test.skipIf(process.platform !== "linux")("the store leaves a founder that was away twice", async () => {
  await using cluster = TestCluster.ofHomes({ ann: {}, bob: {}, cid: {}, dan: {} });
  const [ann, ...steady] = cluster.nodes as [ClusterNode, ClusterNode, ClusterNode, ClusterNode];
  const [bob] = steady;
  await Promise.all(cluster.nodes.map((node) => node.up()));
  for (const node of steady) await node.join(await ann.token(1));
  await untilNodeSpecsKnown(cluster.nodes);
  for (let absence = 0; absence < 2; absence++) {
    await ann.ok(["down"]);
    await untilAllSee(steady, 3);
    await ann.up();
    await untilAllSee(cluster.nodes, 4);
  }
  bob.write("hello/hello.ts", 'export function greet(): string {\n  return "hello";\n}\n');
  bob.write("hello/cell.toml", "[cell.data]\n");
  expect((await bob.ok(["deploy", "hello/hello.ts"])).stderr).toContain("founding it on ann");
  const hasLeft = async (): Promise<boolean> => {
    const members = await bob.call<MemberStatus[]>("consensus", "members").catch(() => []);
    return members.map(({ node }) => node).sort().join() === "bob,cid,dan";
  };
  // The leader skips a node for a minute if its agent has answered too late.
  await until(hasLeft, "the store to leave ann", 3 * MINUTE);
  await ann.ok(["down"]);
  await bob.ok(["kv", "put", "after", "ann"]);
  expect(await bob.call<string>("hello", "greet")).toBe("hello");
}, 6 * MINUTE);
