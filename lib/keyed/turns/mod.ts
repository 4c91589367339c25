/**
 * Runs the calls of one key one at a time, across all keyed methods of the process.
 *
 * A request waits for its *turn* inside the server, before the limits of its method, so its deadline and its cancellation
 * apply as in any queue, and a busy key occupies one slot. A direct call waits in the method's wrapper.
 *
 * **Cycles.** Each turn has an id, and a nested call carries the ids of the turns above it, also through other services.
 * So a queue knows which running turns wait for which waiting ones. A call that would close a circle of these is refused.
 * Turned down: the trace id, which parallel calls of one parent share without being a cycle.
 */
export { callKeyed, callUnheld, servedKeyed, servedUnheld, withKeyHeld } from "./keyed_calls.ts";
export { currentRun, type KeyedRun } from "./keyed_run.ts";
export { keyText } from "./key_queue.ts";
