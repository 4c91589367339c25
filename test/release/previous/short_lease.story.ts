/** `failover_after` beside nodes of the newest release, which know only leases of 15 s. */
import { expect, test } from "bun:test";
import { untilNodeSpecsKnown } from "../../cluster/fleet/hello_fixture.ts";
import { type ClusterNode, TestCluster, until } from "../../harness/mod.ts";
import { PATIENT_NODE } from "./patient_node.ts";
import { BUILD_MS_MAX, releasedBinary, whyNoReleasedBinary } from "./released_binary.ts";
import { addItem, deployStock, expectItems, makeOwner } from "./stock_service_fixture.ts";
import { makeLeader } from "./store_member_controls.ts";
import { install } from "./upgrade_methods.ts";

async function stockLease(node: ClusterNode): Promise<{ lease: number; ttl_secs: number } | undefined> {
  const leases = await node.call<{ lease: number; ttl_secs: number; keys: string[] }[]>("consensus", "leases");
  return leases.find(({ keys }) => keys.includes("cell/exactly-one/stock"));
}

test.skipIf(process.platform !== "linux" || whyNoReleasedBinary("86dc0e4e") !== undefined)(
  "a short lease fails over with an older voter, and ends when its node goes back to an older agent",
  async () => {
    const released = await releasedBinary("86dc0e4e");
    await using cluster = await TestCluster.start({
      older: { ...PATIENT_NODE, command: [released] },
      ann: PATIENT_NODE,
      bob: PATIENT_NODE,
    });
    const [older, ann, bob] = cluster.nodes as [ClusterNode, ClusterNode, ClusterNode];
    await untilNodeSpecsKnown(cluster.nodes);
    await older.ok(["deploy", "consensus", "--instances", "3"]);
    const keys = ["copies = 2", "min_copies = 1", 'failover_after = "5s"'];
    await expect(deployStock(ann, keys, "--where", "node=older")).rejects.toThrow(
      /older .* too old for failover_after/,
    );
    await deployStock(ann, keys);

    await makeOwner(ann, 2);
    await addItem(bob, "first");
    await makeLeader(ann, 3);
    await makeOwner(ann, 2);
    await ann.kill();
    await expectItems(bob, ["first"]);
    await ann.up();

    await makeLeader(older, 3);
    await makeOwner(bob, 2);
    await addItem(ann, "second");
    const short = (await stockLease(older))!;
    expect(short.ttl_secs).toBe(5);
    await bob.killAgent();
    install(bob, released);
    await bob.up();
    await until(async () => (await stockLease(older))?.lease !== short.lease, "the end of the short lease");
    await expectItems(ann, ["first", "second"]);
  },
  BUILD_MS_MAX,
);
