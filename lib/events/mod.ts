/**
 * Events that find their handlers: a publisher names an event, and one instance of each handling method runs it, at least once.
 *
 *     core/           decides where and when each event runs, without I/O
 *     schedule_core/  decides when a schedule runs, without I/O
 *     storage/        this node's events and dead letters, in SQLite
 *     instances/      calls the handlers on this node's instances
 *     peers/          channels between agents, and the exchange of handler declarations
 *     schedules/      shares the records of schedules, and publishes their runs
 *     service/        connects these parts, and answers the agent's methods for events
 *
 * **No broker.** The publisher's node stores an event and stays responsible for it until every handler is done or has given up.
 * Turned down: a replicated log, which needs a majority and so stops two boards when one dies (docs/internals/decisions/0101).
 *
 * **The way of an event.** `EventsService` makes a job for each handler. `core/` picks the instance, and sends the job over a
 * channel to that instance's agent (`PeerChannels`). That agent calls the method (`InstanceConnection`). The outcome
 * goes back the same way.
 *
 * **An event runs while it is being written.** The publisher's answer waits for the disk; the handler does not. A publisher that
 * gets an error must therefore assume, as with any call, that the event may have been handled.
 *
 * **Nothing is loaded** in an agent that has no handler, no stored event and no question about either.
 */
export { DeadLetterProblems, EventHub, EventsService, StoredEventsService } from "./service/mod.ts";
export type { LocalParty } from "./instances/mod.ts";
export type { EventCluster } from "./peers/mod.ts";
