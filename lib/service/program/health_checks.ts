import { HOUR, MINUTE, MS, SECOND, SPARED_MS_MAX } from "../../base/mod.ts";
import { OUT_MS_MAX } from "../proxy_protocol/mod.ts";

/**
 * Resolves to the reason why the program is not healthy, or to undefined. It gives up when `signal` aborts. A check over
 * HTTP calls `onStatus`, with undefined if it got no answer.
 */
export type HealthCheck = (
  signal: AbortSignal,
  onStatus?: (status: number | undefined) => void,
) => Promise<string | undefined>;

const CHECK_MS_MAX = 5 * SECOND;
/** The pause between checks of a healthy program, and of one whose last check has failed. */
const HEALTHY_PAUSE_MS = 5 * SECOND;
const FAILING_PAUSE_MS = 1 * SECOND;
/** The number of consecutive failed checks that takes an instance out of load balancing. */
const FAILURES_UNTIL_OUT = 2;
/**
 * For how long checks may time out while a used service is away. It covers the failover of a database, during which all
 * instances wait alike. Their requests succeed in the end, but would fail if the instances were taken out.
 */
export const BLOCKED_MS_MAX: number = 30 * SECOND;
/**
 * How long an unhealthy instance may run before it exits, if a restart is unlikely to help. A single-threaded server may
 * only be busy with a request, and a site may only be waiting for its database.
 */
export const BUSY_MS_MAX: number = 5 * MINUTE;
/**
 * For how long an instance that answers its checks may wait for a used service that cannot be reached. Such an instance
 * does not hang, and would probably not start again. There is a limit because that service may be waiting for this one.
 */
const WAITING_MS_MAX = 6 * HOUR;
/**
 * The bounds of the pause between health checks while a program starts. The pause is a tenth of the time waited so far.
 */
const START_PAUSE_MS = { min: 5 * MS, max: 250 * MS };

/** A starting program counts as broken after it has answered every check with one of `BROKEN_STATUSES` for this long. */
export const BROKEN_AFTER_MS: number = 5 * SECOND;
/** The answers of a program that has started, but has a bug, or lacks the path in `health`. */
const BROKEN_STATUSES: readonly (number | undefined)[] = [404, 500];

/** Tells a broken start from a slow one. A slow program does not answer yet, or answers with a status such as 503. */
export class StartErrors {
  /** Whether any check has failed with one of `BROKEN_STATUSES`. */
  hasAny = false;
  #sinceMs = Infinity;

  /** Records the status of a check. Returns whether the program is broken. */
  record(status: number | undefined, nowMs: number): boolean {
    // A 404 passes if `health` is not set. So count it only at the next check, which shows that it has failed.
    this.hasAny ||= status === 500 || this.#sinceMs !== Infinity;
    this.#sinceMs = BROKEN_STATUSES.includes(status) ? Math.min(this.#sinceMs, nowMs) : Infinity;
    return nowMs - this.#sinceMs >= BROKEN_AFTER_MS;
  }
}

/** Checks until a check passes or `signal` aborts. Resolves to the last reason. */
export async function awaitHealth(check: HealthCheck, signal: AbortSignal): Promise<string | undefined> {
  const startedAtMs = performance.now();
  let lastProblem: string | undefined;
  for (;;) {
    const checkedAtMs = performance.now();
    // A check has no timeout of its own, since a first response may be slow, as when a framework compiles.
    const problem = await check(signal);
    if (problem === undefined) return undefined;
    const nowMs = performance.now();
    // The timeout of a check that has hardly begun would hide the real reason.
    if (signal.aborted) return nowMs - checkedAtMs < START_PAUSE_MS.max ? lastProblem ?? problem : problem;
    lastProblem = problem;
    await Bun.sleep(Math.min(Math.max((nowMs - startedAtMs) / 10, START_PAUSE_MS.min), START_PAUSE_MS.max));
  }
}

/** Why a service in `uses` is unavailable: no instance answers, or it fails its own health check. */
export type UsedServiceFault = "unreachable" | "unhealthy";

/** Why a failed check leads to no restart: the program or its health command says that it is unavailable, or `cell exec` runs in it. */
export type Reprieve = "maintenance" | "exec";

/** The circumstances that decide whether a failed check counts. */
interface CheckedProgram {
  readonly isOver: () => boolean;
  /** Whether a caller waits for the program, which may then only be busy. */
  readonly isAwaited?: (() => boolean) | undefined;
  readonly usedServiceFault: () => Promise<UsedServiceFault | undefined>;
  /** Returns the reprieve for a failed check. `status` is that of its HTTP answer. */
  readonly reprieveOf?: (status: number | undefined, problem: string) => Promise<Reprieve | undefined>;
}

/** Tracks the health checks of a running program. */
export class HealthState {
  /** Why the instance is out of the balancing; undefined while it is in. */
  problem: string | undefined;
  /** Since when the instance has been out of the balancing for maintenance; undefined if it is not. */
  maintenanceSinceMs: number | undefined;
  #failures = 0;
  #outSinceMs = 0;
  /** The start of the `BUSY_MS_MAX` countdown. */
  #suspectSinceMs = 0;
  /**
   * The start of the `OUT_MS_MAX` countdown: when the instance was taken out of load balancing, or last had an excuse.
   */
  #unexcusedSinceMs = 0;
  #blockedSinceMs: number | undefined;

  /** Records a check that has timed out while a used service was away. Returns whether it counts as a failure. */
  recordBlocked(nowMs: number): boolean {
    return nowMs - (this.#blockedSinceMs ??= nowMs) >= BLOCKED_MS_MAX;
  }

  /** Records the result of a check, and returns the resulting change of state. */
  record(
    problem: string | undefined,
    nowMs: number,
    isExcused = false,
    reprieve?: Reprieve,
  ): "nothing" | "out" | "back" | "given up" {
    const wasOut = this.problem !== undefined;
    if (problem === undefined) this.#blockedSinceMs = undefined;
    this.#failures = problem === undefined ? 0 : this.#failures + 1;
    this.problem = this.#failures >= FAILURES_UNTIL_OUT ? problem : undefined;
    const isInMaintenance = this.problem !== undefined && reprieve === "maintenance";
    this.maintenanceSinceMs = isInMaintenance ? this.maintenanceSinceMs ?? nowMs : undefined;
    if (this.problem === undefined) return wasOut ? "back" : "nothing";
    if (!wasOut || isInMaintenance) this.#outSinceMs = nowMs;
    // The usual time to recover follows a command, and is part of its hour.
    const isSpared = reprieve !== undefined && nowMs - this.#outSinceMs <= SPARED_MS_MAX - OUT_MS_MAX;
    if (!wasOut || isSpared) this.#suspectSinceMs = nowMs;
    if (!wasOut || isSpared || isExcused) this.#unexcusedSinceMs = nowMs;
    if (!wasOut) return "out";
    const isGivenUp = nowMs - this.#unexcusedSinceMs >= OUT_MS_MAX || nowMs - this.#suspectSinceMs >= BUSY_MS_MAX ||
      nowMs - this.#outSinceMs >= WAITING_MS_MAX;
    return isGivenUp ? "given up" : "nothing";
  }

  /** Waits for the next check and makes it, unless `isOver` by then. The wait does not keep the process alive. */
  async next(check: HealthCheck, program: CheckedProgram): Promise<ReturnType<HealthState["record"]>> {
    const { isOver, isAwaited, usedServiceFault, reprieveOf } = program;
    const pauseMs = this.#failures === 0 ? HEALTHY_PAUSE_MS : FAILING_PAUSE_MS;
    await new Promise((resolve) => setTimeout(resolve, pauseMs).unref());
    if (isOver()) return "nothing";
    const timeout = AbortSignal.timeout(CHECK_MS_MAX);
    let status: number | undefined;
    const problem = await check(timeout, (answered) => status = answered);
    const isOut = this.problem !== undefined;
    const isLate = timeout.aborted;
    const isBusy = isLate && isAwaited?.() === true;
    const fault = problem !== undefined && (isOut || isLate) ? await usedServiceFault() : undefined;
    const isBlocked = !isOut && fault !== undefined;
    if (isBlocked && !this.recordBlocked(performance.now())) return "nothing";
    if (status !== undefined && fault === "unreachable") this.#suspectSinceMs = performance.now();
    const isExcused = isBusy || fault !== undefined;
    const reprieve = problem === undefined ? undefined : await reprieveOf?.(status, problem);
    return isOver() ? "nothing" : this.record(problem, performance.now(), isExcused, reprieve);
  }
}
