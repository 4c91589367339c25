import { expect, setDefaultTimeout, test } from "bun:test";
import { untilNodeSpecsKnown } from "../../cluster/fleet/hello_fixture.ts";
import { type ClusterNode, TestCluster, until } from "../../harness/mod.ts";
import { PATIENT_NODE } from "../fixtures/patient_node.ts";
import { BUILD_MS_MAX, NEWEST_RELEASE, releasedBinary, whyNoReleasedBinary } from "../fixtures/released_binary.ts";
import { countUp, untilVoting } from "../fixtures/store_member_controls.ts";
import { AFTER_STOP, IN_PLACE, install, untilHealthy } from "../fixtures/upgrade_methods.ts";
import { deployVault, setPassword, viewOn } from "../fixtures/secret_service_fixture.ts";

setDefaultTimeout(BUILD_MS_MAX);

const TALLY = `
import { method } from "cell";
const names = new Set<string>();
export const note = method({ on: "upgraded" }, (event: { name: string }) => { names.add(event.name); });
export function noted(): string[] { return [...names].sort(); }
`;

const why = whyNoReleasedBinary(NEWEST_RELEASE);

test.skipIf(why !== undefined)(
  `three nodes of ${NEWEST_RELEASE} are upgraded one after the other, and work together after each step (${
    why ?? "built"
  })`,
  async () => {
    await using cluster = TestCluster.ofHomes({ ann: PATIENT_NODE, bob: PATIENT_NODE, cid: PATIENT_NODE });
    const [ann, bob, cid] = cluster.nodes as [ClusterNode, ClusterNode, ClusterNode];
    for (const node of cluster.nodes) install(node, await releasedBinary(NEWEST_RELEASE));
    await Promise.all(cluster.nodes.map((node) => node.up()));
    const token = await ann.token(2);
    await Promise.all([bob.join(token), cid.join(token)]);
    await cluster.untilAgreed();
    await untilNodeSpecsKnown(cluster.nodes);

    await deployVault(ann, "first", "red", "--keep", "every-node");
    await setPassword(ann, "sesame");
    await ann.ok(["deploy", "consensus", "--instances", "3"]);
    await untilVoting(ann, 3);
    // Its events wait through all upgrades, on the nodes that have published them.
    await cid.deploy("tally", TALLY);
    await cid.ok(["stop", "tally"]);
    const ids = async (node: ClusterNode) => (await node.members()).map(({ id }) => id).sort();
    const members = await ids(ann);

    let count = 0;
    // The founder is neither the first nor the last, so it meets old and new members with either binary.
    for (const [node, upgrade] of [[bob, AFTER_STOP], [ann, IN_PLACE], [cid, AFTER_STOP]] as const) {
      await until(async () => (await node.ask<object[]>("eventParties")).length > 0, `${node.name} to know tally`);
      await node.ok(["publish", "upgraded", `name=${node.name}`]);
      await upgrade.run(node);
      await cluster.untilAgreed();
      await untilHealthy(node, "--all");
      await untilVoting(node, 3);
      for (const member of cluster.nodes) {
        expect(await ids(member)).toEqual(members);
        expect(await countUp(member)).toBe(++count);
        expect(await viewOn(member)).toEqual({ code: "first", color: "red", password: "sesame" });
      }
    }

    await deployVault(cid, "second", "green");
    for (const node of cluster.nodes) {
      expect(await viewOn(node)).toEqual({ code: "second", color: "green", password: "sesame" });
    }
    await cid.ok(["restart", "tally"]);
    let noted: string[] = [];
    await until(
      async () => (noted = await cid.call<string[]>("tally", "noted")).length === 3,
      () => `an event of each node; there are those of ${noted}`,
    );
    expect(noted).toEqual(["ann", "bob", "cid"]);
  },
);
