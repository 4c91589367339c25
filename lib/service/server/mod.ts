/**
 * Serves handlers under a name. `serve` puts the RPC server, the access list, the local socket (`listen_for_calls.ts`) and
 * the network listener together. `drainOnSignals` ends the service on SIGTERM or SIGINT, and `final_counters.ts` saves its
 * counters for the gateway.
 *
 * **Ending.** A draining service stops listening and gives its name up first. Then it finishes its calls, while a
 * successor starts. New calls that still reach it are refused as not started, and clients make them again on the
 * successor.
 */
export type { Companion, CompanionContext, ServedHandler } from "./companions.ts";
export { drainOnSignals } from "./drain_on_signals.ts";
export { countersOf, forwardFinalCounters, takeFinalCounters } from "./final_counters.ts";
export { listenEarly } from "./listen_for_calls.ts";
export { type ProgramHooks, type RunningService, serve, type ServeOptions } from "./serve.ts";
export { oncePerEvent } from "./once_per_event.ts";
