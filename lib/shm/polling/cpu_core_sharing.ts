import { MS, SECOND } from "../../base/mod.ts";

/** A yield that takes longer than this has let another process run... */
const HANDOVER_MS_MIN = 0.0015 * MS;
/** ...and one that gives the core back within this waits awake, too: most likely it is the other side. */
const HANDOVER_MS_MAX = 0.1 * MS;
/** So many handovers, and up to four times as many, within `WINDOW_MS` show that both sides share a core. */
export const HANDOVERS_MIN = 8;
const WINDOW_MS = 1 * MS;
/** With no idle core, taking turns is the best there is. The question takes some 20 us, and is asked again after this. */
const BUSY_STAY_MS = 2 * MS;
/** Moves are so many times as far apart as the last one took. A move to a core that is busy after all takes a time slice. */
export const STAY_FACTOR = 10;
/** They are no further apart than this, which is also the pause after a move that was not possible. */
const STAY_MS_MAX = 1 * SECOND;

/** The system calls by which a process changes its core; tests give their own. */
export interface CoreHost {
  /** Milliseconds of a monotonic clock. */
  now(): number;
  /** Lets others have this core. */
  yield(): void;
  /** Whether a core is idle, given that two threads share this one. */
  hasIdleCore(): boolean;
  /** Moves to another core; false where that is not possible. */
  leaveCore(): boolean;
  /** A number from 0 to below 1. */
  random(): number;
}

/**
 * Makes way for the other side while a process waits awake. The kernel likes to wake a process on the core of its waker, where
 * it would wait for as long as that one spins. Two processes that take turns on one core need several times as long for a call,
 * and the kernel may leave them there for good. So a process that finds itself taking turns moves to an idle core.
 */
export class CoreSharing {
  #isShared = false;
  #windowEndMs = 0;
  #handoversLeft = 0;
  #stayUntilMs = 0;

  constructor(private readonly host: CoreHost) {}

  /** Whether the last yield was a handover: the other side cannot answer before the next one. */
  get isShared(): boolean {
    return this.#isShared;
  }

  /** Lets others have this core, or leaves it to them. Gives the time afterwards. */
  yieldCore(): number {
    const { host } = this;
    const beforeMs = host.now();
    host.yield();
    const nowMs = host.now();
    const tookMs = nowMs - beforeMs;
    this.#isShared = tookMs >= HANDOVER_MS_MIN && tookMs <= HANDOVER_MS_MAX;
    if (!this.#isShared || nowMs < this.#stayUntilMs) return nowMs;
    if (nowMs > this.#windowEndMs) {
      this.#windowEndMs = nowMs + WINDOW_MS;
      // Both sides count the same handovers, and only one of them is to move.
      this.#handoversLeft = HANDOVERS_MIN * (1 + 3 * host.random());
    }
    if (--this.#handoversLeft > 0) return nowMs;
    this.#windowEndMs = 0;
    this.#stayUntilMs = nowMs + this.#leave(nowMs);
    return host.now();
  }

  /** Moves if that is of use; gives the time until the next try. */
  #leave(nowMs: number): number {
    const { host } = this;
    if (!host.hasIdleCore()) return BUSY_STAY_MS;
    if (!host.leaveCore()) return STAY_MS_MAX;
    this.#isShared = false;
    return Math.min((host.now() - nowMs) * STAY_FACTOR, STAY_MS_MAX);
  }
}
