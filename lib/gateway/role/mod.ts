/**
 * The role itself. `GatewayRole` reads its settings, follows the agent (`ClusterView`) and starts the
 * serving parts in the order of `part_start_order.ts`. `serveMonitoring` starts `/metrics` and the dashboard with one poller.
 * `connection_limit.ts` keeps the gateway below its limit of open files.
 *
 * A gateway stops in two steps. It frees its ports and its name, so that its successor can be up. Then it finishes its
 * requests within the limits of `RequestDrain`, with or without an agent.
 */
export { GatewayRole } from "./gateway_role.ts";
