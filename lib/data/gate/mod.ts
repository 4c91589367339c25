/**
 * The output gate of a worker: no output leaves through Cell until the copies have every write that preceded it.
 *
 * **The gate holds frames.** Answers, stream items, HTTP, TCP, nested calls and acknowledgements are all frames on a
 * link, so one wrapper (`GatedLink`) covers every kind of output and every transport. A frame is encoded before the
 * check, so user code cannot change it afterwards. Turned down: wrapping handlers, which costs each call a promise and
 * misses getters that run during encoding.
 *
 * **The invariant.** A frame leaves only while the node has the lease, and only after a successful sync. That sync must
 * have begun after the last write that preceded the frame. Later writes do not delay the frame. A failed sync fails the
 * calls of all held frames, and the next output starts a new sync.
 *
 * **No frame leaves while the followers lack a file.** A write through a shared mapping causes no event. So a new mapping
 * counts as a write (`MappingWatch`), and its sync names the file. From then on each output starts a sync, and fails
 * until one is complete.
 *
 * **A sole copy does not wait for a late agent** (`WriteConfirmer`). While no other copy counts and no other node may take
 * over, the agent leaves a mark in the permit file. A worker that finds the mark *after* a write may sync that write to
 * the disk by itself. The agent removes the mark before it reads the batch with which another copy begins to count, so
 * that batch has every such write. Copies and backups receive differences, so they need no record of these writes.
 *
 * **An intercepted program's syncs wait like outputs** (`intercept_program.ts`). With `trust_fsync` they wait in
 * place of the outputs (`TrustingGate`), and the invariant covers only the writes that the program has synced. Such a worker runs no code of the service, so every `fsync` is intercepted. Published events still wait for all writes.
 *
 * **Events** go to the agent, whose links have no gate. `EventJournal` holds them back instead, and stores them for the
 * next owner, or for a late agent.
 */
export { type InstalledGate, installGate, installThreadGate } from "./install_gate.ts";
export { interceptTask } from "./intercept_program.ts";
export { PATIENCE_MS } from "./write_confirmer.ts";
