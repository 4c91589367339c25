import { KIB, MIB, MS } from "../../base/mod.ts";

/** While what is waited for usually comes within this, it is spun for, and for this long. */
export const SPIN_MS = 0.02 * MS;
/**
 * How long it is waited for awake in all, before the doorbell has to wake who waits. An answer by doorbell takes 10 us when
 * both sides share a core and 60 us when each has its own: who gives up before that never finds out that waiting pays.
 */
export const WAIT_MS = 0.1 * MS;
/** An arrival in time saves a doorbell, which costs each side more processor time than this. It is credit for longer waits. */
const SAVED_MS = 0.005 * MS;
/** Enough for some hiccups in a row: a garbage collection, a compilation, the other side's waking up after them. */
const CREDIT_MS_MAX = 8 * MS;
/** One wait is longer by this share of the credit. Waiting out a whole garbage collection was no faster than sleeping. */
const CREDIT_SHARE = 1 / 32;
/** So many bytes are a large message: copying it and collecting what it leaves behind takes a while now and then. */
const LARGE_BYTES = 64 * KIB;
/** The longer for what was sent or received before: large messages take the other side as long to copy. */
const WAIT_MS_PER_BYTE = (0.5 * MS) / MIB;
/** More than this is never waited for. */
const WAIT_MS_MAX = 1 * MS;
/** Weight of one pause in the moving average. */
const GAP_WEIGHT = 1 / 8;
/** After a wait in vain it is tried again when the doorbell has rung so often; without credit, twice as often each time... */
const DOORBELLS_MIN = 1;
/** ...up to this: few enough of the calls wait in vain for the slowest percent of them not to be those. */
const DOORBELLS_MAX = 1024;

/**
 * Whether it is worth waiting awake for what one connection will bring. Each pause is a guess that it will be like the ones
 * before; a process that waits awake for what does not come keeps the processor from whom it waits for. On a machine
 * whose cores are busy that is the usual case: then trust is lost at once, and a connection without it is as good as a Unix
 * socket.
 */
export class SpinPolicy {
  /** How long the pauses are that ended in time; a new connection has the benefit of the doubt. */
  #gapMs = 0;
  /** The time that arrivals in time have saved, less the time of long waits. */
  #creditMs = 0;
  /** Doorbells that have to ring before it is waited for awake. */
  #doorbellsLeft = 0;
  /** How many that will be after the next wait in vain. */
  #doorbellsNext = DOORBELLS_MIN;
  #quietSinceMs = 0;
  /** Bytes that the other side may be busy with: those of the last pause or, when it was short, of those before. */
  #busyBytes = 0;

  /** Whether to wait awake at all. */
  get isTrusted(): boolean {
    return this.#doorbellsLeft <= 0;
  }

  /** Until when it is worth spinning; not after now when it is not. */
  get spinUntilMs(): number {
    return this.#gapMs <= SPIN_MS && this.isTrusted ? this.#quietSinceMs + SPIN_MS : 0;
  }

  /** Until when it is worth looking in every turn of the event loop. */
  get waitUntilMs(): number {
    if (!this.isTrusted) return 0;
    return this.#quietSinceMs + Math.min(this.#usualWaitMs + this.#creditMs * CREDIT_SHARE, WAIT_MS_MAX);
  }

  /** How long it is waited without credit. */
  get #usualWaitMs(): number {
    return WAIT_MS + this.#busyBytes * WAIT_MS_PER_BYTE;
  }

  /** Nothing more is there. Since it was quiet before, `movedBytes` were sent and received. */
  onQuiet(nowMs: number, movedBytes: number): void {
    this.#quietSinceMs = nowMs;
    this.#busyBytes = Math.max(movedBytes, this.#busyBytes / 2);
  }

  /** Something came while it was waited for awake. */
  onArrival(nowMs: number): void {
    const pauseMs = nowMs - this.#quietSinceMs;
    if (pauseMs <= this.#usualWaitMs) {
      this.#gapMs += (pauseMs - this.#gapMs) * GAP_WEIGHT;
      this.#creditMs = Math.min(this.#creditMs + SAVED_MS, CREDIT_MS_MAX);
      return;
    }
    // A process that made way for another had the processor back too late: asleep it would have been woken in time.
    if (!this.#pay(pauseMs)) this.#distrust();
  }

  /** Nothing came while it was waited for awake. */
  onMiss(nowMs: number): void {
    if (!this.#pay(nowMs - this.#quietSinceMs)) this.#distrust();
  }

  /** Something came while nobody waited for it awake. */
  onDoorbell(): void {
    this.#doorbellsLeft--;
  }

  /** Takes a long wait out of the credit; false when that does not cover it. */
  #pay(waitedMs: number): boolean {
    // Beside the copying of a large message a wait in vain costs little.
    const isCovered = waitedMs <= this.#creditMs || this.#busyBytes >= LARGE_BYTES;
    this.#creditMs = Math.max(this.#creditMs - waitedMs, 0);
    if (isCovered) this.#doorbellsNext = DOORBELLS_MIN;
    return isCovered;
  }

  #distrust(): void {
    this.#doorbellsLeft = this.#doorbellsNext;
    this.#doorbellsNext = Math.min(2 * this.#doorbellsNext, DOORBELLS_MAX);
  }
}
