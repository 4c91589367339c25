import { MS, SECOND } from "../../base/mod.ts";

/** A shorter sync is not worth a pause. */
const SYNC_MS_MIN = 2 * MS;
const PAUSE_MS_MAX = 50 * MS;
/** The answers have ended if none has come for this share of the sync's time. */
const QUIET_SHARE = 1 / 8;
/** A program without an answer for this long has no clients that wait at the gate. */
const UNUSED_MS = SECOND;
/** The indexes of the shared numbers. */
const ANSWERED_AT = 0;
const SYNCED_AT = 1;
const SYNC_MS = 2;
const SYNC_THREAD = 3;
const FIELDS = 4;

/**
 * Delays the first write after a sync while the program is answering, for at most as long as that sync took. A busy
 * database begins its next commit at once, and each answer after that write would wait for a round trip. The thread that
 * has synced is not delayed, since it has answered before it writes again.
 *
 * It only changes the order of events, so the two threads that share its memory need no lock.
 */
export class AnswerPause {
  readonly #shared: Float64Array;
  #pause: { readonly sinceMs: number; readonly syncMs: number } | undefined;

  constructor(readonly memory: SharedArrayBuffer = new SharedArrayBuffer(FIELDS * Float64Array.BYTES_PER_ELEMENT)) {
    this.#shared = new Float64Array(memory);
  }

  /** Notes an output of the program. */
  onAnswer(nowMs: number): void {
    this.#shared[ANSWERED_AT] = nowMs;
  }

  /** Notes that a thread's sync is about to continue. */
  onSynced(thread: number, beganAtMs: number, nowMs: number): void {
    this.#shared.set([nowMs, Math.min(PAUSE_MS_MAX, nowMs - beganAtMs), thread], SYNCED_AT);
  }

  /** Begins a pause if this write calls for one. */
  onWrite(thread: number, nowMs: number): void {
    const shared = this.#shared;
    const syncMs = this.#shared[SYNC_MS]!;
    shared[SYNC_MS] = 0;
    const isBusy = nowMs - shared[SYNCED_AT]! < syncMs && nowMs - shared[ANSWERED_AT]! < UNUSED_MS;
    if (isBusy && syncMs >= SYNC_MS_MIN && thread !== shared[SYNC_THREAD]) this.#pause ??= { sinceMs: nowMs, syncMs };
  }

  /** Whether writes have to wait. */
  isOn(nowMs: number): boolean {
    if (this.#pause === undefined) return false;
    const { sinceMs, syncMs } = this.#pause;
    const quietMs = nowMs - Math.max(sinceMs, this.#shared[ANSWERED_AT]!);
    if (quietMs >= syncMs * QUIET_SHARE || nowMs - sinceMs >= syncMs) this.#pause = undefined;
    return this.#pause !== undefined;
  }
}
