/**
 * Events that find their handlers: a publisher names an event, and one instance of each handling method runs it, at least once.
 *
 * **No broker.** The publisher's node stores an event (`EventStore`: SQLite in a thread, one flush for all that came meanwhile)
 * and stays responsible for it until every handler is done or has given up. Turned down: a replicated log, which needs a majority
 * and so stops two boards when one dies (docs/decisions/0101).
 *
 * **Handlers are known before they run.** Each node declares the handlers in the manifests of its releases, and in its processes
 * of `cell run`. `NewsKeeper` exchanges declarations between agents and keeps them on disk (docs/decisions/0102). So a service that
 * sleeps, or whose node is down, misses nothing.
 *
 * **The way of an event.** `EventsService` makes a job for each handler. `core/` picks the instance, and sends the job
 * over a channel to that instance's agent (`PeerChannels`). That agent calls the method like any caller
 * (`InstanceLine`), so deadlines, draining, metrics and scaling hold for events, too. The outcome goes back the same
 * way. A broken connection is an outcome at once.
 *
 * **An event runs while it is being written.** The publisher's answer waits for the disk; the handler does not. A publisher that
 * gets an error must therefore assume, as with any call, that the event may have been handled.
 *
 * **Nothing is loaded** in an agent that has no handler, no stored event and no question about either.
 */
export { EventHub } from "./event_hub.ts";
export { EventsService } from "./events_service.ts";
export type { LocalParty } from "./local_handlers.ts";
export type { EventCluster } from "./news_keeper.ts";
