/**
 * Chooses the instance of a service that gets a call, and retries a call that fails. `docs/routing.md` has the rules as
 * users see them.
 *
 * **Callers balance for themselves.** A `Directory` lists the instances; this room does not know where from.
 * `ServiceClient` is the client of one name. Its `pool/` connects to some instances, and `core/` picks one for each call
 * and learns from the outcome. Turned down: a balancer process, and connections that the agent hands out. Both would stand
 * in the way of every call, or of every call after a crash.
 *
 * **The usual call pays next to nothing.** It is picked and sent, without a promise, a timer or a clock read of its
 * own. A call with options, a key or a fault takes a slower way. A call that fails is taken over by a `RetriedCall`, and
 * one timer looks for calls to hedge (`hedger.ts`).
 *
 * **Making a call again.** `request.ts` decides what may be done about a failed call, and `retried_call.ts` does it. A call
 * that may have run is made again only if its method is idempotent. A call that a living instance has refused or failed
 * uses one of three attempts and a token. While no instance is there, a call waits (`absence.ts`). One deadline bounds
 * finding, connecting, waiting and the answer together, also for callers that set none (`call_time.ts`). A stream is made
 * again, and bounded, only until it has begun.
 *
 * **Options come from three sides** (`routing_options.ts`): the service's, in every instance's `hello`; the caller's; and
 * those of one call. The later one wins. An instance may be of another version or lie, so what it says is checked and
 * otherwise left out.
 */
export { brokenFile } from "./broken_file.ts";
export { type Directory, type Endpoint, type Reach } from "./directory.ts";
export { isFailure } from "./call_outcome.ts";
export { strategyNamed } from "./core/mod.ts";
export type { Canary, InstanceAdvice } from "./instance_advice.ts";
export { isNowhere, nowhere, someOf } from "./nowhere.ts";
export { DIALS_MAX, DOUBT_MS, firstReached, REACH_PATIENCE_MS, speciesInOrder } from "./pool/mod.ts";
export {
  type AttemptReport,
  type ConnectServiceOptions,
  type RemoteCallOptions,
  type RemoteService,
  type TransportInUse,
} from "./remote_service.ts";
export type { InstanceRoute, RouteView } from "./route_view.ts";
export { checkedRouting, type RoutingOptions, routingProblem, usableRouting } from "./routing_options.ts";
export { ServiceClient } from "./service_client.ts";
export { chooseTransport, parseTransport, TRANSPORT_VARIABLE, type TransportChoice } from "./transport.ts";
