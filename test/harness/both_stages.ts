import { describe } from "bun:test";
import { type ClusterNodes, TestCluster } from "./cluster.ts";
import { HomeStage, whyNoHomeStage } from "./home_stage.ts";

/** Starts a cluster of at most four nodes, as `TestCluster.start` does. */
export type StartCluster = (nodes: ClusterNodes) => Promise<TestCluster>;

/** Defines tests twice: on loopback, and on the home stage with the first node on the VPS, 30 ms from the others. */
export function onBothStages(defineTests: (startCluster: StartCluster) => void): void {
  describe("on loopback", () => defineTests((nodes) => TestCluster.start(nodes)));
  describe.skipIf(whyNoHomeStage() !== undefined)(
    "on the home stage",
    () => defineTests(async (nodes) => (await HomeStage.start({ nodes, rttMs: 30 })).cluster),
  );
}
