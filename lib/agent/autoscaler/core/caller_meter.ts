import { SECOND } from "../../../base/mod.ts";
import type { CallerRate, ShortId } from "./near_record.ts";
import { sumOf } from "./scaling_policy.ts";
import { TICK_MS } from "./timing_constants.ts";

/** A caller's rate is its mean over this time. */
const WINDOW_MS = 30 * SECOND;
/**
 * A caller is steady if it has called in at least this many ticks of the window after its first. This excludes single
 * bursts.
 */
const BUSY_TICKS_MIN = 3;
/** The minimum calls per second of a steady caller. A monitor that polls every 5 s stays below this rate. */
const RATE_MIN = 0.3;
/**
 * A steady caller counts as stopped after a pause of this many times its mean gap between calls, and at least
 * `PAUSE_MS_MIN`.
 */
const PAUSE_GAPS = 8;
const PAUSE_MS_MIN = 1.5 * TICK_MS;

interface History {
  /** The calls of each tick in the window, the oldest first. */
  readonly ticks: { readonly fromMs: number; readonly calls: number }[];
  lastCallAtMs: number;
}

/** The callers of a node's instances at one tick. */
export interface MeteredCallers {
  /** The nodes that keep calling. */
  readonly steady: readonly CallerRate[];
  /** The nodes that have made any call since the last tick, or have one in flight. */
  readonly active: readonly ShortId[];
}

/** Counts the calls to this node's instances of one service, by the node that they come from. */
export class CallerMeter {
  readonly #histories = new Map<ShortId, History>();
  #sinceTick = new Map<ShortId, number>();
  #tickAtMs = 0;

  /** Adds the calls from `node` that an instance reported. `calls` is 0 if they are all still in flight. */
  add(node: ShortId, calls: number): void {
    this.#sinceTick.set(node, (this.#sinceTick.get(node) ?? 0) + calls);
  }

  /** Closes the current interval and returns its callers. Call it every `TICK_MS`. */
  tick(nowMs: number): MeteredCallers {
    const counts = this.#sinceTick;
    const steady: CallerRate[] = [];
    for (const [node, history] of this.#histories) {
      const { ticks } = history;
      const calls = counts.get(node) ?? 0;
      if (calls > 0) history.lastCallAtMs = nowMs;
      ticks.push({ fromMs: this.#tickAtMs, calls });
      while (ticks.length > 1 && ticks[0]!.fromMs < nowMs - WINDOW_MS) ticks.shift();
      const rate = sumOf(ticks, ({ calls }) => calls) / (nowMs - ticks[0]!.fromMs) * SECOND;
      if (isSteady(history, rate, nowMs)) steady.push({ node, rate });
      else if (nowMs - history.lastCallAtMs >= WINDOW_MS) this.#histories.delete(node);
    }
    // Ignore the calls of a new caller's first tick: it began partway through, so the count would understate its rate.
    for (const [node, calls] of counts) {
      if (calls > 0 && !this.#histories.has(node)) this.#histories.set(node, { ticks: [], lastCallAtMs: nowMs });
    }
    this.#sinceTick = new Map();
    this.#tickAtMs = nowMs;
    return { steady, active: [...counts.keys()] };
  }
}

function isSteady({ ticks, lastCallAtMs }: History, rate: number, nowMs: number): boolean {
  const hasStopped = nowMs - lastCallAtMs > Math.max(PAUSE_MS_MIN, PAUSE_GAPS * SECOND / rate);
  return rate >= RATE_MIN && !hasStopped && sumOf(ticks, ({ calls }) => Math.sign(calls)) >= BUSY_TICKS_MIN;
}
