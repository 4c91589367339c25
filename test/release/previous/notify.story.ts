/** `cell notify` in a cluster with a node of an earlier release. */
import { expect, setDefaultTimeout, test } from "bun:test";
import { BINARY, type ClusterNode, TestCluster, until } from "../../harness/mod.ts";
import { Receiver } from "../../notify/receiver.ts";
import { BUILD_MS_MAX, FIRST_RELEASES, releasedBinary, whyNoReleasedBinary } from "./released_binary.ts";

setDefaultTimeout(BUILD_MS_MAX);

for (const commit of FIRST_RELEASES) {
  test.skipIf(whyNoReleasedBinary(commit) !== undefined)(
    `a node of ${commit} cannot send, and is no problem`,
    async () => {
      using receiver = new Receiver();
      await using cluster = await TestCluster.start({ old: { command: [await releasedBinary(commit)] }, pi: {} });
      const [old, pi] = cluster.nodes as [ClusterNode, ClusterNode];
      await pi.ok(["notify", "add", "--heartbeat", receiver.url("beat")]);
      await until(async () => (await pi.ok(["notify", "ls"])).stderr.includes("too old"), "the warning");
      await until(() => receiver.heartbeats > 0, "a heartbeat", BUILD_MS_MAX);
      expect((await old.cell(["notify", "ls"], { command: [BINARY] })).stderr).toContain("cell restart nucleus");
    },
  );
}
