import { expect, test } from "bun:test";
import { untilNodeSpecsKnown } from "../../cluster/fleet/hello_fixture.ts";
import { BINARY, type ClusterNode, TestCluster } from "../../harness/mod.ts";
import { runs } from "../../upgrade/binaries.ts";
import { PATIENT_NODE } from "../fixtures/patient_node.ts";
import { BUILD_MS_MAX, NEWEST_RELEASE, releasedBinary, whyNoReleasedBinary } from "../fixtures/released_binary.ts";
import { addItem, deployStock, expectItems, untilInSync } from "../fixtures/stock_service_fixture.ts";
import { install, untilHealthy } from "../fixtures/upgrade_methods.ts";

test.skipIf(process.platform !== "linux" || whyNoReleasedBinary(NEWEST_RELEASE) !== undefined)(
  `cell upgrade sends this version through the agents of ${NEWEST_RELEASE}, and their data stays whole`,
  async () => {
    await using cluster = TestCluster.ofHomes({ ann: PATIENT_NODE, bob: PATIENT_NODE });
    const [ann, bob] = cluster.nodes as [ClusterNode, ClusterNode];
    for (const node of cluster.nodes) install(node, await releasedBinary(NEWEST_RELEASE));
    await cluster.form();
    await untilNodeSpecsKnown(cluster.nodes);
    await deployStock(ann, ["copies = 2"]);
    await untilInSync(ann, 2);
    await addItem(bob, "before");
    await untilHealthy(ann, "--all");

    const { stdout } = await ann.ok(["upgrade"], { command: [BINARY] });
    expect(stdout.match(/\bupgraded\b/g), stdout).toHaveLength(2);
    await addItem(bob, "after");
    await untilInSync(ann, 2);
    for (const node of cluster.nodes) {
      await expectItems(node, ["before", "after"]);
      expect(await runs(node, BINARY), node.name).toBe(true);
      expect(await sameFile(`/proc/${await node.agentPid()}/exe`, BINARY), node.name).toBe(true);
    }
  },
  BUILD_MS_MAX,
);

/** Two builds can have the same size, which is all that `runs` compares. */
async function sameFile(one: string, other: string): Promise<boolean> {
  return Bun.hash(await Bun.file(one).bytes()) === Bun.hash(await Bun.file(other).bytes());
}
