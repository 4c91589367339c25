/**
 * The record's extract of the owners' logs (`sent_log.ts`), with one span for each epoch that it knows. A log stays on its
 * node and forgets old epochs. The record lets a follower that was away for long find out that the data has lost its
 * writes, also if no owner asks it any more.
 */
import type { OwnerRecord, Position, Span } from "./owner_record.ts";
import { SPANS_MAX } from "./sent_log.ts";

/**
 * So many epochs let a reservation fit into the one block that an owner keeps for a full disk. A follower that was away
 * for more epochs can miss that the data has lost its writes.
 */
const EPOCHS_MAX = 29;

/** Returns the record's spans with the finished epochs of an owner's log, and with the `current` one. */
export function withLog(recorded: readonly Span[], log: readonly Span[], current: Span): Span[] {
  // A full log may have dropped a part of its oldest epoch.
  const partialEpoch = log.length === SPANS_MAX ? log[0]!.epoch : undefined;
  // A span from 0 stands for an epoch that the log does not know.
  const known = log.filter(({ epoch, first }) => first > 0 && epoch !== partialEpoch);
  const byEpoch = new Map(recorded.map((span) => [span.epoch, span]));
  for (const [epoch, spans] of Map.groupBy(known, ({ epoch }) => epoch)) {
    const first = Math.min(...spans.map((span) => span.first));
    const last = Math.max(...spans.map((span) => span.last));
    byEpoch.set(epoch, { epoch, first, last });
  }
  byEpoch.set(current.epoch, current);
  return [...byEpoch.values()].sort((one, other) => one.epoch - other.epoch).slice(-EPOCHS_MAX);
}

/** Whether the record shows that no owner of its data has sent a position. False for an epoch that it does not know. */
export function isUnrecorded({ sent = [] }: OwnerRecord, { epoch, counter }: Position): boolean {
  // These come from `counterOfOwner`, and not from a batch.
  if (counter === 0 || counter === Number.MAX_SAFE_INTEGER) return false;
  const span = sent.find((one) => one.epoch === epoch);
  return span !== undefined && (counter < span.first || counter > span.last);
}
