import { MINUTE, SECOND } from "../../base/mod.ts";
import { restartWaitMs } from "./backoff.ts";
import { failuresAfter, isCrashLoop } from "./crash_loop.ts";
import type { InstanceId } from "./effect.ts";
import type { CallCounts } from "./error_rate.ts";
import {
  type CoreOptions,
  DEFAULT_TIMEOUTS,
  EVENT_LOOP_LAG_MS_MAX,
  EXIT_MS_MAX,
  SINGLE_LAG_MS_MAX,
} from "./core_options.ts";
import { Liveness } from "./liveness.ts";
import type { SlotPhase } from "./slot_phase.ts";
import type { StepContext } from "./step_context.ts";
import type { LoadReport } from "./status_view_types.ts";

/** A process that SIGKILL has not ended waits in the kernel for a disk or a network; it is tried again this often. */
export const KILL_RETRY_MS = 5 * SECOND;

/**
 * After so many attempts to make a process, a second or so, whoever waits for it is told that it does not come: it is tried
 * on, but a command that waits for what may take for ever is of no use to a script.
 */
export const SPAWN_FAILURES_TOLD = 4;
/**
 * When the time for a start is over, what the process may have said by then is heard before it is judged: an agent that was
 * suspended until just before finds the time over first and the message after that.
 */
export const FINAL_CHECK_MS = 1 * SECOND;

/** An instance that another one is in the way of starts when that one ends, and this often in case it has let go earlier. */
const CONFLICT_RETRY_MS = 5 * MINUTE;

const NONE: CallCounts = { calls: 0, errors: 0 };

/** One numbered place for one process of a service. It changes itself only; what the others do is its service's business. */
export class Slot {
  phase: SlotPhase = "waiting";
  /** When this phase began. */
  since: number;
  /** While waiting or crash-looping: not before this. */
  startAt: number;
  pid: number | undefined;
  species = "";
  upSince: number | undefined;
  restarts = 0;
  /** Why it is as it is. */
  reason: string | undefined;
  load: LoadReport | undefined;
  /** Its recent mean latency, where the autoscaler measures it. */
  latencyMs = 0;
  /** Its process goes for good. */
  isLeaving = false;
  /** When its drain last got more time. */
  prolongedAt = -Infinity;
  /** A rolling restart shall replace it. */
  isStale = false;
  /** Its process was found, not started. */
  isAdopted = false;
  /** Its process runs none of the service's code yet. */
  isHeld = false;
  /** Its process was held: others have ended for it. */
  wasHeld = false;
  /** It was given up, because another instance has what it needs. */
  hasConflict = false;
  /** Its process has what another instance needed. */
  ownsResource = false;
  /** It has been up for long enough that others may go for it. */
  hasSettled = false;
  /** Nothing has been called since. */
  idleSince: number;
  /** It has said what it has answered since it was asked last. */
  hasReported = false;
  /** Quick ones, in a row. */
  failures = 0;
  #spawnFailures = 0;
  #finalCheckAt: number | undefined;
  #startedAt: number;
  /** When the first of its `failures` was started. */
  #failingSince = 0;
  #hasStarted = false;
  #liveness: Liveness;
  #observedFrom: CallCounts = NONE;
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

  /** Whether it answers calls and shall go on to. */
  get isUp(): boolean {
    return this.phase === "up" && !this.isLeaving;
  }

  /** Whether there is a process in which the service's code runs, as far as is known. */
  get isRunning(): boolean {
    return this.hasProcess && !this.isHeld;
  }

  /**
   * Whether it takes a place at the start gate. What was found does not: it is no new process. What is held or was held
   * does not either: all of a release wait until the last of them is ready.
   */
  get isStarting(): boolean {
    return (this.phase === "spawning" || this.phase === "starting") && !this.isAdopted && !this.wasHeld;
  }

  /** Whether it is on its way up and nothing has gone wrong so far. */
  get isPromising(): boolean {
    const isOnItsWay = this.phase !== "up" && this.phase !== "killing" && this.phase !== "crash-looping";
    return isOnItsWay && !this.isLeaving && this.failures === 0 && this.#spawnFailures === 0;
  }

  spawn(isHeld: boolean, now: number): void {
    this.isHeld = isHeld;
    this.wasHeld = false;
    this.ownsResource = false;
    if (this.#hasStarted) this.restarts++;
    this.#hasStarted = true;
    this.#startedAt = now;
    this.isAdopted = false;
    this.#enter("spawning", now);
  }

  /** A process that somebody else started, which may be up or on its way. */
  adopt(pid: number, species: string, now: number): void {
    this.#hasStarted = true;
    this.#startedAt = now;
    this.isAdopted = true;
    this.species = species;
    this.begin(pid, now);
  }

  /** There is a process. */
  begin(pid: number, now: number): void {
    this.pid = pid;
    this.#spawnFailures = 0;
    this.#enter("starting", now);
  }

  /** It is ready to run the service's code, and waits until it may. */
  hold(now: number): void {
    this.isHeld = true;
    this.#enter("held", now);
  }

  /** It runs the service's code from now on. */
  proceed(now: number): void {
    this.isHeld = false;
    this.wasHeld = true;
    this.#enter("starting", now);
  }

  /** It serves. */
  serve(species: string | undefined, now: number): void {
    if (species !== undefined) this.species = species;
    this.isHeld = false;
    this.upSince = now;
    this.idleSince = now;
    this.reason = undefined;
    this.#liveness = new Liveness(now);
    this.#enter("up", now);
  }

  /** The time for its start is over: false when it is to be checked once more. */
  hasMissedStart(now: number): boolean {
    if (this.#finalCheckAt !== undefined) return true;
    this.#finalCheckAt = now + FINAL_CHECK_MS;
    return false;
  }

  drain(now: number): void {
    this.isLeaving = true;
    this.#enter("draining", now);
  }

  kill(reason: string, now: number): void {
    this.reason = reason;
    this.#enter("killing", now);
  }

  /** Its process is gone against its will: says when the next one may start. */
  fail(reason: string, { now, random }: StepContext): void {
    this.reason = reason;
    // A start that times out is a quick failure, however long the release allows it to take.
    const extraStartMs = Math.max(0, this.timeouts.startTimeoutMs - DEFAULT_TIMEOUTS.startTimeoutMs);
    const startMs = (this.upSince ?? now) - this.#startedAt;
    this.failures = failuresAfter(this.failures, now - this.#startedAt - Math.min(startMs, extraStartMs));
    if (this.failures <= 1) this.#failingSince = this.#startedAt;
    const waitMs = restartWaitMs(Math.max(1, this.failures), random());
    // The next attempt would take as long as this one.
    const isOutOfTime = this.timeouts.boundsAllAttempts === true && this.upSince === undefined &&
      now + waitMs + startMs >= this.#failingSince + this.timeouts.startTimeoutMs;
    this.#wait(waitMs, now);
    if (isOutOfTime || isCrashLoop(this.failures)) this.#enter("crash-looping", now);
  }

  /**
   * There was no process. That is the machine's fault, not the code's (no memory, no pids, no disk), and passes without
   * anybody's doing: it is tried again and again, ever less often.
   */
  failSpawn(reason: string, { now, random }: StepContext): void {
    this.reason = reason;
    this.#spawnFailures++;
    this.#wait(restartWaitMs(this.#spawnFailures, random()), now);
  }

  /** Why it will not be up soon, if so: it keeps failing, or the machine cannot start it. */
  get complaint(): string | undefined {
    if (this.hasConflict) return this.reason;
    if (this.phase === "crash-looping") return `is crash-looping: ${this.reason}`;
    return this.phase === "waiting" && this.#spawnFailures >= SPAWN_FAILURES_TOLD ? this.reason : undefined;
  }

  /** Another instance has what it needs: nothing is tried before that one ends. */
  giveUp(reason: string, now: number): void {
    this.reason = reason;
    this.hasConflict = true;
    this.startAt = now + CONFLICT_RETRY_MS;
    this.#enter("crash-looping", now);
  }

  /** Tries at once. Its failures still count. */
  retry(now: number): void {
    this.#wait(0, now);
  }

  /** Forgets failures and tries at once. */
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

  /** Sees whether it has been up for long enough. */
  settle({ now, options }: StepContext): void {
    this.hasSettled ||= this.phase === "up" && now >= this.since + options.settleMs;
  }

  /** What the time that has passed means for an instance that is up. */
  examine({ now, options }: StepContext): "well" | "ping" | "hung" {
    const finding = this.#liveness.examine(now, options);
    if (finding === "ping") this.reason = `no heartbeat for ${Math.round(this.#liveness.silentMs(now) / SECOND)} s`;
    return finding;
  }

  /** How long it had had nothing to do when it last reported. */
  idleMs(): number {
    return this.isUp && this.load !== undefined ? this.#liveness.heartbeatAt - this.idleSince : 0;
  }

  /** Counts calls anew, for a comparison of releases. */
  observe(): void {
    this.#observedFrom = this.load ?? NONE;
    this.#unanswered = undefined;
  }

  /** The requests since `observe` whose visitors have given up; undefined unless its worker counts them. */
  unanswered(): number | undefined {
    return this.#unanswered && Math.max(0, this.#unanswered.last - this.#unanswered.first);
  }

  /** Calls since `observe`. */
  observed(): CallCounts {
    const { calls, errors } = this.load ?? NONE;
    return { calls: calls - this.#observedFrom.calls, errors: errors - this.#observedFrom.errors };
  }

  /** When time alone changes something; Infinity when it does not. */
  deadlineAt(options: CoreOptions): number {
    switch (this.phase) {
      case "waiting":
      case "crash-looping":
        return this.startAt;
      case "starting":
        return this.#finalCheckAt ?? this.since + this.timeouts.startTimeoutMs;
      case "up":
        return Math.min(this.hasSettled ? Infinity : this.since + options.settleMs, this.#liveness.nextAt(options));
      case "draining":
        return Math.max(this.since, this.prolongedAt) + this.timeouts.drainTimeoutMs + EXIT_MS_MAX;
      case "killing":
        return this.since + KILL_RETRY_MS;
      case "spawning":
      case "held":
        return Infinity;
    }
  }

  /** Leaves out a time in which nobody could listen. */
  postpone(lostMs: number): void {
    if (this.hasProcess) this.since += lostMs;
    if (this.#finalCheckAt !== undefined) this.#finalCheckAt += lostMs;
    this.#liveness.postpone(lostMs);
  }

  #onLoad(load: LoadReport, now: number): void {
    const hasWorked = load.inFlight > 0 || load.calls !== (this.load?.calls ?? 0);
    if (hasWorked) this.idleSince = now;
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
    }
    if (!this.hasProcess) this.pid = undefined;
  }
}
