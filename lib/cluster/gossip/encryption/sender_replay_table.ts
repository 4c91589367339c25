import { KeyedBuckets, setBounded } from "../../../base/mod.ts";
import { CLOCK_TOLERANCE_MS } from "../../../net/identity/mod.ts";
import type { DatagramHeader } from "./datagram_format.ts";
import { ReplayWindow } from "./replay_window.ts";

/**
 * Senders whose sequence numbers are remembered: more than a cluster has members. When one more comes, who was heard least
 * recently is forgotten. Only who knows a key of the cluster gets in here at all.
 */
export const SENDERS_MAX = 16 * 1024;
/** Datagrams of one sender per second: a member of a small cluster that is busy sends some 50. */
export const SENDER_RATE_MAX = 500;
/** Datagrams of one sender at once. */
export const SENDER_BURST_MAX = 1000;

/** Why a datagram of a known sender is refused. */
export type SenderRefusal = "old_boot" | "replayed" | "flood";

interface Sender {
  /** Whose numbers the window is about. */
  bootMs: number;
  window: ReplayWindow;
  /** The latest that were heard. */
  bootMsMax: number;
  clockMsMax: number;
}

type SenderHeader = Pick<DatagramHeader, "sender" | "bootMs" | "sequence" | "clockMs">;

/** Remembers what each sender has sent, and refuses repeated datagrams, those from before its restart, and floods. */
export class SenderTable {
  /** The one heard least recently comes first. */
  readonly #senders = new Map<string, Sender>();
  readonly #rates = new KeyedBuckets(SENDER_RATE_MAX, SENDER_BURST_MAX, SENDERS_MAX);

  get size(): number {
    return this.#senders.size;
  }

  /** Takes note of a datagram. Undefined when it may be used. */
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

  /** What was heard when the clock here was far ahead says nothing about now. */
  #known(id: string, nowMs: number): Sender | undefined {
    const known = this.#senders.get(id);
    if (known === undefined) return undefined;
    return Math.max(known.bootMsMax, known.clockMsMax) > nowMs + CLOCK_TOLERANCE_MS ? undefined : known;
  }
}

/**
 * Whether a datagram is of the boot that is heard, or of a later one. A boot that is earlier by its own time, because its clock
 * was set back before it, may begin once that clock has passed all that was heard: no record of before has such a time.
 */
function mayBegin({ bootMs, bootMsMax, clockMsMax }: Sender, otherBootMs: number, clockMs: number): boolean {
  return otherBootMs === bootMs || otherBootMs > bootMsMax || clockMs > clockMsMax;
}
