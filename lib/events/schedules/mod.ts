/**
 * Runs schedules in the agent. `Scheduler` follows the scheduled methods of the handler registry, with a `ScheduleDriver` for
 * each, which connects `schedule_core/` to the clock and to the events of this node.
 *
 * `SharedRecords` keeps the records in the Raft store, or without one on the nodes that answer. Every node also has copies in its
 * `ScheduleFile`, so that it sleeps until the next occurrence, and tells its health without a request.
 */
export { Scheduler } from "./scheduler.ts";
