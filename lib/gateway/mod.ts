/**
 * The role `gateway`: services for browsers, and the cluster for tools that know HTTP, Prometheus, Consul or DNS.
 *
 * **Parts around one frame.** The role reads its settings, follows the agent (`ClusterView`) and starts its parts
 * (`gateway_parts.ts`). Each part gets the same `Gateway`: it adds routes to the HTTP listener, or opens a listener of its
 * own. A port that is taken costs only its own listener.
 *
 * **Every request passes the gate** (`access/`) before a route sees it. The gate checks Host, Origin and token, and gives
 * the route a `Grant`: the services that the request may call and see.
 */
export { listTokens, newToken, revokeToken, storeToken, type TokenRecord } from "./access/mod.ts";
export { GatewayRole } from "./gateway_role.ts";
