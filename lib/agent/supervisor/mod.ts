/**
 * The driver of the core: it keeps the workers of this node running.
 *
 * **The core decides, the supervisor acts.** `Supervisor` tells the core (`lib/agent/core`) what happens. The core is a state
 * machine without I/O, and answers what to do: start, drain, kill, ping, promote. `Supervisor` has one timer and one
 * queue, and `lib/agent/process` deals with the operating system. The other files track who waits for a service
 * (`activation_waiters.ts`, `progress_followers.ts`) and find out why a worker failed (`port_conflict.ts`,
 * `lost_port_detector.ts`, `oom_guard.ts`).
 *
 * **Idle workers wake nobody.** They leave their heartbeats in shared memory, which one timer reads (`heartbeat_pages.ts`).
 */
export { endingError, isStopped, stoppedError } from "./activation_waiters.ts";
export { endsForPort } from "./port_conflict.ts";
export type { ServiceProgress } from "./progress_followers.ts";
export { Supervisor } from "./supervisor.ts";
export { findWorkers, workerOf } from "./worker_adoption.ts";
