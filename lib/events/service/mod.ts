/**
 * Runs events in the agent. `EventHub` connects the core to the clock, the disk, the instances and the other nodes, and tells it
 * the free cores and memory (`CpuMemoryMeter`). `EventsService` answers the agent's methods for events.
 * `StoredEventQueries` counts, lists, retries and drops the events that this node stores. `DelayedEvents` keeps events until
 * they are due.
 *
 * `StoredEventsService` pages through those of all nodes. `EventHandOver` moves them off a node that is drained or leaves, and
 * `BacklogReporter` tells other nodes their numbers. `DeadLetterProblems` warns in `cell health`.
 */
export { DeadLetterProblems } from "./dead_letter_problems.ts";
export { EventHub } from "./event_hub.ts";
export { EventsService } from "./events_service.ts";
export { StoredEventsService } from "./stored_events_service.ts";
