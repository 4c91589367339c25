/**
 * Runs events in the agent. `EventHub` connects the core to the clock, the disk, the instances and the other nodes, and
 * supplies the free cores and memory (`CpuMemoryMeter`). `EventsService` implements the agent's methods for events.
 * `StoredEventQueries` counts, lists, retries and drops the events that this node stores. `DelayedEvents` keeps events
 * until they are due.
 *
 * `StoredEventsService` pages through the stored events of all nodes. `EventHandOver` moves events off a node that is
 * drained or leaves, and `BacklogReporter` reports their counts to other nodes. `DeadLetterFindings` supplies the
 * warnings of `cell health`. `restored_events.ts` adopts the events of lost nodes after a restore.
 */
export { DeadLetterFindings } from "./dead_letter_findings.ts";
export { EventHub } from "./event_hub.ts";
export { EventsService } from "./events_service.ts";
export { settleRestoredEvents } from "./restored_events.ts";
export { StoredEventsService } from "./stored_events_service.ts";
export { absentNodeFindings } from "./absent_node_findings.ts";
export { type BundledEvents, takePage } from "./bundled_events.ts";
export type { Audience } from "./event_audience.ts";
