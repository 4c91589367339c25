/**
 * Decides how many instances of a service run, and on which nodes. No I/O, no clock, no randomness: the agent gives it the
 * reports of its instances and the records of other nodes, and applies the number that comes out.
 *
 * **Every node decides, and no node leads.** Each runs one `Autoscaler` per service, which ticks every 2 seconds:
 *
 *     reports of instances ──▶ DemandMeter ──▶ Demand ◀──gossip──▶ the other nodes' Demand
 *                                                 │
 *                         clusterDemandOf: the sums, in instances
 *                                                 │
 *                         ReplicaController: the cluster's number
 *                                                 │
 *                         sharesOf: this node's part of it
 *
 * **The size follows total demand** (`cluster_demand.ts`): the sum of a metric, divided by its target. A ratio times a
 * count would multiply an old measurement by a new count. Each node publishes its own means over both windows, so a
 * late or lost record changes the sum only a little, and the demand of a lost node leaves the sum at once.
 *
 * **The number moves by rules** (`replica_controller.ts`): a tolerance, two windows, limits on speed, a cooldown. They follow the
 * published rules of Kubernetes' horizontal pod autoscaler and of Knative's pod autoscaler;
 * `testing/reference_autoscalers.ts` has both as models.
 *
 * **Shares are a function, not a race** (`node_shares.ts`). All nodes hand out the missing instances in one order, and each takes
 * only its own. A node that has not yet heard of another node's start still assigns that start to the other node. So a
 * late record starts nothing twice. Nodes may disagree about the number for a while: a node grows by its own number,
 * and shrinks only to the greatest number that any node with instances wants.
 *
 * **Replicas follow callers** if the service has `near`. Each node measures which nodes keep calling its
 * instances (`caller_meter.ts`), and appends them to its record. From these records and the network coordinates, every node
 * computes where a further replica saves the most waiting (`near_planner.ts`), and starts one if that place is its own
 * (`near_controller.ts`).
 * The scaling by load counts such a *near replica* like one of the placement.
 *
 * **Invariants**, checked at every step of the simulation (`testing/cluster_simulation.ts`):
 * - nodes that see each other never run more than the maximum together;
 * - a service that crash-loops gets no further instance because of its load;
 * - the autoscaler never takes the last instance, and never wakes a sleeping service but for its minimum.
 *
 * `docs/internals/decisions/0072-every-node-computes-the-shares.md` has the alternatives.
 */
export { Autoscaler, type Outcome } from "./autoscaler.ts";
export { beyondPlacement, decodeDemand, encodeDemand } from "./demand_record.ts";
export type { Sample } from "./demand_meter.ts";
export type { Decision, Explanation } from "./explanation.ts";
export { NearController } from "./near_controller.ts";
export { type Distances, NearPlanner } from "./near_planner.ts";
export { type NearCause, type NearRecord, type ShortId, shortId } from "./near_record.ts";
export { burstOf } from "./replica_controller.ts";
export { TICK_MS } from "./timing_constants.ts";
export { COOLDOWN_MS_DEFAULT, MAX_DEFAULT, type Policy } from "./scaling_policy.ts";
export type { Member } from "./node_shares.ts";
