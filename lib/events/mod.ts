/**
 * Durable events: a service publishes an event by name, and each handler runs it on one instance, at least once.
 *
 *     core/           decides where and when each event runs, without I/O
 *     schedule_core/  decides when a schedule runs, without I/O
 *     storage/        this node's events and dead letters, in SQLite
 *     instances/      calls the handlers on this node's instances
 *     peers/          channels between agents, and the exchange of handler declarations
 *     schedules/      shares the records of schedules, and publishes their runs
 *     service/        connects these parts, and implements the agent's methods for events
 *
 * **No broker.** The publisher's node stores an event and stays responsible for it until every handler is done or has
 * given up. Turned down: a replicated log, which needs a majority, so a cluster of two nodes would stop when one dies
 * (docs/internals/decisions/0101).
 *
 * **The path of an event.** `EventsService` creates a job for each handler. `core/` picks the instance, and sends the
 * job over a channel to that instance's agent (`PeerChannels`). That agent calls the method (`InstanceConnection`). The
 * outcome returns along the same path.
 *
 * **An event runs while it is being written.** The reply to the publisher waits for the disk write; the handler does
 * not. A publisher that gets an error must therefore assume, as with any call, that the event may have been handled.
 * A publisher with copies has stored the event itself, so it goes on after `queuedHandlers` (`lib/data/gate`).
 *
 * **The cluster's backup has each node's events** (`lib/backup/cluster`). A restore leaves those of the other nodes in
 * `events/restored/`, and the restored node adopts them when their node is removed (`service/restored_events.ts`).
 *
 * **An agent loads this module lazily**: only once it has a handler, a stored event, or a request about either.
 */
export {
  absentNodeFindings,
  type Audience,
  type BundledEvents,
  DeadLetterFindings,
  EventHub,
  EventsService,
  settleRestoredEvents,
  StoredEventsService,
  takePage,
} from "./service/mod.ts";
export { DEAD_BY_TIME, DELAYED_TABLES, type OutgoingHead, snapshotEvents } from "./storage/mod.ts";
export type { Placement } from "./core/mod.ts";
export type { LocalParty } from "./instances/mod.ts";
export { ACKNOWLEDGEMENTS, codecOf, type EventCluster, NUMBERED_EVENTS, SYNC_MESSAGE } from "./peers/mod.ts";
