/**
 * The supervisor's state machine, which decides which processes run. It takes requests, events and the time, and
 * returns effects. It has no I/O, clock or randomness of its own. So the tests simulate thousands of failing machines
 * within seconds (fuzz.test.ts, testing/simulation.ts), and replay a failure by its seed.
 *
 * **An instance** is a numbered slot (slot.ts). A slot gets the smallest free number, and outlives its processes:
 * hello@2 restarts after a crash as hello@2, with the same log.
 *
 *     waiting ──spawn──▶ spawning ──pid──▶ starting ──registers──▶ up ⇄ degraded        (starting ⇄ held)
 *      │  ▲                │                  │ timeout            │ hangs
 *      │  │                │ fails            ▼                    ▼
 *      │  └──back-off──────┴──────exit──── killing ◀───────────────┘
 *      │        │                             ▲
 *      │◀─≤30 s─┴─ 5 quick ──▶ crash-looping  │ timeout
 *      ▼                                      │
 *     (gone) ◀────────────exit────────── draining ◀── starting, up: no longer wanted
 *
 * **A service** compares its slots with its desired state. Only `ServiceReconciler` adds or removes slots. The desired
 * state is `target` instances of each active release, and as many of a candidate. The target is `replicas` or the
 * autoscaler's count (`advise`), minus the instances that were stopped as idle. It is never 0 while a caller waits.
 *
 * **Each kind of failure has its own message**, which is kept until the slot is up again: a process exits, never
 * registers, hangs, or cannot be spawned.
 * - The back-off doubles up to 30 seconds, with jitter. An active release is retried forever, because it may only be
 *   waiting for a dependency, such as a database after a boot. So the core need not remember which release has run
 *   well.
 * - Five failures in a row, each within a minute of its start, are a crash loop. The retries continue, but callers and
 *   a deploy get the reason and stop waiting. A candidate is aborted at its first failure.
 * - A new release or `restart` resets the back-off. A call does not, or callers would keep the loop spinning.
 * - A failed spawn is a temporary problem of the machine. The core retries forever, with a back-off of up to 30
 *   seconds.
 * - A silent worker is pinged before it is killed, because a worker that only lost its connection still answers.
 *
 * **New instances start before old ones stop.** The candidate of a swap starts in its own slots. When all of them are
 * up and the comparison period is over, the core asks the driver to store the promotion. That write is the commit
 * point, so a power cut leaves either the old or the new release. A rolling restart stops an old process when one more
 * than the target is up. So both need headroom for a while: twice the processes for a swap, a quarter more for a
 * restart. A restart is undone as soon as a new process fails to start. A candidate replaces every active release
 * except those in its `beside` list.
 *
 * **Old instances stop first if the service needs an exclusive resource**, such as a port (`swap: "after"`,
 * stop_first_swap.ts). The new process initializes beside the old one, and is held before it runs the service's code.
 * Then the old one exits, and the new one proceeds. If it fails, the old release is started again. A service switches
 * to this mode when the driver reports that a new process failed on a resource of the old one. A gateway frees its
 * ports long before it exits, and reports that (`onHandedOver`), so that its successor need not wait.
 *
 * **Starts take turns** (start_admission.ts). The driver reports the starting processes that only wait, and they give
 * their place to the next. A start timeout begins with the process, not with the wait for a place.
 *
 * **A stopped service stays stopped.** A release that is deployed after a stop is tried alone, and ends the stop when
 * it is up.
 *
 * **A pause of the agent causes no timeouts.** If an input arrives much later than the wake-up that the core requested,
 * the agent was not running and could receive nothing. Every deadline moves by that time.
 *
 * **Invariants**, checked after every step of the simulation:
 * - a slot has at most one process; only `startingMax` processes start at once, plus one for each service that a caller
 *   waits for, each role, and each start that only waits;
 * - nothing is started for a removed service, for a stopped or aborted release, or after `drainAll`;
 * - no release starts beside another one if they cannot run together;
 * - only surplus instances are drained, and an instance that serves and reports it is never killed;
 * - without failures, no swap, restart or scaling leaves fewer instances answering than desired;
 * - a waiting caller gets an instance or an error within a bounded time;
 * - every tick has work to do, and the desired state is reached within a bounded time after the last disturbance.
 *
 * Turned down: a controller or an async object per instance, which cannot be tested for all orders of events; and
 * systemd's limit of starts per interval, which back-off keeps from ever being reached. error_rate.ts explains why the
 * errors of a new release are not judged by a fixed threshold.
 *
 * **The driver** answers every `spawn`, and reports an exit for every `kill`. It performs effects in order. It stores
 * `promote` and `abort` durably before it passes the new spec, and retries a failed write itself.
 */
export type { Effect, Ending, ExitStatus, Failure, InstanceId, ResourceConflict } from "./effect.ts";
export { DEFAULT_TIMEOUTS, type ReleaseTimeouts } from "./core_options.ts";
export { START_EXTENSIONS_MAX, SYNC_GRACE_MS } from "./slot.ts";
export type { FoundInstance } from "./slot_table.ts";
export type { ScalingAdvice, ServiceSpec } from "./service_spec.ts";
export { SupervisorCore } from "./supervisor_core.ts";
export type { InstanceView, ScalingView, ServiceView } from "./status_view_types.ts";
export { QUICK_FAILURE_MS } from "./crash_loop.ts";
export type { CallCounts } from "./error_rate.ts";
