import { KIB, MS, SECOND } from "../../base/mod.ts";

/** The call id of the pings of a `SendWindow`. Those of keep-alive have 0. */
export const WINDOW_PING_ID = 1;
/**
 * The minimum size of the pieces into which a bulk stream's items are split. Smaller pieces would cost more in frames
 * and pings than they save in delay.
 */
export const PIECE_BYTES_MIN: number = 8 * KIB;
/** The window never shrinks below this. */
const WINDOW_BYTES_MIN = 4 * PIECE_BYTES_MIN;
/** The initial window. A larger one would build a queue before the base round-trip time is measured. */
export const FIRST_WINDOW_BYTES: number = 64 * KIB;
/** The factor by which the send window grows per round trip during slow start, until queueing delay appears. */
const START_FACTOR = 1.5;
const PIECES_PER_WINDOW = 8;
/** On a path shorter than `QUEUE_MS_MIN` the processors are the limit, and they pay for each piece and its ping. */
const SHORT_PATH_PIECES = 2;

/**
 * The target queueing delay, as a fraction of the base round trip. More would delay other calls and overflow a
 * router's small buffer, and less would often leave the path idle.
 */
const QUEUE_SHARE = 1 / 4;
/** The minimum target delay. On a short path, busy processes delay a pong by this much without any queue. */
const QUEUE_MS_MIN = 5 * MS;
/**
 * The length of a measurement period. The base round-trip time is the minimum of the current and the previous period.
 */
const PERIOD_MS = 5 * SECOND;
/**
 * The number of consecutive slow round trips at the smallest send window after which the delay is blamed on other
 * traffic or the route. Fewer could be just a brief stall.
 */
const STUCK_ROUNDS_MAX = 3;
/** The minimum interval between the pings that measure the base round trip when a stream begins. */
const PROBE_PAUSE_MS = 1 * SECOND;
/**
 * The send window is multiplied by this when slow start ends, and once per `PERIOD_MS`. That drains the network queue,
 * so that the base round trip can be measured.
 */
const DRAIN_FACTOR = 0.6;
/** The largest factor for the send window after a round trip with a stall. */
const STALL_FACTOR = 0.9;
/** How long the pieces are paced after a stall. Pacing at all times would delay a response by up to a round trip. */
const PACED_MS = 2 * PERIOD_MS;

/**
 * Limits the bytes in flight of a connection's bulk streams, so that its other calls see only a short network queue.
 *
 * A ping precedes each piece of a stream, and the piece counts as in flight until the pong arrives. Flow control credit
 * cannot do this job: it also waits for a slow reader, and one such reader would stop all streams. Like LEDBAT (RFC
 * 6817), the window targets a fixed delay above the base round trip. Once per round trip it is multiplied by
 * sqrt(target / shortest round trip). The square root damps the oscillation caused by seeing each change one round trip
 * late.
 *
 * A lost packet stalls all pongs behind it for a further round trip, and they then arrive together. A whole window sent
 * at once would overflow the router's buffer again, while its first piece would find no queue and let the window grow.
 * TCP does not always prevent that: BBR ignores such losses. So a stall shrinks the window, and the pieces are then paced
 * at one window per base round trip.
 */
export class SendWindow {
  #windowBytes = FIRST_WINDOW_BYTES;
  #isStarting = true;
  /** The number of consecutive round trips that were too slow although the send window was at its minimum. */
  #stuckRounds = 0;
  #flightBytes = 0;
  readonly #pings: { readonly sentAtMs: number; readonly bytes: number }[] = [];
  readonly #waiting: { readonly bytes: number; readonly onAdmitted: () => void }[] = [];
  #round = { startMs: -Infinity, rttMs: Infinity, rttMsMax: 0, peakBytes: 0 };
  #period = { startMs: -Infinity, rttMs: Infinity, earlierRttMs: Infinity };
  /**
   * A round-trip time that even the smallest window did not shorten, so other traffic, jitter or a longer route causes
   * it. It temporarily replaces the base round trip, because backing off for it would starve the streams.
   */
  #foreign = { rttMs: 0, untilMs: -Infinity };
  readonly #pacing = { untilMs: -Infinity, nextAtMs: -Infinity, hasTimer: false };

  constructor(
    private readonly sendPing: () => void,
    private readonly nowMs: () => number,
    private readonly setTimer: (callback: () => void, afterMs: number) => void = (...args) => setTimeout(...args),
  ) {}

  /** The size into which a stream cuts its items. */
  get pieceBytes(): number {
    const pieces = this.#baseRttMs < QUEUE_MS_MIN ? SHORT_PATH_PIECES : PIECES_PER_WINDOW;
    return Math.max(PIECE_BYTES_MIN, Math.ceil(this.#windowBytes / pieces));
  }

  /** Called when a stream begins. If nothing is in flight, sends an empty ping to measure the base round trip. */
  onStream(): void {
    if (this.#pings.length === 0 && this.nowMs() - this.#round.startMs >= PROBE_PAUSE_MS) this.#charge(0);
  }

  /** True if a piece may be sent now. Otherwise `onAdmitted` is called when it may, in the order of asking. */
  admit(bytes: number, onAdmitted: () => void): boolean {
    const isOpen = this.#waiting.length === 0 && this.#maySend();
    if (isOpen) this.#charge(bytes);
    else this.#waiting.push({ bytes, onAdmitted });
    return isOpen;
  }

  /** Handles the pong for the oldest outstanding ping. */
  onPong(): void {
    const ping = this.#pings.shift();
    if (ping === undefined) return;
    const nowMs = this.nowMs();
    this.#flightBytes -= ping.bytes;
    if (nowMs - this.#period.startMs >= PERIOD_MS) this.#beginPeriod(nowMs);
    this.#period.rttMs = Math.min(this.#period.rttMs, nowMs - ping.sentAtMs);
    this.#round.rttMs = Math.min(this.#round.rttMs, nowMs - ping.sentAtMs);
    this.#round.rttMsMax = Math.max(this.#round.rttMsMax, nowMs - ping.sentAtMs);
    if (ping.sentAtMs >= this.#round.startMs) this.#endRound(nowMs);
    this.#admitWaiting();
  }

  #admitWaiting(): void {
    while (this.#waiting.length > 0 && this.#maySend()) {
      const { bytes, onAdmitted } = this.#waiting.shift()!;
      this.#charge(bytes);
      onAdmitted();
    }
  }

  /** Whether the next piece may be sent now. If only pacing holds it back, sets a timer for the waiting pieces. */
  #maySend(): boolean {
    if (this.#flightBytes >= this.#windowBytes) return false;
    const waitMs = this.#pacing.nextAtMs - this.nowMs();
    if (waitMs > 0 && !this.#pacing.hasTimer) {
      this.#pacing.hasTimer = true;
      this.setTimer(() => {
        this.#pacing.hasTimer = false;
        this.#admitWaiting();
      }, Math.ceil(waitMs));
    }
    return waitMs <= 0;
  }

  get #baseRttMs(): number {
    return Math.min(this.#period.rttMs, this.#period.earlierRttMs);
  }

  #charge(bytes: number): void {
    const nowMs = this.nowMs();
    if (this.#pings.length === 0 && nowMs - this.#period.startMs >= 2 * PERIOD_MS) this.#restart(nowMs);
    this.#pings.push({ sentAtMs: nowMs, bytes });
    this.#flightBytes += bytes;
    this.#round.peakBytes = Math.max(this.#round.peakBytes, this.#flightBytes);
    if (nowMs < this.#pacing.untilMs) {
      // A timer that fires a little late costs no throughput.
      const dueAtMs = Math.max(this.#pacing.nextAtMs, nowMs - QUEUE_MS_MIN);
      this.#pacing.nextAtMs = dueAtMs + this.#baseRttMs * bytes / this.#windowBytes;
    }
    this.sendPing();
  }

  /** Starts over after a long pause, because the network path may have changed. */
  #restart(nowMs: number): void {
    this.#windowBytes = FIRST_WINDOW_BYTES;
    this.#isStarting = true;
    this.#pacing.untilMs = -Infinity;
    this.#period = { startMs: nowMs, rttMs: Infinity, earlierRttMs: Infinity };
  }

  #beginPeriod(nowMs: number): void {
    this.#period = { startMs: nowMs, rttMs: Infinity, earlierRttMs: this.#period.rttMs };
    if (this.#waiting.length > 0) this.#resize(this.#windowBytes * DRAIN_FACTOR);
  }

  #endRound(nowMs: number): void {
    const { rttMs, rttMsMax, peakBytes } = this.#round;
    this.#round = { startMs: nowMs, rttMs: Infinity, rttMsMax: 0, peakBytes: this.#flightBytes };
    if (rttMs < this.#foreign.rttMs * DRAIN_FACTOR) this.#foreign.untilMs = -Infinity;
    const foreignMs = nowMs < this.#foreign.untilMs ? this.#foreign.rttMs : 0;
    const baseMs = Math.max(foreignMs, this.#baseRttMs);
    const targetMs = baseMs + Math.max(QUEUE_MS_MIN, baseMs * QUEUE_SHARE);
    const hasStalled = baseMs >= QUEUE_MS_MIN && rttMsMax > targetMs + baseMs;
    if (hasStalled) this.#pacing.untilMs = nowMs + PACED_MS;
    const factor = Math.min(hasStalled ? STALL_FACTOR : 2, Math.max(1 / 2, Math.sqrt(targetMs / rttMs)));
    const usedBytes = Math.min(this.#windowBytes, peakBytes);
    this.#stuckRounds = rttMs > targetMs && this.#windowBytes === WINDOW_BYTES_MIN ? this.#stuckRounds + 1 : 0;
    if (factor >= 1) {
      return this.#resize(Math.max(this.#windowBytes, usedBytes * (this.#isStarting ? START_FACTOR : factor)));
    }
    // Do not shrink the window if the streams used little of it, because they did not cause the queueing.
    if (usedBytes < Math.min(this.#windowBytes, 2 * FIRST_WINDOW_BYTES) / 2) return;
    const decrease = this.#isStarting ? DRAIN_FACTOR : factor;
    this.#isStarting = false;
    this.#resize(usedBytes * decrease);
    if (this.#stuckRounds >= STUCK_ROUNDS_MAX) this.#foreign = { rttMs, untilMs: nowMs + 2 * PERIOD_MS };
  }

  #resize(bytes: number): void {
    this.#windowBytes = Math.max(WINDOW_BYTES_MIN, bytes);
  }
}
