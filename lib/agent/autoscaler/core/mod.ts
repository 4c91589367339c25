/**
 * Decides how many instances of a service run, and on which nodes. It has no I/O, clock or randomness: the agent passes
 * in the reports of its instances and the records of other nodes, and applies the resulting count.
 *
 * **Every node decides; there is no leader.** Each node runs one `Autoscaler` per service, which ticks every 2 seconds:
 *
 *     reports of instances ──▶ DemandMeter ──▶ Demand ◀──gossip──▶ the other nodes' Demand
 *                                                 │
 *                         clusterDemandOf: the sums, in instances
 *                                                 │
 *                         ReplicaController: the cluster-wide count
 *                                                 │
 *                         sharesOf: this node's part of it
 *
 * **The count follows total demand** (`cluster_demand.ts`): the sum of a metric, divided by its target. Multiplying the
 * count by a utilization ratio would combine an old measurement with a new count. Each node publishes its own means
 * over a short (alarm) and a long (calm) window. So a late or lost record changes the sum only a little, and the demand
 * of a lost node leaves the sum at once.
 *
 * **Rules damp changes of the count** (`replica_controller.ts`): a tolerance, the two windows, rate limits and a
 * cooldown. They follow the published rules of Kubernetes' horizontal pod autoscaler and of Knative's pod autoscaler;
 * `testing/reference_autoscalers.ts` has both as models.
 *
 * **Shares are deterministic** (`node_shares.ts`). All nodes assign the missing instances in the same order, and each
 * starts only its own. A node that does not know of another node's new instance yet still assigns that instance to the
 * other node, so a late record starts nothing twice. Nodes may disagree about the count for a while: a node scales out
 * to its own desired count, and scales in only to the highest count that any node with instances wants.
 *
 * **Replicas follow callers** if the service has `near`. Each node measures which nodes keep calling its instances
 * (`caller_meter.ts`), and appends them to its record. From these records and the network coordinates, every node
 * computes where another replica saves the most latency (`near_planner.ts`), and the chosen node starts it
 * (`near_controller.ts`). Scaling by load treats such a *near replica* like a replica of the placement.
 *
 * **Invariants**, checked at every step of the simulation (`testing/cluster_simulation.ts`):
 * - nodes that see each other never run more than the maximum together;
 * - a service that crash-loops gets no further instance because of its load;
 * - the autoscaler never stops the last instance, and wakes a sleeping service only to meet its minimum.
 *
 * `docs/internals/decisions/0072-autoscaling-has-no-leader.md` has the alternatives.
 *
 * **The greater of the two windows always counts.** Knative uses the short one only when the demand has doubled, and
 * needs spare instances to make up for that. Growth is limited even then, or one wrong reading would start the maximum.
 * Latency is published as calls over the target, because percentiles cannot be summed.
 */
export { Autoscaler, type Outcome } from "./autoscaler.ts";
export { beyondPlacement, decodeDemand, encodeDemand } from "./demand_record.ts";
export type { Sample } from "./demand_meter.ts";
export type { Decision, Explanation } from "./explanation.ts";
export { NearController } from "./near_controller.ts";
export { type Distances, NearPlanner } from "./near_planner.ts";
export { type NearCause, type NearRecord, type ShortId, shortId } from "./near_record.ts";
export { burstOf } from "./replica_controller.ts";
export { TICK_MS, WARM_UP_MS } from "./timing_constants.ts";
export { COOLDOWN_MS_DEFAULT, MAX_DEFAULT, type Policy } from "./scaling_policy.ts";
export type { Member } from "./node_shares.ts";
