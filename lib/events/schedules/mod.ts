/**
 * Runs schedules in the agent. `Scheduler` creates a `ScheduleDriver` for each scheduled method in the handler
 * registry. The driver connects `schedule_core/` to the clock and to this node's events.
 *
 * `SharedRecords` keeps the records in the Raft store or, in a cluster without a store, on the reachable nodes. Every
 * node also caches them in its `ScheduleFile`, so that it can sleep until the next occurrence and report its health
 * without a request.
 */
export { Scheduler } from "./scheduler.ts";
