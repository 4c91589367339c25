/**
 * Decides where and when each event runs. The core has no I/O, no clock and no randomness of its own: `EventHost` gives them,
 * in the agent and in the simulation (`testing/`).
 *
 * **The publisher's side.** `JobTracker` makes one job of an event for each handler, and takes it through retries to
 * done or dead. A `Backlog` keeps the jobs of one key in order. `Dispatcher` sends ready jobs: with a key to the owner
 * of its shard (`ShardMap`), without one to the better of two instances (`consumer_score.ts`).
 *
 * **The handler's side.** `InboundDeliveryQueue` queues the events of all publishing nodes, and starts each when its instance
 * has headroom and `ShardLocks` has its shard. `SlowConsumerRebalancer` moves shards away from slow instances.
 *
 * **Between the two** runs a channel (`peer_channel_messages.ts`, `OutboundPeerChannels`). A node has one to itself, too, so near
 * and far are one path. `HandlerRegistry` says which nodes have which handlers.
 *
 * **Invariants**, checked in `delivery_simulation.test.ts`:
 * - Every acknowledged event is handled or dead, for each handler that its node knew.
 * - An event starts only after the earlier ones of its key and node are done or dead. An instance never sees them go backwards.
 * - After a change of `shardBy` or `ranges`, an event starts only after all events that its node has keyed the earlier way
 *   (`shards.test.ts`).
 * - An instance never runs two events of one key, more than `WINDOW` events, or more than `maxConcurrency` of a handler.
 * - While all nodes know and reach each other, the whole cluster runs one event of a key at a time.
 */
export type { Job } from "./backlog.ts";
export type { Demand } from "./demand.ts";
export { type BacklogCounts, EventCore, jobsFor } from "./event_core.ts";
export type { EventHost, EventJournal, StoreChange, StoredJob, WaitingEvent } from "./driver_interfaces.ts";
export * from "./event_limits.ts";
export {
  type Declaration,
  handlerId,
  handlerParts,
  HandlerRegistry,
  type KnownHandler,
  type Party,
  type SyncMessage,
} from "./handler_registry.ts";
export type { NewEvent } from "./job_tracker.ts";
export * from "./peer_channel_messages.ts";
