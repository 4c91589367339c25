import { KIB, MIB, MS } from "../../base/mod.ts";
import type { CoreHost } from "./cpu_core_sharing.ts";

/**
 * How long the poller checks for data in a tight loop (spins). It spins only for a connection whose data usually
 * arrives within this time.
 */
export const SPIN_MS = 0.02 * MS;
/**
 * How long to spin and poll for data before sleeping. A reply from a sleeping peer takes 10 us if both sides share a
 * core and 60 us otherwise; with a shorter wait, the policy would never learn that polling pays.
 */
export const WAIT_MS = 0.1 * MS;
/**
 * The credit for longer busy-waits that a connection earns each time data arrives while it polls. It is less than the
 * CPU time that a wake-up through the socket would have cost each side.
 */
const SAVED_MS = 0.005 * MS;
/**
 * The maximum credit that a connection can save for longer busy-waits. It covers several delays in a row, such as a
 * garbage collection, a compilation and the peer's wake-up after them.
 */
const CREDIT_MS_MAX = 8 * MS;
/**
 * The fraction of a connection's saved credit by which one busy-wait is extended. Polling through a whole garbage
 * collection was no faster than sleeping.
 */
const CREDIT_SHARE = 1 / 32;
/** The size from which a message counts as large. Copying it and collecting its garbage sometimes takes long. */
const LARGE_BYTES = 64 * KIB;
/** The extra wait per byte recently sent or received, which is the time that the peer needs to copy it. */
const WAIT_MS_PER_BYTE = (0.5 * MS) / MIB;
/** The maximum duration of one busy-wait for data in shared memory. */
const WAIT_MS_MAX = 1 * MS;
/** The weight of the latest gap between arrivals in their moving average. */
const GAP_WEIGHT = 1 / 8;
/**
 * After a busy-wait without data, a connection relies on this many wake-ups through the socket before it polls again.
 * The number doubles with each further wasted wait that its credit does not cover.
 */
const DOORBELLS_MIN = 1;
/**
 * The maximum number of wake-ups through the socket before a connection tries busy-waiting again. At this rate, wasted
 * waits are too rare to affect the 99th percentile.
 */
const DOORBELLS_MAX = 1024;
/** After this many wake-ups of a back-off, and after each doubling of them, the policy checks for an idle core. */
const DOORBELLS_BEFORE_CHECK = 8;

/**
 * Decides whether busy-waiting is worthwhile for one connection, assuming that the next pause will be like the previous
 * ones. A wasted wait takes the CPU away from the peer. On a machine with busy cores that is the usual case, so the
 * policy backs off at once, and the connection then performs like a Unix socket.
 */
export class SpinPolicy {
  /**
   * The moving average of the waits for data, counting those that ended within the usual busy-wait. It starts at 0, so
   * that the poller spins for a new connection.
   */
  #gapMs = 0;
  /** The time saved by timely arrivals, minus the time spent in long waits. */
  #creditMs = 0;
  /**
   * The number of wake-ups through the socket (doorbells) that remain before the connection tries busy-waiting again.
   */
  #doorbellsLeft = 0;
  /** The value of `#doorbellsLeft` after the next wasted wait. */
  #doorbellsNext = DOORBELLS_MIN;
  /** The wake-ups since the last wasted wait. */
  #doorbells = 0;
  #checkAtDoorbells = DOORBELLS_BEFORE_CHECK;
  #quietSinceMs = 0;
  /** The bytes that the peer may still be processing: a decaying maximum of the recent transfers. */
  #busyBytes = 0;

  /** Whether to busy-wait at all. */
  get isTrusted(): boolean {
    return this.#doorbellsLeft <= 0;
  }

  /** The time until which to spin; 0 if spinning is not worthwhile. */
  get spinUntilMs(): number {
    return this.#gapMs <= SPIN_MS && this.isTrusted ? this.#quietSinceMs + SPIN_MS : 0;
  }

  /** The time until which to poll in every event-loop tick. */
  get waitUntilMs(): number {
    if (!this.isTrusted) return 0;
    return this.#quietSinceMs + Math.min(this.#usualWaitMs + this.#creditMs * CREDIT_SHARE, WAIT_MS_MAX);
  }

  /** The duration of a busy-wait before the connection's saved credit extends it. */
  get #usualWaitMs(): number {
    return WAIT_MS + this.#busyBytes * WAIT_MS_PER_BYTE;
  }

  /** Records that the connection has become quiet. `movedBytes` were sent and received since it last did. */
  onQuiet(nowMs: number, movedBytes: number): void {
    this.#quietSinceMs = nowMs;
    this.#busyBytes = Math.max(movedBytes, this.#busyBytes / 2);
  }

  /** Records that data has arrived during a busy-wait. */
  onArrival(nowMs: number): void {
    const pauseMs = nowMs - this.#quietSinceMs;
    if (pauseMs <= this.#usualWaitMs) {
      this.#gapMs += (pauseMs - this.#gapMs) * GAP_WEIGHT;
      this.#creditMs = Math.min(this.#creditMs + SAVED_MS, CREDIT_MS_MAX);
      return;
    }
    // Charge a late arrival like a wasted wait. The process may have yielded and got the core back late, whereas a
    // sleeping process would have been woken in time.
    if (!this.#pay(pauseMs)) this.#distrust();
  }

  /** Records that a busy-wait has ended without data. */
  onMiss(nowMs: number): void {
    if (!this.#pay(nowMs - this.#quietSinceMs)) this.#distrust();
  }

  /**
   * Records that data has arrived while the connection slept. The back-off ends early if the data came soon and a core
   * is idle. A virtual machine may wake a sleeping peer late, which wastes a wait. If both sides then backed off in
   * full, they would rarely poll at the same time again.
   */
  onDoorbell(host: Pick<CoreHost, "now" | "hasIdleCore">): void {
    if (--this.#doorbellsLeft <= 0 || ++this.#doorbells < this.#checkAtDoorbells) return;
    this.#checkAtDoorbells *= 2;
    if (host.now() - this.#quietSinceMs <= this.#usualWaitMs && host.hasIdleCore()) this.#doorbellsLeft = 0;
  }

  /** Subtracts a long busy-wait from the connection's saved credit. Returns whether the wait was affordable. */
  #pay(waitedMs: number): boolean {
    // Always accept the wait after a large message, because a wasted busy-wait costs little compared with copying that
    // message.
    const isCovered = waitedMs <= this.#creditMs || this.#busyBytes >= LARGE_BYTES;
    this.#creditMs = Math.max(this.#creditMs - waitedMs, 0);
    if (isCovered) this.#doorbellsNext = DOORBELLS_MIN;
    return isCovered;
  }

  #distrust(): void {
    this.#doorbellsLeft = this.#doorbellsNext;
    this.#doorbells = 0;
    this.#checkAtDoorbells = DOORBELLS_BEFORE_CHECK;
    this.#doorbellsNext = Math.min(2 * this.#doorbellsNext, DOORBELLS_MAX);
  }
}
