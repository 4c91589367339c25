/**
 * The autoscaler's driver in the agent. `lib/agent/autoscaler/core` decides; this driver gives it the reports of the
 * workers and the headroom of the machine, and hands its number to the supervisor.
 *
 * **Only the rules are stored**, never the number that the load has led to. After a restart the agent keeps
 * the instances that it finds, and measures anew.
 *
 * **Two scopes** (`scaling_scope.ts`). A service that was deployed by hand is scaled by its node alone, and the number goes to
 * the supervisor. A kept service is scaled by all nodes that may hold it, and the number goes to the fleet (`cluster_scope.ts`).
 *
 * **`near`** is a rule of kept services. `near_replicas.ts` gives its controller the workers' counts of calls and the
 * coordinates (`node_distances.ts`). A near replica goes to the fleet like an instance for the load.
 *
 * **Nothing runs without a scaled service**: no timer in the agent, no sampler in a worker.
 */
export { ClusterScope } from "./cluster_scope.ts";
export { assertNotNear, assertRulesFit } from "./rule_checks.ts";
export { ScaledServices } from "./scaled_services.ts";
