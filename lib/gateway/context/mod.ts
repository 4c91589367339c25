/**
 * The context that the gateway's serving parts share. Each part gets the same `Gateway` (`gateway_context.ts`), and
 * adds routes to the HTTP listener or opens its own listener (`listeners.ts`). A port that is in use disables only that
 * listener. `request_counter.ts` counts call requests for `/metrics`.
 */
export type { Gateway, GatewayPart, RouteEnv, StartedPart } from "./gateway_context.ts";
export { type Listener, type ListenerGroup, Listeners, lowPortProblem } from "./listeners.ts";
export { type RequestCount, RequestCounter } from "./request_counter.ts";
export { type BusyClient, RequestDrain } from "./request_drain.ts";
export { FailingSites } from "./failing_sites.ts";
