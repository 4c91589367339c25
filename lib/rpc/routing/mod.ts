/**
 * Chooses the instance of a service that gets a call, and retries a call that fails. `docs/operating/routing.md` has the rules as
 * users see them.
 *
 * **Callers balance for themselves.** A `Directory` lists the instances; this part does not know where from.
 * `ServiceClient` is the client of one name. Its `pool/` connects to some instances, and `core/` picks one for each call
 * and learns from the outcome. `retry/` makes calls again, and `errors/` makes and classifies their errors. Turned
 * down: a balancer process, and connections that the agent hands out. Both would stand in the way of every call, or of
 * every call after a crash.
 *
 * **The usual call pays next to nothing.** It is picked and sent, without a promise, a timer or a clock read of its
 * own. A call with options, a key or a fault takes a slower way. A call that fails is taken over by a `RetriedCall`, and
 * one timer looks for calls to hedge (`retry/hedger.ts`).
 *
 * **Making a call again.** `retry/retry_decision.ts` decides what may be done about a failed call, and
 * `retry/retried_call.ts` does it. A call that may have run is made again only if its method is idempotent. A call that
 * a living instance has refused or failed uses one of three attempts and a token. While no instance is there, a call
 * waits (`retry/discovery_backoff.ts`). One deadline bounds finding, connecting, waiting and the answer together, also
 * for callers that set none (`retry/time_budget.ts`). A stream is made again, and bounded, only until it has begun.
 *
 * **Options come from three sides** (`routing_options.ts`): the service's, in every instance's `hello`; the caller's; and
 * those of one call. The later one wins. An instance may be of another version or lie, so what it says is checked and
 * otherwise left out.
 */
export { brokenFileError } from "./errors/broken_service_source.ts";
export {
  type Directory,
  type Endpoint,
  type KeptCanary,
  type KeptSpecies,
  type SearchScope,
} from "./service_directory.ts";
export { isFailure } from "./errors/call_outcome.ts";
export { strategyNamed } from "./core/mod.ts";
export type { Canary, InstanceAdvice } from "./instance_routing_advice.ts";
export {
  abbreviatedList,
  isServiceAway,
  isServiceNotFound,
  serviceAway,
  serviceNotFound,
} from "./errors/service_not_found.ts";
export {
  DIAL_STAGGER_MS,
  DIALS_MAX,
  dialStaggered,
  DOUBT_MS,
  nodeOf,
  speciesInOrder,
  speciesToReach,
} from "./pool/mod.ts";
export {
  type AttemptReport,
  type ConnectServiceOptions,
  type RemoteCallOptions,
  type RemoteService,
  type TransportInUse,
} from "./remote_service_interface.ts";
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
