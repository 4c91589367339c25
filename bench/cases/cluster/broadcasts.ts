import { SECOND } from "../../../lib/base/mod.ts";
import { runBroadcasts } from "../../../lib/cluster/gossip/membership/testing/broadcast_experiment.ts";
import { SimulatedCluster } from "../../../lib/cluster/gossip/membership/testing/simulated_cluster.ts";
import type { Case, Measurement } from "../../harness/mod.ts";

const NODES = 1000;
/** By then the rumours of the start have ended. */
const SETTLE_MS = 10 * SECOND;

/** Simulates gossip only, without signatures and anti-entropy. */
export const broadcasts: Case = {
  name: "cluster-broadcasts",
  summary: `simulated: bytes and time until ${NODES} nodes have new records, beside the random gossip of cfcee229`,
  needsBinary: false,
  measure() {
    const cluster = new SimulatedCluster({ seed: 1, nodes: NODES }).startTogether();
    cluster.run(SETTLE_MS);
    return Promise.resolve([1, NODES].flatMap((writers): Measurement[] => {
      const ours = runBroadcasts(cluster, writers, true);
      const random = runBroadcasts(cluster, writers, false);
      const row = (key: keyof typeof ours, metric: string, unit: string, divisor: number): Measurement => ({
        metric: `${writers} of ${NODES} nodes write a record: ${metric}`,
        unit,
        value: ours[key] / divisor,
        reference: "random gossip",
        referenceValue: random[key] / divisor,
      });
      return [
        row("bytesPerNode", "sent by each node", "KB", 1000),
        row("convergedMs", "until all have it", "simulated s", SECOND),
        { ...row("missed", "missed", "deliveries", 1), target: { valueMax: 0 } },
      ];
    }));
  },
};
