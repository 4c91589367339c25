import { MS, SECOND } from "../../base/mod.ts";
import { isWorking } from "../../host/sys/mod.ts";
import type { Effect, SupervisorCore } from "../core/mod.ts";

const SAMPLE_MS = 100 * MS;
/** A start that was not seen working for this long is waiting, perhaps for a service behind it in the queue. */
const IDLE_MS = 300 * MS;
/** A start holds the queue up for at most this long, because it may be waiting in a busy loop. */
const COUNTED_MS_MAX = 10 * SECOND;

/** While starts are queued, tells the core which of the starting processes do not count against the cores. */
export class StartMonitor {
  #seen = new Map<number, { readonly firstAtMs: number; readonly workedAtMs: number }>();
  #timer: Timer | undefined;

  constructor(private readonly core: SupervisorCore, private readonly apply: (effects: Effect[]) => void) {}

  /** Schedules a sample if a start is queued. Call it after each step of the core. */
  review(): void {
    if (this.core.hasQueuedStarts) this.#timer ??= setTimeout(() => this.#sample(), SAMPLE_MS).unref();
  }

  #sample(): void {
    this.#timer = undefined;
    const nowMs = performance.now();
    const before = this.#seen;
    this.#seen = new Map();
    const uncounted = new Set<number>();
    for (const pid of this.core.startingPids()) {
      const last = before.get(pid) ?? { firstAtMs: nowMs, workedAtMs: nowMs };
      const isOverdue = nowMs - last.firstAtMs >= COUNTED_MS_MAX;
      const workedAtMs = !isOverdue && isWorking(pid) ? nowMs : last.workedAtMs;
      this.#seen.set(pid, { ...last, workedAtMs });
      if (nowMs - workedAtMs >= IDLE_MS) uncounted.add(pid);
    }
    this.apply(this.core.setUncountedStarts(uncounted, nowMs));
  }
}
