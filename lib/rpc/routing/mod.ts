/**
 * Chooses the instance of a service that gets a call, and retries a call that fails. `docs/operating/routing.md` has
 * the rules as users see them.
 *
 * **Load balancing is client-side.** A `Directory` lists the instances; this part does not know its source.
 * `ServiceClient` is the client of one service name. Its `pool/` connects to some instances, and `core/` picks one for
 * each call and learns from the outcome. `retry/` retries calls, and `errors/` creates and classifies their errors.
 * Turned down: a balancer process, which would be in the path of every call, and connections handed out by the agent,
 * because callers would then depend on the agent to reconnect whenever an instance crashes.
 *
 * **The usual call has almost no overhead.** It is routed and sent without an extra promise, timer or clock read. A
 * call with options, a consistent-hash key or an injected fault takes a slower path. A `RetriedCall` takes over a
 * failed call, and one timer looks for calls to hedge (`retry/hedger.ts`).
 *
 * **Retries.** `retry/retry_decision.ts` decides how a failed call may be retried, and `retry/retried_call.ts` does it.
 * A call that may have run is retried only if its method is idempotent. A call that a live instance has refused or
 * failed uses one of three attempts and a token of the retry budget. While there is no instance, a call waits
 * (`retry/discovery_backoff.ts`). One deadline covers discovery, connecting, waiting and the answer, even if the caller
 * sets none (`retry/time_budget.ts`). Retries and that deadline apply to a stream only until it has begun.
 *
 * **Options have three sources** (`routing_options.ts`): the service, in the `hello` frame that each instance sends on
 * a new connection; the client; and the single call. Later sources override earlier ones. An instance is untrusted or
 * may be of another version, so its options are validated and invalid ones are ignored.
 */
export { brokenFileError } from "./errors/broken_service_source.ts";
export * from "./service_directory.ts";
export { isFailure } from "./errors/call_outcome.ts";
export { strategyNamed } from "./core/mod.ts";
export type { Canary, InstanceAdvice, SiteAdvice } from "./instance_routing_advice.ts";
export type { NodeRelease, ReleaseAffinity, RunningRelease } from "./release_affinity.ts";
export { isServiceAway, isServiceNotFound, serviceAway, serviceNotFound } from "./errors/service_not_found.ts";
export {
  DIAL_STAGGER_MS,
  DIALS_MAX,
  dialStaggered,
  DOUBT_MS,
  nodeOf,
  speciesInOrder,
  speciesToReach,
} from "./pool/mod.ts";
export * from "./remote_service_interface.ts";
export type { InstanceRoute, RouteView } from "./routing_state_view.ts";
export {
  checkedRouting,
  ROUTING_RULES,
  type RoutingOptions,
  routingProblem,
  usableRouting,
} from "./routing_options.ts";
export { ServiceClient } from "./service_client.ts";
export { chooseTransport, parseTransport, TRANSPORT_VARIABLE, type TransportChoice } from "./transport_choice.ts";
