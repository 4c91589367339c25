/**
 * The agent's part in workflows, whose runs live in the service's worker (`lib/workflow`).
 *
 * `runs_service.ts` passes an operator's requests to that worker, on whichever node it is. `run_watch.ts` reports failed
 * runs, and wakes a service that has scaled to zero when a run is due.
 *
 * **No wake-up is stored.** The journal has every due time, and the agent only has to know when it may leave the journal
 * closed. It sleeps on one condition: the last worker has drained, and has then reported its next due time. In every
 * other case a worker starts. The supervisor starts one after a restart of the agent, a failover, a move and a restore,
 * and `RunWatch` after a worker has ended without its report. Turned down: a due time in the heartbeats, which misses
 * the calls after the last one; and a timer in the fleet's records, which would be a second copy of the journal.
 */
export { RunWatch } from "./run_watch.ts";
export { RunsService } from "./runs_service.ts";
