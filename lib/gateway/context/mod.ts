/**
 * What the serving parts of the gateway share. Each of them gets the same `Gateway` (`gateway_context.ts`): it adds routes to the
 * HTTP listener, or opens a listener of its own (`listeners.ts`). A port that is taken costs only its own listener.
 * `request_counter.ts` counts the requests for calls, for `/metrics`.
 */
export type { Gateway, GatewayPart, RouteEnv, StartedPart } from "./gateway_context.ts";
export { isLoopback, type Listener, type ListenerName, Listeners } from "./listeners.ts";
export { type RequestCount, RequestCounter } from "./request_counter.ts";
