/**
 * Decides where and when each event runs. The core has no I/O, clock or randomness of its own: `EventHost` provides
 * them, both in the agent and in the simulation (`testing/`).
 *
 * **The publisher's side.** `JobTracker` creates one job for each handler of an event, and retries it until it is done
 * or a dead letter. A `Backlog` keeps the jobs of one key in order. `Dispatcher` sends a ready job with a key to the
 * owner of its shard (`ShardMap`), and a job without a key to the better of two random instances (`consumer_score.ts`).
 *
 * **The handler's side.** `InboundDeliveryQueue` queues the events of all publishing nodes, and starts each when its
 * instance has headroom and `ShardLocks` has locked its shard. `SlowConsumerRebalancer` moves shards away from slow
 * instances.
 *
 * **A channel connects the two sides** (`peer_channel_messages.ts`, `OutboundPeerChannels`). A node also has a channel
 * to itself, so local and remote deliveries use the same code. `HandlerRegistry` records which nodes have which
 * handlers.
 *
 * **Invariants**, checked in `delivery_simulation.test.ts`:
 * - Every acknowledged event is handled or becomes a dead letter, for each handler that its node knew.
 * - An event starts only after the earlier events with the same key and node are done or dead. An instance never sees
 *   them out of order.
 * - After a change of `shardBy` or `ranges`, an event starts only after all events that its node keyed by the old rule
 *   (`shards.test.ts`).
 * - An instance never runs two events of one key, more than `WINDOW` events, or more than a handler's `maxConcurrency`
 *   at once.
 * - While all nodes know and reach each other, the whole cluster runs one event of a key at a time.
 */
export type { Job } from "./backlog.ts";
export { type BacklogCounts, EventCore, jobsFor } from "./event_core.ts";
export type { EventHost, EventJournal, StoreChange, StoredJob, WaitingEvent } from "./driver_interfaces.ts";
export * from "./event_limits.ts";
export * from "./handler_registry.ts";
export type { NewEvent } from "./job_tracker.ts";
export * from "./peer_channel_messages.ts";
export { shardOf } from "./shard_map.ts";
