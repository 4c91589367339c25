import { type CellError, certainlyNotStarted, MS, SECOND, toCellError } from "../../../base/mod.ts";
import type { FailedCall, RunningCall } from "../../client/mod.ts";
import { OVERTAKEN } from "../../call_conventions/mod.ts";
import { outcomeOf } from "../errors/call_outcome.ts";
import { TICK_MS } from "../core/mod.ts";
import type { Pool, PooledConnection } from "../pool/mod.ts";
import type { RemoteCallOptions } from "../remote_service_interface.ts";

/** The minimum delay before a hedge, however fast the method is. A process can wait this long for a busy CPU. */
export const HEDGE_MS_MIN = 10 * MS;
/**
 * The minimum delay before a call to a release on trial is hedged. If the hedge wins, that release counts an error, so
 * that its agent sees that it hangs.
 */
export const TRIAL_HEDGE_MS = 1 * SECOND;
/** The approximate maximum fraction of time spent scanning the calls in flight for slow ones to hedge. */
const SWEEP_SHARE_MAX = 0.01;
/** How often slow calls are looked for while calls are in flight. */
export const HEDGE_SWEEP_MS = 5 * MS;

/** The hedged attempts of one call. */
export interface Hedges {
  /** The instances that have had the call, the first one included. */
  readonly tried: Set<string>;
  /** The hedge that has no answer yet. */
  running?: { readonly answer: Promise<unknown>; readonly connection: PooledConnection } | undefined;
}

/**
 * Hedges idempotent calls: sends a call to a second instance when it exceeds its method's 95th percentile (Dean and
 * Barroso, "The Tail at Scale", 2013). The first answer wins, and the other attempt is cancelled. If one attempt fails,
 * the other continues. One timer scans the calls in flight, so a call that is answered in time has no overhead.
 */
export class Hedger {
  #timer: ReturnType<typeof setTimeout> | undefined;
  readonly #hedges = new WeakMap<FailedCall, Hedges>();

  constructor(private readonly pool: Pool, private readonly keyHashOf: (call: RunningCall) => number | undefined) {}

  /** A call was sent to an instance with idempotent methods. */
  onCall(options: RemoteCallOptions | undefined): void {
    const { listed, policy } = this.pool.endpointSet;
    if (this.#timer === undefined && listed.length > 1 && (options?.hedge ?? policy.hedge)) this.#wait(HEDGE_SWEEP_MS);
  }

  /** Returns a call's hedges; undefined if it was never hedged. */
  hedgesOf(call: FailedCall): Hedges | undefined {
    return this.#hedges.get(call);
  }

  #wait(delayMs: number): void {
    const dueAt = performance.now() + delayMs;
    this.#timer = setTimeout(() => this.#sweep(dueAt), delayMs);
    this.#timer.unref();
  }

  #sweep(dueAt: number): void {
    this.#timer = undefined;
    const now = performance.now();
    // If this timer fired late, judge the calls as of the previous scan. The process was paused, and their answers may
    // be waiting unread.
    const judgedAt = now - dueAt > HEDGE_MS_MIN ? dueAt - HEDGE_SWEEP_MS : now;
    this.pool.tick();
    let isWaiting = false;
    for (const connection of [...this.pool.endpointSet.open].filter(({ inFlight }) => inFlight > 0)) {
      for (const call of connection.client.running()) {
        if (!this.#mayHedge(call, connection)) continue;
        isWaiting = true;
        if (this.#isSlow(call, connection, judgedAt) && !this.#hedge(call, connection, now)) break;
      }
    }
    const pauseMs = Math.min(TICK_MS, (performance.now() - now) / SWEEP_SHARE_MAX);
    if (isWaiting) this.#wait(Math.max(HEDGE_SWEEP_MS, pauseMs));
  }

  #mayHedge(call: RunningCall, connection: PooledConnection): boolean {
    const { policy } = this.pool.endpointSet;
    const { hedge = policy.hedge, attempts = policy.attempts }: RemoteCallOptions = call.options ?? {};
    const used = this.#hedges.get(call)?.tried.size ?? 1;
    return call.canBeHedged && hedge && used < attempts && connection.isIdempotent(call.name);
  }

  /**
   * Whether a call has taken long enough to be hedged. On an instance that does not answer pings, the method's usual
   * latency is ignored.
   */
  #isSlow({ name, madeAt }: RunningCall, connection: PooledConnection, now: number): boolean {
    const leastMs = this.pool.endpointSet.onTrial.includes(connection) ? TRIAL_HEDGE_MS : HEDGE_MS_MIN;
    const p95Ms = connection.health === "up" ? this.pool.traffic.methods.get(name)?.p95Ms ?? Infinity : 0;
    return now - madeAt > Math.max(leastMs, p95Ms);
  }

  /** Hedges a call if that is useful. Returns false if no hedge is possible at the moment. */
  #hedge(call: RunningCall, slow: PooledConnection, now: number): boolean {
    const { traffic } = this.pool;
    const { name, args, options } = call;
    const hedges = this.#hedges.get(call) ?? { tried: new Set([slow.id]) };
    const leftMs = call.deadlineAt - now;
    if (hedges.running !== undefined || leftMs <= (traffic.methods.get(name)?.fastestMs ?? 0)) return true;
    const other = this.pool.pick(name, this.keyHashOf(call), hedges.tried);
    if (other === undefined || other.isSpent || other.species !== slow.species || !other.isIdempotent(name)) {
      return hedges.tried.size > 1;
    }
    if (other.isStrained(now) || !traffic.mayRepeat()) return false;
    traffic.counters.hedges++;
    hedges.tried.add(other.id);
    this.#hedges.set(call, hedges);
    const loser = new AbortController();
    // Link the hedge to the caller's abort signal too, because it may outlive the first attempt.
    const signal = options?.signal === undefined ? loser.signal : AbortSignal.any([loser.signal, options.signal]);
    const onOver = (error: CellError | undefined): void => void (isFinal(error) && loser.abort(OVERTAKEN));
    const timeoutMs = call.ownDeadlineAt - now;
    const answer = call.beginHedge(() => other.client.call(name, args, { ...options, timeoutMs, signal }), onOver);
    hedges.running = { answer, connection: other };
    const onEnd = (error?: CellError): void => {
      if (!call.canBeHedged) return;
      hedges.running = undefined;
      if (error !== undefined && (outcomeOf(error) !== "rejected" || certainlyNotStarted(error))) return;
      traffic.counters.hedgesWon++;
      call.yieldToHedge(answer, this.pool.endpointSet.onTrial.includes(slow));
    };
    answer.then(() => onEnd(), (thrown: unknown) => onEnd(toCellError(thrown)));
    return true;
  }
}

/** Whether an attempt's end is the end of its call: no other instance would do better. */
export function isFinal(error: CellError | undefined): boolean {
  return error === undefined || ["DEADLINE_EXCEEDED", "CANCELLED"].includes(error.code) ||
    outcomeOf(error) === "rejected";
}
