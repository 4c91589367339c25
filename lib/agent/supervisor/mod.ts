/**
 * The driver of the core, which keeps the workers of this node running.
 *
 * **The core decides and the supervisor acts.** `Supervisor` passes events to the core (`lib/agent/core`). The core is
 * a state machine without I/O, and returns effects: start, drain, kill, ping, promote. `Supervisor` has one timer and
 * one queue, and `lib/agent/process` deals with the operating system. It hands the effects to `spawn_worker.ts`,
 * `ping_instance.ts`, `rollout_results.ts` and `report_event.ts`, and exits to `worker_exit.ts`. These see it as a
 * `Supervision`. The other files track the clients that wait for a service (`activation_waiters.ts`,
 * `progress_followers.ts`) and find out why a worker failed (`port_conflict.ts`, `lost_port_detector.ts`,
 * `oom_guard.ts`, `machine_stalls.ts`, `used_service_waits.ts`).
 *
 * **An image's successor goes on with its files**, so the old instance ends first (`kept_roots.ts`).
 *
 * **Idle workers do not wake the agent.** They write their heartbeats to shared memory, which one timer reads
 * (`heartbeat_pages.ts`).
 */
export { endingError, isStopped, stoppedError } from "./activation_waiters.ts";
export { endsForPort } from "./port_conflict.ts";
export type { ServiceProgress } from "./progress_followers.ts";
export { Supervisor } from "./supervisor.ts";
export { findWorkers, workerOf } from "./worker_adoption.ts";
export { usedServicesOf } from "./used_service_waits.ts";
