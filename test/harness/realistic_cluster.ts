import { type ClusterNodes, TestCluster } from "./cluster.ts";
import { HomeStage, whyNoHomeStage } from "./home_stage.ts";

/**
 * Starts at most four nodes on the home stage, with the first on the VPS, 30 ms from the others. Where this process
 * cannot build a home stage, the nodes run on loopback.
 */
export async function startRealisticCluster(nodes: ClusterNodes): Promise<TestCluster> {
  if (whyNoHomeStage() !== undefined) return await TestCluster.start(nodes);
  return (await HomeStage.start({ nodes, rttMs: 30 })).cluster;
}
