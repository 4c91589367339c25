import { MINUTE, SECOND, stopBudget } from "../../base/mod.ts";
import { restartWaitMs } from "./backoff.ts";
import { failuresAfter, isCrashLoop } from "./crash_loop.ts";
import type { Ending, FailedInstance, Failure, InstanceId } from "./effect.ts";
import type { CallCounts } from "./error_rate.ts";
import { type CoreOptions, DEFAULT_TIMEOUTS, EVENT_LOOP_LAG_MS_MAX, SINGLE_LAG_MS_MAX } from "./core_options.ts";
import { Liveness } from "./liveness.ts";
import type { SlotPhase } from "./slot_phase.ts";
import type { StepContext } from "./step_context.ts";
import type { LoadReport } from "./status_view_types.ts";

/**
 * How often SIGKILL is repeated for a process that has not exited, because the kernel waits for a disk or the network.
 */
export const KILL_RETRY_MS = 5 * SECOND;

/**
 * The number of failed spawns (about a second) after which waiting clients get an error, so that scripts do not hang.
 * The retries continue.
 */
export const SPAWN_FAILURES_TOLD = 4;
/**
 * The grace period after a start timeout. An agent that was just suspended sees the expired deadline before it reads
 * the pending registration.
 */
export const FINAL_CHECK_MS = 1 * SECOND;
/** The most that a stalled machine adds to a start, as a multiple of the start timeout. */
export const START_EXTENSIONS_MAX = 4;
/** The time that a draining worker gets after a sync of its data, to send the answers that it has held back. */
export const SYNC_GRACE_MS: number = 1 * SECOND;
/** The most that syncs add to a drain. A sync that makes no progress fails within this time. */
export const SYNC_EXTENSION_MS_MAX: number = 10 * SECOND;

/**
 * The retry interval after a resource conflict, in case the owner has released the resource. The owner's exit causes a
 * retry at once.
 */
const CONFLICT_RETRY_MS = 5 * MINUTE;

/** The number of calls that `Slot.recent` covers at least, if the process has had that many. */
const RECENT_CALLS_MIN = 10;

const NONE: CallCounts = { calls: 0, errors: 0 };

/**
 * A numbered place for one process of a service. A slot changes only its own state; `ServiceReconciler` coordinates the
 * slots.
 */
export class Slot {
  phase: SlotPhase = "waiting";
  /** When this phase began. */
  since: number;
  /** The earliest time of the next start, while the slot is waiting or crash-looping. */
  startAt: number;
  pid: number | undefined;
  species = "";
  upSince: number | undefined;
  restarts = 0;
  /** The reason for the current state, such as the last failure. */
  reason: string | undefined;
  /** How the last process ended. */
  ending: Ending | undefined;
  load: LoadReport | undefined;
  /** The instance's recent mean latency; 0 unless the autoscaler measures it. */
  latencyMs = 0;
  /** Whether the slot is removed when its process exits. */
  isLeaving = false;
  /** When the drain timeout of this slot's process was last extended. */
  prolongedAt = -Infinity;
  /** When this slot's process was last known to wait for a sync of its data. */
  syncingAt = -Infinity;
  /** Whether `cell exec` ran in or beside this slot's process at the last tick or heartbeat. */
  hasCommand = false;
  /** Whether the draining process has freed its exclusive resources. */
  hasHandedOver = false;
  /** Whether a rolling restart will replace this slot. */
  isStale = false;
  /** Whether the process was adopted instead of spawned by this agent. */
  isAdopted = false;
  /** Whether the process must still wait before it runs the service's code. */
  isHeld = false;
  /** Whether the process was held until its predecessors had exited. */
  wasHeld = false;
  /** Whether the process failed because another instance owns a resource that it needs. */
  hasConflict = false;
  /**
   * Whether the process owns an exclusive resource, such as a port, that another instance failed to get.
   */
  ownsResource = false;
  /** Whether the process has been up for `settleMs`, so that its predecessors may be stopped. */
  hasSettled = false;
  /** The time since which the instance has had no calls. */
  idleSince: number;
  /** Whether the process has reported its call counts since the last poll. */
  hasReported = false;
  /** The number of consecutive quick failures. */
  failures = 0;
  #spawnFailures = 0;
  #finalCheckAt: number | undefined;
  #startExtensionMs = 0;
  #startedAt: number;
  /** When the first of the processes counted in `failures` was started. */
  #failingSince = 0;
  #hasStarted = false;
  #liveness: Liveness;
  #observedFrom: CallCounts = NONE;
  /** The counts from which `recent` starts, and those from which it will start next. */
  #recentFrom: readonly [CallCounts, CallCounts] = [NONE, NONE];
  /** The count of unanswered requests at the first and the last ping since `observe`. */
  #unanswered: { readonly first: number; readonly last: number } | undefined;

  constructor(readonly id: InstanceId, readonly release: number, now: number, readonly timeouts = DEFAULT_TIMEOUTS) {
    this.since = now;
    this.startAt = now;
    this.idleSince = now;
    this.#startedAt = now;
    this.#liveness = new Liveness(now);
  }

  /** Whether there is a process, or will be at any moment. */
  get hasProcess(): boolean {
    return this.phase !== "waiting" && this.phase !== "crash-looping";
  }

  /** Whether the instance answers calls and is not leaving. */
  get isUp(): boolean {
    return this.phase === "up" && !this.isLeaving;
  }

  /** Whether there is a process in which the service's code runs and may hold exclusive resources. */
  get isRunning(): boolean {
    return this.hasProcess && !this.isHeld && !this.hasHandedOver;
  }

  /**
   * Whether the slot counts toward `startingMax`. An adopted process does not. Nor does one while it is held,
   * because all held processes of a release wait until the last is ready.
   */
  get isStarting(): boolean {
    return (this.phase === "spawning" || this.phase === "starting") && !this.isAdopted;
  }

  /** Whether the slot is starting and has had no failure. */
  get isPromising(): boolean {
    const isOnItsWay = this.phase !== "up" && this.phase !== "killing" && this.phase !== "crash-looping";
    return isOnItsWay && !this.isLeaving && this.failures === 0 && this.#spawnFailures === 0;
  }

  spawn(isHeld: boolean, now: number): void {
    this.isHeld = isHeld;
    this.wasHeld = false;
    this.#startExtensionMs = 0;
    // The time in the queue of starts is not part of the start timeout.
    this.#failingSince += Math.max(0, now - this.startAt);
    this.ownsResource = false;
    if (this.#hasStarted) this.restarts++;
    this.#hasStarted = true;
    this.#startedAt = now;
    this.isAdopted = false;
    this.#enter("spawning", now);
  }

  /** Adopts a process that this agent did not start. It may be up or still starting. */
  adopt(pid: number, species: string, now: number): void {
    this.#hasStarted = true;
    this.#startedAt = now;
    this.isAdopted = true;
    this.species = species;
    this.begin(pid, now);
  }

  /** Records the pid of the process, and enters "starting". */
  begin(pid: number, now: number): void {
    this.pid = pid;
    this.#spawnFailures = 0;
    this.#enter("starting", now);
  }

  /** Enters "held": the process is ready, and waits for permission to run the service's code. */
  hold(now: number): void {
    this.isHeld = true;
    this.#enter("held", now);
  }

  /** Lets a held process run the service's code, and returns to "starting". */
  proceed(now: number): void {
    this.isHeld = false;
    this.wasHeld = true;
    this.#enter("starting", now);
  }

  /** Enters "up": the process answers calls. */
  serve(species: string | undefined, now: number): void {
    if (species !== undefined) this.species = species;
    this.isHeld = false;
    this.upSince = now;
    this.idleSince = now;
    this.reason = undefined;
    this.#liveness = new Liveness(now);
    this.#enter("up", now);
  }

  /**
   * Handles an expired start timeout. The first call grants `FINAL_CHECK_MS` and returns false; the next returns true.
   */
  hasMissedStart(now: number): boolean {
    if (this.#finalCheckAt !== undefined) return true;
    this.#finalCheckAt = now + FINAL_CHECK_MS;
    return false;
  }

  /** When the start times out, while the slot is starting. */
  get startDeadlineAt(): number {
    return this.since + this.timeouts.startTimeoutMs + this.#startExtensionMs;
  }

  /** Extends the start timeout by a time in which the process could not run. */
  extendStart(lostMs: number): void {
    if (this.phase !== "starting") return;
    const extensionMsMax = START_EXTENSIONS_MAX * this.timeouts.startTimeoutMs;
    this.#startExtensionMs = Math.min(this.#startExtensionMs + lostMs, extensionMsMax);
    if (this.startDeadlineAt > (this.#finalCheckAt ?? Infinity)) this.#finalCheckAt = undefined;
  }

  drain(now: number): void {
    this.isLeaving = true;
    this.#enter("draining", now);
  }

  kill(reason: string, now: number): void {
    this.reason = reason;
    this.ending = undefined;
    this.#enter("killing", now);
  }

  /** Records an unexpected exit of the slot's process, and schedules the restart. */
  fail(reason: string, { now, random }: StepContext): void {
    this.reason = reason;
    // Do not count the extra start time that the release allows as part of the process's lifetime. A start that times
    // out then counts toward a crash loop, however long its timeout is.
    const extraStartMs = Math.max(0, this.timeouts.startTimeoutMs - DEFAULT_TIMEOUTS.startTimeoutMs) +
      this.#startExtensionMs;
    const startMs = (this.upSince ?? now) - this.#startedAt;
    this.failures = failuresAfter(this.failures, now - this.#startedAt - Math.min(startMs, extraStartMs));
    if (this.failures <= 1) this.#failingSince = this.#startedAt;
    const waitMs = restartWaitMs(Math.max(1, this.failures), random());
    // Check whether another attempt fits into the start timeout, assuming that it takes as long as this one.
    const isOutOfTime = this.timeouts.boundsAllAttempts === true && this.upSince === undefined &&
      now + waitMs + startMs >= this.#failingSince + this.timeouts.startTimeoutMs;
    this.#wait(waitMs, now);
    if (isOutOfTime || isCrashLoop(this.failures)) this.#enter("crash-looping", now);
  }

  /**
   * Records a failed spawn or a lost lease, and schedules a retry with back-off. The machine is at fault (no memory,
   * pids, disk or lease), so it never counts as a crash loop.
   */
  failSpawn(reason: string, { now, random }: StepContext): void {
    this.reason = reason;
    this.#spawnFailures++;
    this.#wait(restartWaitMs(this.#spawnFailures, random()), now);
  }

  /**
   * The reason why the instance will not be up soon: a resource conflict, a crash loop or repeated spawn failures.
   * Otherwise undefined.
   */
  get complaint(): string | undefined {
    if (this.hasConflict) return this.reason;
    if (this.phase === "crash-looping") return `is crash-looping: ${this.reason}`;
    return this.phase === "waiting" && this.#spawnFailures >= SPAWN_FAILURES_TOLD ? this.reason : undefined;
  }

  /** The slot as the origin of a failure. */
  get asFailed(): FailedInstance {
    return { number: this.id.number, ending: this.ending };
  }

  /** A failure of this slot, with the instance's name before `reason`. */
  failureFor(reason: string): Failure {
    return { reason: `${this.id.service}@${this.id.number} ${reason}`, instance: this.asFailed };
  }

  /** Records a resource conflict. The slot waits until the owner exits or `CONFLICT_RETRY_MS` has passed. */
  giveUp(reason: string, now: number): void {
    this.reason = reason;
    this.hasConflict = true;
    this.startAt = now + CONFLICT_RETRY_MS;
    this.#enter("crash-looping", now);
  }

  /** Schedules a start now, and keeps the failure count. */
  retry(now: number): void {
    this.#wait(0, now);
  }

  /** Schedules a start now, and resets the failure counts. */
  revive(now: number): void {
    this.failures = 0;
    this.#spawnFailures = 0;
    this.reason = undefined;
    this.#wait(0, now);
  }

  onHeartbeat(load: LoadReport, ageMs: number, { now }: StepContext): void {
    const wasLate = (this.load?.eventLoopLagMs ?? 0) > EVENT_LOOP_LAG_MS_MAX;
    this.#onLoad(load, now);
    this.#liveness.onHeartbeat(now - ageMs);
    if (this.phase !== "up") return;
    const isLate = load.eventLoopLagMs > (wasLate ? EVENT_LOOP_LAG_MS_MAX : SINGLE_LAG_MS_MAX);
    this.reason = isLate ? `its event loop was blocked for ${Math.round(load.eventLoopLagMs)} ms` : undefined;
  }

  onPingAnswered({ unanswered, ...counts }: CallCounts, now: number): void {
    if (unanswered !== undefined) this.#unanswered = { first: this.#unanswered?.first ?? unanswered, last: unanswered };
    const { inFlight, eventLoopLagMs } = this.load ?? { inFlight: 0, eventLoopLagMs: 0 };
    this.#onLoad({ inFlight, eventLoopLagMs, ...counts }, now);
    this.#liveness.onPingAnswered(now);
  }

  onPingFailed(): void {
    this.#liveness.onPingFailed();
  }

  /** Sets `hasSettled` once the process has been up for `settleMs`. */
  settle({ now, options }: StepContext): void {
    this.hasSettled ||= this.phase === "up" && now >= this.since + options.settleMs;
  }

  /** Checks the liveness of an instance that is up. */
  examine({ now, options }: StepContext): "well" | "ping" | "hung" {
    const finding = this.#liveness.examine(now, options, this.hasCommand);
    if (finding === "ping") this.reason = `no heartbeat for ${Math.round(this.#liveness.silentMs(now) / SECOND)} s`;
    return finding;
  }

  /** Returns how long the instance had been idle at its last heartbeat. */
  idleMs(): number {
    return this.isUp && this.load !== undefined ? this.#liveness.heartbeatAt - this.idleSince : 0;
  }

  /** Starts a new observation period, whose call and error counts are used to compare releases. */
  observe(): void {
    this.#observedFrom = this.load ?? NONE;
    this.#unanswered = undefined;
  }

  /**
   * Returns the number of requests since `observe` whose clients gave up waiting; undefined if the worker does not
   * count them.
   */
  unanswered(): number | undefined {
    return this.#unanswered && Math.max(0, this.#unanswered.last - this.#unanswered.first);
  }

  /** Returns the numbers of calls and errors since `observe` was last called. */
  observed(): CallCounts {
    return this.#countsSince(this.#observedFrom);
  }

  /** Returns the counts of the process's latest calls, however long ago they were. */
  recent(): CallCounts {
    return this.#countsSince(this.#recentFrom[0]);
  }

  /** Returns the deadline of the current phase; Infinity if it has none. */
  deadlineAt(options: CoreOptions): number {
    switch (this.phase) {
      case "waiting":
      case "crash-looping":
        return this.startAt;
      case "starting":
        return this.#finalCheckAt ?? this.startDeadlineAt;
      case "up":
        return Math.min(this.hasSettled ? Infinity : this.since + options.settleMs, this.#liveness.nextAt(options));
      case "draining": {
        const dueAt = Math.max(this.since, this.prolongedAt) + stopBudget(this.timeouts.drainTimeoutMs).workerMs;
        return Math.min(Math.max(dueAt, this.syncingAt + SYNC_GRACE_MS), dueAt + SYNC_EXTENSION_MS_MAX);
      }
      case "killing":
        return this.since + KILL_RETRY_MS;
      case "spawning":
      case "held":
        return Infinity;
    }
  }

  /** Shifts the deadlines by `lostMs`, a period in which the agent was not running. */
  postpone(lostMs: number): void {
    if (this.hasProcess) this.since += lostMs;
    this.prolongedAt += lostMs;
    if (this.#finalCheckAt !== undefined) this.#finalCheckAt += lostMs;
    this.#liveness.postpone(lostMs);
  }

  #countsSince(earlier: CallCounts): CallCounts {
    const { calls, errors } = this.load ?? NONE;
    return { calls: calls - earlier.calls, errors: errors - earlier.errors };
  }

  #onLoad(load: LoadReport, now: number): void {
    const hasWorked = load.inFlight > 0 || load.calls !== (this.load?.calls ?? 0);
    if (hasWorked) this.idleSince = now;
    const [, next] = this.#recentFrom;
    if (load.calls >= next.calls + RECENT_CALLS_MIN) this.#recentFrom = [next, load];
    this.load = load;
    this.hasReported = true;
  }

  #wait(delayMs: number, now: number): void {
    this.startAt = now + delayMs;
    this.hasConflict = false;
    this.#enter("waiting", now);
  }

  #enter(phase: SlotPhase, now: number): void {
    this.phase = phase;
    this.since = now;
    this.#finalCheckAt = undefined;
    if (phase !== "up" && phase !== "draining" && phase !== "killing") {
      this.upSince = undefined;
      this.hasSettled = false;
      this.load = undefined;
      this.#observedFrom = NONE;
      this.#recentFrom = [NONE, NONE];
    }
    if (!this.hasProcess) this.pid = undefined;
  }
}
