/**
 * The output gate of a worker: nothing leaves through Cell while the copies lack a write that came before it.
 *
 * **It holds frames.** Answers, stream items, HTTP, TCP, nested calls and acknowledgements are all frames on a link, so one
 * wrapper (`GatedLink`) covers every kind of output and every transport. A frame is encoded before the check, so user code cannot
 * change it afterwards. Turned down: wrapping handlers, which costs each call a promise and misses getters that run during encoding.
 *
 * **The invariant.** A frame leaves only after a sync has succeeded that began after the last write before the frame, and only
 * within the lease. Later writes do not delay it. A failed sync ends the calls of all held frames, and the next output starts another.
 *
 * **Events** go to the agent, whose links have no gate. `EventJournal` holds them, and keeps them for the next owner.
 */
export { installGate, installThreadGate } from "./install_gate.ts";
