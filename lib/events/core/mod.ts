/**
 * Decides where and when each event runs. The core has no I/O, no clock and no chance of its own: `EventHost` gives them, in the
 * agent and in the simulation (`testing/`).
 *
 * **The publisher's side.** `JobLedger` makes one job of an event for each handler, and takes it through retries to done or dead.
 * A `Backlog` keeps the jobs of one key in order. `Dispatcher` sends ready jobs: with a key to the holder of its shard
 * (`ShardMap`), without one to the better of two instances (`seat_score.ts`).
 *
 * **The handler's side.** `Inlet` queues the events of all publishing nodes, and starts each when its instance has room and
 * `ShardLocks` has its shard. `SlowWatch` moves shards away from slow instances.
 *
 * **Between the two** runs a line (`line_messages.ts`, `LineTable`). A node has one to itself, too, so near and far are one path.
 * `HandlerBook` says which nodes have which handlers.
 *
 * **Invariants**, checked in `delivery_simulation.test.ts`:
 * - Every acknowledged event is handled or dead, for each handler that its node knew.
 * - An event starts only after the earlier ones of its key and node are done or dead. An instance never sees them go backwards.
 * - After a change of `shardBy` or `ranges`, an event starts only after all that its node has keyed the earlier way (`shards.test.ts`).
 * - An instance never runs two events of one key, more than `WINDOW` events, or more than `maxConcurrency` of a handler.
 * - While all nodes know and reach each other, the whole cluster runs one event of a key at a time.
 */
export { type BacklogCounts, EventCore, jobsFor } from "./event_core.ts";
export type { EventHost, EventJournal, StoreChange, StoredJob, WaitingEvent } from "./event_host.ts";
export * from "./event_limits.ts";
export {
  type Declaration,
  HandlerBook,
  handlerId,
  type HandlerNews,
  handlerParts,
  type Party,
} from "./handler_book.ts";
export type { NewEvent } from "./job_ledger.ts";
export * from "./line_messages.ts";
