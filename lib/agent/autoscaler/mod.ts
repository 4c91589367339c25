/**
 * The autoscaler's driver in the agent. `lib/agent/autoscaler/core` decides; this driver gives it the workers' reports
 * and the machine's headroom, and passes the resulting instance count to the supervisor.
 *
 * **Only the rules are stored**, never the resulting count. After a restart the agent keeps the instances that it
 * finds, and measures again.
 *
 * **There are two scopes** (`scaling_scope.ts`). A service that was deployed to one node is scaled by that node alone,
 * and the supervisor applies the count. A service of the cluster is scaled by all nodes that may run it, and the fleet
 * applies the count (`cluster_scope.ts`).
 *
 * **`near`** is a rule of services with placement. `near_replicas.ts` gives its controller the workers' call counts and
 * the coordinates (`node_distances.ts`). The fleet treats a near replica like an instance that was started for load.
 *
 * **Autoscaling costs nothing until a service uses it**: the agent has no timer, and workers have no sampler.
 */
export { ClusterScope } from "./cluster_scope.ts";
export { assertNotNear, assertRulesFit } from "./rule_checks.ts";
export { ScaledServices, type ScalingOptions } from "./scaled_services.ts";
