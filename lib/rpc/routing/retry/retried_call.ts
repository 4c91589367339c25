import {
  amended,
  type CellError,
  certainlyNotStarted,
  formatExactDuration,
  hasReason,
  MS,
  notStartedError,
  reasonOf,
  toCellError,
} from "../../../base/mod.ts";
import {
  isTransient,
  markNested,
  markTransient,
  markUnserved,
  maybeStarted,
  notStarted,
} from "../../call_conventions/mod.ts";
import { WAIT_MS_MIN } from "../../recording/mod.ts";
import { openCall } from "../../server/mod.ts";
import type { Schema } from "../../../schema/mod.ts";
import { DiscoveryBackoff } from "./discovery_backoff.ts";
import { retryAfterMs } from "../errors/call_outcome.ts";
import { TimeBudget } from "./time_budget.ts";
import { checkDeadline } from "./unmeetable_deadline_check.ts";
import { drawFaults } from "./fault_injection.ts";
import { DIALS_MAX, type Pool, type PooledConnection } from "../pool/mod.ts";
import {
  isServedIdempotent,
  type Request,
  type RetryDecision,
  retryDecisionOn,
  retryDecisionWithoutClient,
} from "./retry_decision.ts";
import { type FailedAttempt, withFailedAttempts } from "../errors/failed_attempts.ts";
import { wait, waitFor } from "./cancellable_wait.ts";

/** The first retry waits a random time up to this, the second one up to twice as long ("full jitter"). */
export const RETRY_WAIT_MS = 5 * MS;

/**
 * Runs a call that could not be sent at once, or whose first attempt failed, until it is answered, cannot be retried,
 * or times out.
 *
 * If a draining instance never saw the call, the call moves to the next instance at once, or waits for one; that uses
 * neither an attempt nor a retry token. A call that an instance has refused, failed or lost has used one attempt.
 */
export class RetriedCall<T> {
  /** The parent: the incoming call whose handler makes this call. */
  readonly #caller = openCall();
  readonly #signal: AbortSignal | undefined;
  readonly #time: TimeBudget;
  /** The most recent error, for the message if the call times out. */
  #lastError: CellError | undefined;
  /** The instances that this call has tried since it last backed off. */
  readonly #tried = new Set<string>();
  readonly #failedAttempts: FailedAttempt[] = [];
  #attempts = 0;
  /** The counter that the next send increments; undefined for the first send. */
  #repeatedAs: "retries" | "reroutes" | undefined;
  #mayHaveRun = false;
  /** The end of the last attempt; undefined before the first. */
  #attemptEndedAt: number | undefined;
  /** The error of the last attempt. A call that ends with it has not failed for lack of an instance. */
  #attemptError: CellError | undefined;
  /**
   * The incompatibility error from the preferred schema version, which is more relevant to the caller than those of
   * other versions.
   */
  #mismatch: CellError | undefined;

  /** `defaultTimeoutMs` is the client's timeout, and `schema` its schema, if known. */
  constructor(
    private readonly pool: Pool,
    private readonly request: Request<T>,
    private readonly startedAt: number,
    defaultTimeoutMs: number | undefined,
    schema?: Schema,
  ) {
    const { options } = request;
    const inherited = this.#caller?.signal;
    this.#signal = options.signal && inherited
      ? AbortSignal.any([options.signal, inherited])
      : options.signal ?? inherited;
    this.#time = new TimeBudget({ givenMs: options.timeoutMs ?? defaultTimeoutMs, isStream: request.isStream });
    this.#learn(schema);
  }

  /** Makes the first attempt. */
  async begin(): Promise<T> {
    let connection: PooledConnection | undefined;
    try {
      connection = this.#pick() ?? await this.#acquire();
    } catch (error) {
      return this.again(toCellError(error), undefined);
    }
    await this.#injectFaults();
    try {
      return await this.#attempt(connection!);
    } catch (error) {
      return this.again(toCellError(error), connection);
    }
  }

  /**
   * Continues after an attempt that failed with `first` on the connection `used`, which is undefined if there was none.
   * If the call was hedged, `hedged` has all instances that got it.
   */
  async again(first: CellError, used: PooledConnection | undefined, hedged?: ReadonlySet<string>): Promise<T> {
    for (const id of hedged ?? []) this.#tried.add(id);
    this.#attempts = (hedged?.size ?? 1) - 1;
    this.#mayHaveRun = hedged !== undefined;
    if (used !== undefined) this.#attemptEndedAt = performance.now();
    try {
      return await this.#goOn(first, used);
    } catch (thrown) {
      const error = withFailedAttempts(toCellError(thrown), this.#failedAttempts);
      if (thrown !== this.#attemptError) this.#recordWait(performance.now(), error);
      if (certainlyNotStarted(error)) markUnserved(error, this.pool.service);
      // Remove the mark "not started" if an earlier attempt may have run.
      const told = this.#mayHaveRun ? markTransient(maybeStarted(error), isTransient(error)) : error;
      throw markNested(told, this.#attempts > 1);
    }
  }

  /** Like `again`, for a stream. The duration of its first attempt does not count against the time for discovery. */
  againAfterStream(first: CellError, used: PooledConnection): Promise<T> {
    this.#learn(used.schema);
    this.#time.spend(this.#elapsedMs());
    return this.again(first, used);
  }

  async #goOn(first: CellError, used: PooledConnection | undefined): Promise<T> {
    const { what } = this.request;
    const time = this.#time;
    const backoff = new DiscoveryBackoff({ what, timeoutMs: () => time.limitMs, wasReached: this.pool.wasReached });
    let error = first;
    let connection = used;
    for (;;) {
      this.#lastError = error;
      if (connection !== undefined) this.#attemptError = error;
      const decision = await this.#decision(error, connection);
      if (connection === undefined) markUnserved(error, this.pool.service);
      if (decision === "never") throw error;
      let next: PooledConnection | undefined;
      if (connection !== undefined) {
        this.#note(error, connection, decision);
        try {
          next = await (decision === "retry" ? this.#nextForRetry(error, connection) : this.#next());
        } catch (thrown) {
          if (decision === "retry" || decision === "other species") {
            throw this.#isOver(thrown) ? thrown : this.#mismatch ?? error;
          }
          error = toCellError(thrown);
          connection = undefined;
          continue;
        }
        if (next === undefined && (decision === "retry" || decision === "other species")) throw this.#mismatch ?? error;
      }
      if (next === undefined) {
        await wait(backoff.nextWaitMs(error, time.countedMs(this.#elapsedMs()), Math.random()), what, this.#signal);
        this.#tried.clear();
      }
      connection = next;
      try {
        connection ??= this.#pick() ?? await this.#acquire();
        if (this.#mayHaveRun && !await this.#mayRunAgain(connection!)) break;
        return await this.#attempt(connection!);
      } catch (thrown) {
        error = toCellError(thrown);
      }
    }
    throw error;
  }

  /** Records a failed attempt on an instance. Throws its error if no attempts are left. */
  #note(error: CellError, { id, name }: PooledConnection, decision: RetryDecision): void {
    const isAttempt = decision === "retry" || decision === "lost";
    const { attempts = this.pool.endpointSet.policy.attempts } = this.request.options;
    this.#mayHaveRun ||= !certainlyNotStarted(error);
    this.#tried.add(id);
    if (decision !== "other species") this.#failedAttempts.push({ instance: name, error });
    this.#repeatedAs = isAttempt ? "retries" : "reroutes";
    if (isAttempt && ++this.#attempts >= attempts) throw error;
  }

  /** Returns a connection to an untried instance; undefined if there is none, or after `DIALS_MAX` instances. */
  async #next(): Promise<PooledConnection | undefined> {
    return this.#tried.size < DIALS_MAX ? this.#pick() ?? await this.#acquire() : undefined;
  }

  /** Returns the connection for a retry: the next best instance, or else the same one if it has given a retry delay. */
  async #nextForRetry(error: CellError, failed: PooledConnection): Promise<PooledConnection | undefined> {
    const { traffic } = this.pool;
    const restMs = retryAfterMs(error);
    // If the call may already have run, retry only on running instances, and do not start a new one.
    const mayHaveOthers = certainlyNotStarted(error) || await this.#within(this.pool.listsOthers(this.#tried));
    if (!mayHaveOthers && restMs === undefined) return undefined;
    // Assume that the next attempt takes as long as the earlier ones.
    if (!this.#hasTimeFor(this.#elapsedMs() / this.#attempts)) return undefined;
    if (!traffic.mayRepeat()) {
      traffic.counters.retriesDenied++;
      return undefined;
    }
    await this.#pause(Math.random() * RETRY_WAIT_MS * this.#attempts);
    const other = mayHaveOthers ? await this.#next() : undefined;
    // Skip an instance that does not answer pings, because the call would hang there until its deadline.
    const next = other !== undefined && !other.isUnresponsive ? other : restMs === undefined ? undefined : failed;
    const pauseMs = next === failed ? restMs! : Math.max(0, (next?.restsUntilMs ?? 0) - performance.now());
    if (pauseMs === 0) return next;
    if (!this.#hasTimeFor(pauseMs)) return undefined;
    await this.#pause(pauseMs + Math.random() * RETRY_WAIT_MS);
    return next;
  }

  /** Waits, but not beyond the end of the call or of its client. */
  #pause(delayMs: number): Promise<void> {
    const { closing } = this.pool;
    return wait(
      delayMs,
      this.request.what,
      this.#signal === undefined ? closing : AbortSignal.any([this.#signal, closing]),
    );
  }

  /** Whether the call's remaining time exceeds both `neededMs` and the method's fastest latency. */
  #hasTimeFor(neededMs: number): boolean {
    const fastestMs = this.pool.traffic.methods.get(this.request.method ?? "")?.fastestMs ?? 0;
    return this.#withinCaller(this.#time.remainingMs(this.#elapsedMs())) > Math.max(neededMs, fastestMs);
  }

  #withinCaller(ownMs = Infinity): number {
    return Math.min(ownMs, this.#caller?.remainingMs() ?? Infinity);
  }

  /** Whether an error means that the caller has cancelled the call. */
  #isOver(thrown: unknown): boolean {
    return toCellError(thrown).code === "CANCELLED";
  }

  async #injectFaults(): Promise<void> {
    const { what, isQuestion } = this.request;
    if (isQuestion) return;
    const { delayMs, error } = drawFaults(this.pool, what);
    const leftMs = this.#time.remainingMs(this.#elapsedMs());
    if (delayMs > 0) await this.#pause(Math.min(delayMs, leftMs));
    if (delayMs > 0 && delayMs >= leftMs) {
      const why = `a delay of ${formatExactDuration(delayMs)} is injected`;
      const message = `${what}: no answer within ${formatExactDuration(this.#time.limitMs)}: ${why}`;
      throw notStartedError("DEADLINE_EXCEEDED", message, { data: { injected: true } });
    }
    if (error !== undefined) throw error;
  }

  #pick(): PooledConnection | undefined {
    return this.pool.pick(this.request.method, this.request.keyHash?.(), this.#tried, this.request.options.affinity);
  }

  /** Asks the instance whether the method is idempotent. If that fails, the call has not been sent to it. */
  async #mayRunAgain({ client }: PooledConnection): Promise<boolean> {
    try {
      return await this.#within(isServedIdempotent(client, this.request));
    } catch (thrown) {
      throw notStarted(toCellError(thrown));
    }
  }

  async #decision(error: CellError, connection: PooledConnection | undefined): Promise<RetryDecision> {
    const { pool, request } = this;
    if (pool.isClosed || !request.canReplay()) return "never";
    if (connection === undefined) return retryDecisionWithoutClient(error);
    const decision = await retryDecisionOn(error, connection.client, request);
    if (decision === "other species") {
      this.#mismatch ??= error;
      pool.noteMismatch(connection, request.method!);
    }
    return decision;
  }

  /** Acquires a connection to an untried instance. It can be undefined only after some were tried. */
  #acquire(): Promise<PooledConnection | undefined> {
    return this.#within(this.pool.acquire(this.request, this.#tried));
  }

  /** Awaits a preparatory step, bounded by the call's remaining time. */
  #within<A>(answer: Promise<A>): Promise<A> {
    const remainingMs = this.#time.remainingMs(this.#elapsedMs());
    return waitFor(answer, this.request.what, remainingMs, this.#signal, () => this.#late());
  }

  #late(): never {
    const why = this.#lastError === undefined ? "" : `. ${this.#lastError.message}`;
    const message = `${this.request.what}: no instance within ${formatExactDuration(this.#time.limitMs)}${why}`;
    throw notStartedError("DEADLINE_EXCEEDED", message, { cause: this.#lastError });
  }

  async #attempt(connection: PooledConnection): Promise<T> {
    const { what, method, options, isQuestion, invoke } = this.request;
    const { client, schema, name } = connection;
    this.#learn(schema);
    const beganAt = performance.now();
    this.#recordWait(beganAt, undefined);
    this.#attemptEndedAt = beganAt;
    const timeoutMs = this.#time.attemptMs(this.#elapsedMs());
    const refusal = method === undefined || isQuestion
      ? undefined
      : checkDeadline(this.pool, what, method, this.#withinCaller(timeoutMs));
    if (refusal !== undefined) throw refusal;
    if (this.#repeatedAs !== undefined && !isQuestion) this.pool.traffic.counters[this.#repeatedAs]++;
    const { onAttempt, priority = openCall()?.priority ?? this.pool.endpointSet.policy.priority } = options;
    let error: CellError | undefined;
    try {
      return await invoke(client, {
        ...options,
        ...(timeoutMs !== undefined && { timeoutMs }),
        ...(priority !== undefined && { priority }),
        ...(onAttempt !== undefined && { isTimed: true }),
      });
    } catch (thrown) {
      error = timeoutMs === undefined ? toCellError(thrown) : this.#inItsTime(toCellError(thrown), timeoutMs);
      throw error;
    } finally {
      this.#attemptEndedAt = performance.now();
      const tookMs = this.#attemptEndedAt - beganAt;
      this.#time.spend(tookMs);
      if (onAttempt !== undefined) {
        const timing = error === undefined ? await client.timing() : undefined;
        onAttempt({ instance: name, transport: client.transport, tookMs, error, timing });
      }
    }
  }

  /**
   * Adds the total timeout to a deadline error. Otherwise it would name only the time left after discovery and
   * connecting.
   */
  #inItsTime(error: CellError, attemptMs: number): CellError {
    const limitMs = Math.round(this.#time.limitMs);
    const leftMs = Math.round(attemptMs);
    const reason = reasonOf(error);
    const isLate = reason?.kind === "late" && reason.service === this.pool.service && this.#withinCaller() > 0;
    if (!isLate || leftMs >= limitMs) return error;
    const message = `${error.message}, which were left of ${formatExactDuration(limitMs)} when an instance was reached`;
    // The last of many attempts has almost no time, and its error would hide why the call has waited.
    const why = hasReason(this.#lastError, "unidentified") ? `. ${this.#lastError!.message}` : "";
    return amended(error, { message: message + why });
  }

  /** Records the time without an instance for the trace. A call that fails without any attempt has no other step. */
  #recordWait(endedAtMs: number, error: CellError | undefined): void {
    const code = error?.code;
    const startedAtMs = this.#attemptEndedAt ?? this.startedAt;
    const isOnlyStep = code !== undefined && this.#attemptEndedAt === undefined;
    if (!isOnlyStep && endedAtMs - startedAtMs < WAIT_MS_MIN) return;
    const { method: name = "connect", options: { stepOwner = this.#caller } } = this.request;
    stepOwner?.addStep({
      kind: "wait",
      service: this.pool.service,
      name,
      startedAtMs,
      endedAtMs,
      code,
      message: error?.message,
    });
  }

  #learn(schema: Schema | undefined): void {
    const { method, isQuestion } = this.request;
    if (schema === undefined || method === undefined || isQuestion || !Object.hasOwn(schema.methods, method)) return;
    this.#time.learn(schema.methods[method]!);
  }

  #elapsedMs(): number {
    return performance.now() - this.startedAt;
  }
}
