/**
 * Runs events in the agent. `EventHub` connects the core to the clock, the disk, the instances and the other nodes, and tells it
 * the free cores and memory (`CpuMemoryMeter`). `EventsService` answers the agent's methods for events.
 * `StoredEventQueries` counts, lists, retries and drops the events that this node stores. `DelayedEvents` keeps events until
 * they are due.
 */
export { EventHub } from "./event_hub.ts";
export { EventsService } from "./events_service.ts";
