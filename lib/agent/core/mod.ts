/**
 * Decides which processes run. Requests and events go in, with the time; what is to be done comes out. The core has no
 * I/O, no clock and no randomness of its own. So the tests run thousands of machines that fail in every way within
 * seconds (fuzz.test.ts, testing/simulation.ts), and repeat a failing one by its seed.
 *
 * **One instance** is a slot with a number (slot.ts). Numbers are the smallest that are free, and outlive processes:
 * hello@2 that crashed comes back as hello@2, with its log.
 *
 *     waiting ──spawn──▶ spawning ──pid──▶ starting ──registers──▶ up ⇄ degraded        (starting ⇄ held)
 *      │  ▲                │                  │ timeout            │ hangs
 *      │  │                │ fails            ▼                    ▼
 *      │  └──back-off──────┴──────exit──── killing ◀───────────────┘
 *      │        │                             ▲
 *      │◀─≤30 s─┴─ 5 quick ──▶ crash-looping  │ timeout
 *      ▼                                      │
 *    (gone) ◀─────────────exit────────── draining ◀── starting, up: no longer wanted
 *
 * **One service** compares its slots with what is wanted, and adds slots or gives them up. Nothing else does
 * (`Service.reconcile`). Wanted are `target` instances of each active release, and as many of a candidate. The target
 * is `replicas` or the autoscaler's number (`advise`), less the instances that had nothing to do, and never 0 while a
 * caller waits.
 *
 * **Failures are told apart.** A process that ends, one that never registers, one that hangs, and one that could not be
 * made at all: each has its own message, kept until the slot is up again.
 * - Back-off doubles up to 30 seconds, with jitter. An active release is tried again for ever: it may only lack something
 *   that comes later, such as a database after a boot. So the core need not remember which release has run well.
 * - Five failures in a row, each within a minute of its start, are a crash loop. The tries go on, but callers and a
 *   deploy get the reason and wait no longer. A candidate is given up at its first failure.
 * - A new release or `restart` begins anew. A call does not, or callers would keep the loop spinning.
 * - A process that could not be made is the machine's trouble, and that passes. The core tries again for ever, at most
 *   every 30 seconds.
 * - A silent worker is pinged before it is killed: one whose connection broke answers.
 *
 * **The successor comes first.** The candidate of a swap comes up in slots of its own. When all of them are up, and the
 * time of comparison is over, the core asks the driver to record it. The record decides, so a power cut leaves the one
 * release or the other. A rolling restart lets an old process go when one more than is wanted is up. So both need headroom
 * for a while: twice the processes for a swap, a quarter more for a restart. The first fresh process that fails to
 * start undoes a restart. A candidate replaces every active release but those that its spec puts `beside` it.
 *
 * **Except where only one process can have what the service needs**, such as a port (`swap: "after"`, stop_first_swap.ts).
 * The new process gets ready beside the old one, and is held before it runs the service's code. Then the old one ends,
 * and the new one proceeds. If it fails, the old release is started again. When a new process fails on something that
 * the old one has, the service is replaced like this from then on. The driver says why a process exited.
 *
 * **A stopped service stays stopped.** A release that is deployed after a stop is tried alone, and ends the stop when
 * it is up.
 *
 * **Lost time counts against nobody.** An input that comes much later than the time that the core asked for means that
 * the agent did not run, and so heard nothing. Every deadline moves by that time.
 *
 * **Invariants**, checked after every step of the simulation:
 * - a slot has one process at most; only `startingMax` processes start at once, beside one for each service that a
 *   caller waits for;
 * - nothing is started for a removed service, for a release that was stopped or given up, or after `drainAll`;
 * - no release begins beside another one where they cannot run beside each other;
 * - only surplus instances are drained, and an instance that serves and says so is never killed;
 * - where nothing fails, no swap, restart or scaling makes fewer instances answer than are wanted;
 * - a caller that waits hears of an instance, or of the reason why there is none, within a bound;
 * - every tick has something to do, and after the last disturbance everything is as it was asked for, within a bound.
 *
 * `docs/internals/decisions/0027-one-core-decides-which-processes-run.md` has the alternatives. error_rate.ts says why no fixed
 * threshold judges the errors of a new release.
 *
 * **The driver** answers every `spawn`, and every `kill` by an exit. It performs effects in their order. It records
 * `promote` and `abort` durably before it gives the new spec, and when it could not, it tries that again itself.
 */
export type { Effect, ExitStatus, InstanceId, ResourceConflict } from "./effect.ts";
export { DEFAULT_TIMEOUTS, EXIT_MS_MAX, type ReleaseTimeouts } from "./core_options.ts";
export type { FoundInstance } from "./slot_table.ts";
export type { ScalingAdvice, ServiceSpec, SwapMode } from "./service_spec.ts";
export { SupervisorCore } from "./supervisor_core.ts";
export type { InstanceView, ScalingView, ServiceView } from "./status_view_types.ts";
