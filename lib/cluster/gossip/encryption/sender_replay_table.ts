import { KeyedBuckets, setBounded } from "../../../base/mod.ts";
import { CLOCK_TOLERANCE_MS } from "../../../net/identity/mod.ts";
import type { DatagramHeader } from "./datagram_format.ts";
import { ReplayWindow } from "./replay_window.ts";

/**
 * The maximum number of senders tracked, which exceeds any cluster's size. Beyond it, the least recently heard sender
 * is evicted. Only authenticated datagrams add a sender.
 */
export const SENDERS_MAX = 16 * 1024;
/** The maximum datagrams per second from one sender. A busy member of a small cluster sends about 50. */
export const SENDER_RATE_MAX = 500;
/** The maximum burst of datagrams from one sender. */
export const SENDER_BURST_MAX = 1000;

/** Why a datagram of a known sender is refused. */
export type SenderRefusal = "old_boot" | "replayed" | "flood";

interface Sender {
  /** The sender's boot time, which identifies the run of the sender whose sequence numbers `window` tracks. */
  bootMs: number;
  window: ReplayWindow;
  /** The highest boot time and clock time received from the sender. */
  bootMsMax: number;
  clockMsMax: number;
}

type SenderHeader = Pick<DatagramHeader, "sender" | "bootMs" | "sequence" | "clockMs">;

/** Remembers what each sender has sent, and refuses repeated datagrams, those from before its restart, and floods. */
export class SenderTable {
  /** The senders by node id, least recently heard first. */
  readonly #senders = new Map<string, Sender>();
  readonly #rates = new KeyedBuckets(SENDER_RATE_MAX, SENDER_BURST_MAX, SENDERS_MAX);

  get size(): number {
    return this.#senders.size;
  }

  /** Records a datagram. Returns the reason to reject it, or undefined to accept it. */
  accept({ sender: id, bootMs, sequence, clockMs }: SenderHeader, nowMs: number): SenderRefusal | undefined {
    const known = this.#known(id, nowMs);
    if (known !== undefined && !mayBegin(known, bootMs, clockMs)) return "old_boot";
    const sender = known ?? { bootMs, window: new ReplayWindow(), bootMsMax: bootMs, clockMsMax: clockMs };
    if (bootMs !== sender.bootMs) {
      sender.bootMs = bootMs;
      sender.window = new ReplayWindow();
    }
    if (!sender.window.accept(sequence)) return "replayed";
    sender.bootMsMax = Math.max(sender.bootMsMax, bootMs);
    sender.clockMsMax = Math.max(sender.clockMsMax, clockMs);
    setBounded(this.#senders, id, sender, SENDERS_MAX);
    if (known === undefined) this.#rates.forget(id);
    return this.#rates.of(id, nowMs).take(nowMs) ? undefined : "flood";
  }

  /**
   * Returns a sender's replay state. Ignores a state whose times are too far in the future, since it was recorded
   * before the local clock was set back.
   */
  #known(id: string, nowMs: number): Sender | undefined {
    const known = this.#senders.get(id);
    if (known === undefined) return undefined;
    return Math.max(known.bootMsMax, known.clockMsMax) > nowMs + CLOCK_TOLERANCE_MS ? undefined : known;
  }
}

/**
 * Reports whether a datagram is from the sender's current boot or a later one. A boot with an earlier time, after the
 * clock was set back, is accepted once its clock exceeds every time received so far, since no replay can have such a
 * time.
 */
function mayBegin({ bootMs, bootMsMax, clockMsMax }: Sender, otherBootMs: number, clockMs: number): boolean {
  return otherBootMs === bootMs || otherBootMs > bootMsMax || clockMs > clockMsMax;
}
