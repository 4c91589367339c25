/** A node that is older than the newest release is refused by name, and the way that the refusal names leads on. */
import { expect, setDefaultTimeout, test } from "bun:test";
import { untilNodeSpecsKnown } from "../../cluster/fleet/hello_fixture.ts";
import { type ClusterNode, TestCluster, until } from "../../harness/mod.ts";
import { PATIENT_NODE } from "../fixtures/patient_node.ts";
import { BUILD_MS_MAX, releasedBinary, whyNoReleasedBinary } from "../fixtures/released_binary.ts";
import { deployVault, setPassword, viewOn } from "../fixtures/secret_service_fixture.ts";
import { AFTER_STOP, stopReplaceStart, untilHealthy } from "../fixtures/upgrade_methods.ts";

setDefaultTimeout(BUILD_MS_MAX);

const REFUSAL = /node old runs Cell 0\.[1-3]\.0, .* Stop all nodes, replace their binaries, and start them/;

/** Waits until `cell health` on `node` names the node "old". Only `--all` fails, since a watchdog's reboot cannot help. */
async function untilNamed(node: ClusterNode): Promise<void> {
  await until(async () => {
    const { exit, stderr } = await node.cell(["health"]);
    return exit === 0 && REFUSAL.test(stderr);
  }, `${node.name} to name the older node`);
  expect(await node.cell(["health", "--all"])).toMatchObject({ exit: 1, stdout: expect.stringMatching(REFUSAL) });
}

test.skipIf(whyNoReleasedBinary("86dc0e4e") !== undefined)(
  "an agent that starts among older members names them, manages none, and harms no service",
  async () => {
    const released = { ...PATIENT_NODE, command: [await releasedBinary("86dc0e4e")] };
    await using cluster = await TestCluster.start({ old: released, hasty: released });
    const [old, hasty] = cluster.nodes as [ClusterNode, ClusterNode];
    await untilNodeSpecsKnown(cluster.nodes);
    await deployVault(old, "first", "red", "--keep", "every-node");
    await setPassword(old, "sesame");
    const view = { code: "first", color: "red", password: "sesame" };

    await AFTER_STOP.run(hasty);
    await untilNamed(hasty);
    expect((await hasty.ok(["members"])).stderr).toMatch(REFUSAL);
    for (const args of [["upgrade", "--yes"], ["status", "--on", "old"]]) {
      const { exit, stderr } = await hasty.cell(args);
      expect([exit === 0, stderr]).toEqual([false, expect.stringMatching(/old .*0\.3\.0/)]);
    }
    expect((await old.cell(["status", "--on", "hasty"])).stderr).toMatch(REFUSAL);
    for (const node of cluster.nodes) expect(await viewOn(node)).toEqual(view);

    await stopReplaceStart(cluster.nodes);
    await cluster.untilAgreed();
    await untilHealthy(hasty, "--all");
    for (const node of cluster.nodes) expect(await viewOn(node)).toEqual(view);
  },
);

for (const commit of ["5e40779", "86dc0e4e"] as const) {
  const story = test.skipIf(whyNoReleasedBinary(commit) !== undefined);

  story(`a machine does not stay in a cluster of ${commit}, and joins after that cluster's upgrade`, async () => {
    await using cluster = TestCluster.ofHomes({ old: { command: [await releasedBinary(commit)] }, fresh: {} });
    const [old, fresh] = cluster.nodes as [ClusterNode, ClusterNode];
    await Promise.all(cluster.nodes.map((node) => node.up()));
    const refused = await fresh.cell(["join", await old.token()]);
    expect(refused).toMatchObject({ exit: 1, stderr: expect.stringMatching(REFUSAL) });
    expect(await fresh.cluster()).toMatchObject({ state: "left" });

    await stopReplaceStart([old]);
    await fresh.ok(["join"]);
    await cluster.untilAgreed();
  });

  story(`a machine of ${commit} that joins is named`, async () => {
    await using cluster = TestCluster.ofHomes({ old: { command: [await releasedBinary(commit)] }, fresh: {} });
    const [old, fresh] = cluster.nodes as [ClusterNode, ClusterNode];
    await Promise.all(cluster.nodes.map((node) => node.up()));
    await old.cell(["join", await fresh.token()]);
    await untilNamed(fresh);
  });
}
