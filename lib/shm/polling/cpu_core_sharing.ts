import { MS, SECOND } from "../../base/mod.ts";

/** A yield that takes at least this long has let another process run. */
const HANDOVER_MS_MIN = 0.0015 * MS;
/** If the core comes back within this time, the other process is also spinning, and is most likely the peer. */
const HANDOVER_MS_MAX = 0.1 * MS;
/**
 * The minimum number of yields to another spinning process within `WINDOW_MS` after which this process tries to move to
 * an idle core. The actual threshold is random, up to four times this.
 */
export const HANDOVERS_MIN = 8;
const WINDOW_MS = 1 * MS;
/**
 * The delay before looking for an idle core again. The check takes about 20 us; without an idle core, taking turns is
 * best.
 */
const BUSY_STAY_MS = 2 * MS;
/**
 * The pause after a migration, as a multiple of its duration. Migrating to a core that turns out to be busy takes a
 * time slice.
 */
export const STAY_FACTOR = 10;
/** The longest pause between two moves of this process to another CPU core, and the pause after a failed move. */
const STAY_MS_MAX = 1 * SECOND;

/** The system calls by which a process changes its core; tests give their own. */
export interface CoreHost {
  /** Milliseconds of a monotonic clock. */
  now(): number;
  /** Lets others have this core. */
  yield(): void;
  /** Whether another CPU core is idle, assuming that this process and its peer both run on the current core. */
  hasIdleCore(): boolean;
  /** Moves to another core; false where that is not possible. */
  leaveCore(): boolean;
  /** A number from 0 to below 1. */
  random(): number;
}

/**
 * Yields the core to the peer while this process spins. The kernel tends to wake a process on its waker's core, where
 * it must wait as long as the waker spins. Two processes that take turns on one core need several times as long per
 * call, and the kernel may never separate them. So a process that detects this migrates to an idle core.
 */
export class CoreSharing {
  #isShared = false;
  #windowEndMs = 0;
  #handoversLeft = 0;
  #stayUntilMs = 0;

  constructor(private readonly host: CoreHost) {}

  /** Whether the last yield ran the peer on this core. If so, the peer cannot answer until the next yield. */
  get isShared(): boolean {
    return this.#isShared;
  }

  /** Yields the core, and migrates if it is shared with the peer. Returns the current time. */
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
      // Randomize the threshold, because both sides count the same handovers and only one should migrate.
      this.#handoversLeft = HANDOVERS_MIN * (1 + 3 * host.random());
    }
    if (--this.#handoversLeft > 0) return nowMs;
    this.#windowEndMs = 0;
    this.#stayUntilMs = nowMs + this.#leave(nowMs);
    return host.now();
  }

  /** Migrates to an idle core if there is one. Returns the delay before the next attempt. */
  #leave(nowMs: number): number {
    const { host } = this;
    if (!host.hasIdleCore()) return BUSY_STAY_MS;
    if (!host.leaveCore()) return STAY_MS_MAX;
    this.#isShared = false;
    return Math.min((host.now() - nowMs) * STAY_FACTOR, STAY_MS_MAX);
  }
}
