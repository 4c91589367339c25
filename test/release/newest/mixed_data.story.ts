import { expect, test } from "bun:test";
import type { Timeline } from "../../../lib/service/history/mod.ts";
import { untilNodeSpecsKnown } from "../../cluster/fleet/hello_fixture.ts";
import { type ClusterNode, TestCluster } from "../../harness/mod.ts";
import { PATIENT_NODE } from "../fixtures/patient_node.ts";
import { BUILD_MS_MAX, NEWEST_RELEASE, releasedBinary, whyNoReleasedBinary } from "../fixtures/released_binary.ts";
import { addItem, deployStock, expectItems, makeOwner, untilInSync } from "../fixtures/stock_service_fixture.ts";
import { untilVoting } from "../fixtures/store_member_controls.ts";

test.skipIf(process.platform !== "linux" || whyNoReleasedBinary(NEWEST_RELEASE) !== undefined)(
  `data fails over from a node of ${NEWEST_RELEASE} to one of this version and back, and no answered write is lost`,
  async () => {
    const released = { ...PATIENT_NODE, command: [await releasedBinary(NEWEST_RELEASE)] };
    await using cluster = await TestCluster.start({ voter: released, older: released, newer: PATIENT_NODE });
    const [voter, older, newer] = cluster.nodes as [ClusterNode, ClusterNode, ClusterNode];
    await untilNodeSpecsKnown(cluster.nodes);
    await voter.ok(["deploy", "consensus", "--instances", "3"]);
    // The third node has no copy, so each failover goes to the other version.
    await deployStock(older, ["copies = 2", "min_copies = 1"], "--where", "node!=voter");

    const items: string[] = [];
    for (const [owner, follower] of [[older, newer], [newer, older]] as const) {
      await untilVoting(voter, 3);
      await makeOwner(owner, 2);
      items.push(`written-on-${owner.name}`);
      await addItem(follower, items.at(-1)!);
      // A follower that was slow has to be in sync again before it may take over.
      await makeOwner(owner, 2);
      await owner.kill();
      await expectItems(follower, items);
      expect(await untilInSync(follower, 1)).toBe(follower.name);
      await owner.up();
    }
    await untilInSync(voter, 2);
    await addItem(newer, "last");
    await expectItems(older, [...items, "last"]);

    // The history has the deploy and the failover.
    const { entries, unasked } = await newer.json<Timeline>(["history", "stock", "--json"]);
    expect(unasked).toEqual([]);
    expect(entries.filter(({ kind }) => kind === "deploy")).toMatchObject([{ release: 1 }]);
    expect(entries).toContainEqual(expect.objectContaining({ kind: "failover", node: "newer" }));
  },
  BUILD_MS_MAX,
);
