/**
 * An owner's log of the positions that it has sent to its followers. The owner of reserved data syncs its files and
 * then the log before it completes a batch. After any crash the log therefore covers each follower's position, and the
 * files have that follower's writes. A position outside the log proves that the owner's disk has gone back.
 *
 * An owner that boots from an image uses epochs for a second time. The counters of an epoch begin at a random number,
 * so that the positions still differ. A span that is logged in advance covers a lost position once in 4,096 times.
 */
import type { Capture } from "../capture/mod.ts";
import { type Claim, isReserved, type OwnerRecord, type Position, type Span } from "./owner_record.ts";
import type { ReplicaPorts, SentLog } from "./ports.ts";

/** The log keeps this many spans, which fit into one disk sector. */
export const SPANS_MAX = 20;
/** More tickets than an owner issues in one epoch. */
const SPAN_COUNTERS = 2 ** 36;

/** Whether a position is missing in the log. False for one from before the log began. */
export function isUnsent({ spans }: Pick<SentLog, "spans">, { epoch, counter }: Position): boolean {
  const [oldest] = spans;
  return oldest !== undefined && (epoch - oldest.epoch || counter - oldest.first) >= 0 &&
    !covers(spans, epoch, counter);
}

/**
 * Logs the epoch of a claim. The log goes on while the data has had no other owner, so that the epochs which a disk has
 * lost are still missing after a restart. Reserved data logs its epoch with the first batch.
 */
export async function beginLog(ports: ReplicaPorts, { record, unusedEpoch }: Claim): Promise<void> {
  if (isReserved(record)) return;
  const first = randomCounter(ports);
  const span = { epoch: record.epoch, first, last: first + SPAN_COUNTERS - 1 };
  await ports.disk.sent.update((spans) => {
    if (unusedEpoch === undefined) return [span];
    const epoch = unusedEpoch - 1;
    if (spans.some((earlier) => earlier.epoch === epoch)) return withSpan(spans, span);
    // Another node or Cell 0.2.0 may have sent any position of an epoch that is not in the log.
    return [{ epoch, first: 0, last: Number.MAX_SAFE_INTEGER }, span];
  });
}

/** Gives the batches of one epoch their counters. Data that is not reserved logs a whole span in advance. */
export class BatchCounters {
  readonly #epoch: number;
  /** Where the epoch's first span begins. */
  readonly #start: number;
  #first: number;
  #isReserved: boolean;
  /** The highest counter of a batch that may have been sent. */
  #highest = 0;
  #isTrimming = false;

  /** Call `beginLog` first. */
  constructor(private readonly ports: ReplicaPorts, private readonly capture: Capture, claimed: OwnerRecord) {
    this.#epoch = claimed.epoch;
    this.#isReserved = isReserved(claimed);
    this.#start = this.#isReserved ? randomCounter(ports) : ports.disk.sent.spans.at(-1)!.first;
    this.#first = this.#start;
  }

  /** Covers the epoch's counters, also the future ones unless a reservation begins or ends more than once. */
  get outlook(): Span {
    // The present span, that of a change which `next` has not seen yet, and that of one further change.
    return { epoch: this.#epoch, first: this.#start, last: this.#first + 3 * SPAN_COUNTERS - 1 };
  }

  /** Returns a batch's counter. Await `log` after reading the batch, and before sending its last piece. */
  next(record: OwnerRecord, ticket: number): { counter: number; log(): Promise<void> } {
    if (isReserved(record) !== this.#isReserved) this.#first += SPAN_COUNTERS;
    this.#isReserved = isReserved(record);
    const first = this.#first;
    const counter = this.#first + ticket;
    const last = this.#isReserved ? counter : first + SPAN_COUNTERS - 1;
    return { counter, log: () => this.#log({ epoch: record.epoch, first, last }, counter) };
  }

  /**
   * Takes back the counters that were logged in advance; the next batch logs them again. Call it while no follower
   * answers. An owner that was restored with its memory then recognizes its lost batches even after a restart. Never throws.
   */
  async trimLog(): Promise<void> {
    const { sent } = this.ports.disk;
    const lastOf = ({ first }: Span): number => Math.max(first, this.#highest);
    const isAhead = (span: Span): boolean => span.epoch === this.#epoch && span.last > lastOf(span);
    if (this.#isTrimming || !sent.spans.some(isAhead)) return;
    this.#isTrimming = true;
    try {
      await sent.update((spans) => spans.map((span) => isAhead(span) ? { ...span, last: lastOf(span) } : span));
    } catch {
      // The longer span is still true, and the next call tries again.
    } finally {
      this.#isTrimming = false;
    }
  }

  async #log(span: Span, counter: number): Promise<void> {
    const { sent } = this.ports.disk;
    this.#highest = Math.max(this.#highest, counter);
    // During a trim, and after a failed one, `sent.spans` has the longer span while the disk may have the shorter one.
    if (!this.#isTrimming && !sent.isInDoubt && covers(sent.spans, span.epoch, span.last)) return;
    await this.capture.syncToDisk();
    await sent.update((spans) => withSpan(spans, span));
  }
}

function randomCounter({ randomId }: ReplicaPorts): number {
  return SPAN_COUNTERS + parseInt(randomId().slice(0, 8), 16) * 2 ** 16;
}

function covers(spans: readonly Span[], epoch: number, counter: number): boolean {
  return spans.some((span) => span.epoch === epoch && span.first <= counter && counter <= span.last);
}

function withSpan(spans: readonly Span[], span: Span): readonly Span[] {
  if (covers(spans, span.epoch, span.last)) return spans;
  const index = spans.findIndex(({ epoch, first }) => epoch === span.epoch && first === span.first);
  return index < 0 ? [...spans, span].slice(-SPANS_MAX) : spans.with(index, span);
}
