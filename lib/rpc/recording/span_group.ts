import { MS } from "../../base/mod.ts";

/** A span that lasts this long is slow, unless it is a stream. */
export const SLOW_MS = 500 * MS;

/** The facts that make a span or a trace failed or slow. */
export interface SpanOutcome {
  readonly service: string;
  readonly code: string;
  readonly durationMs: number;
  readonly isStream: boolean;
}

/** Whether a span's code is a failure. Cancelling is the normal end of a stream, a hedged attempt or a page load. */
export function isFailure(code: string): boolean {
  return code !== "OK" && code !== "CANCELLED";
}

/**
 * The group of a failed or slow span: its service with its error code, or with the power of ten of its duration.
 * Undefined for an ordinary span. Groups share each bound evenly, so a frequent failure cannot displace a rare one.
 */
export function groupOf({ service, code, durationMs, isStream }: SpanOutcome): string | undefined {
  if (isFailure(code)) return `${service} ${code}`;
  return durationMs < SLOW_MS || isStream ? undefined : `${service} ${Math.floor(Math.log10(durationMs))}`;
}

/** Up to `count` failed or slow ones of `outcomes`, which are oldest first: the latest of each group in turn. */
export function latestOfEachGroup<T extends SpanOutcome>(outcomes: readonly T[], count: number): T[] {
  const groups = Map.groupBy(outcomes.toReversed(), groupOf);
  groups.delete(undefined);
  return [...groups.values()].flatMap((group) => group.map((outcome, turn) => ({ outcome, turn })))
    .sort((a, b) => a.turn - b.turn).slice(0, count).map(({ outcome }) => outcome);
}
