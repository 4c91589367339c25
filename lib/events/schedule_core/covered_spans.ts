import { MINUTE, SECOND } from "../../base/mod.ts";

/** A stretch of time in which no occurrence may run again, with both ends. A list of them is sorted. */
export interface Span {
  readonly fromMs: number;
  readonly toMs: number;
}

/** The first occurrence after a time. */
export type Occurrences = (afterMs: number) => number;

/** Beyond this number, the two spans that are closest become one. */
export const SPANS_MAX = 8;
/** A clock that is at most this far behind the start of a span counts as inside it. */
export const SLOW_MS_MAX = 30 * SECOND;

/** Whether a clock shows a time before all spans: they were made by one that was ahead. */
export function isBeforeAll(spans: readonly Span[], wallMs: number): boolean {
  return spans.every(({ fromMs }) => fromMs > wallMs + SLOW_MS_MAX);
}

/** The occurrence that follows the last run, as a clock at `wallMs` sees it. It lies in the past if it is due. */
export function nextUncoveredMs(spans: readonly Span[], next: Occurrences, wallMs: number): number {
  const index = spans.findLastIndex(({ fromMs }) => fromMs <= wallMs + SLOW_MS_MAX);
  const later = spans[index + 1];
  let atMs = next(spans[index]?.toMs ?? wallMs);
  // The clock has stepped back to just before a run or a deploy, which has superseded the missed occurrences.
  if (later && atMs < wallMs - SLOW_MS_MAX && later.fromMs <= next(wallMs)) atMs = next(wallMs - SLOW_MS_MAX);
  for (const { fromMs, toMs } of spans) if (fromMs <= atMs && atMs <= toMs) atMs = next(toMs);
  return atMs;
}

/** The latest occurrence that is due, and the spans with it. Earlier ones stay a gap, in case the clock comes back. */
export function takeDue(
  spans: readonly Span[],
  next: Occurrences,
  wallMs: number,
): { atMs: number; spans: Span[] } | undefined {
  const firstMs = nextUncoveredMs(spans, next, wallMs);
  if (firstMs > wallMs) return undefined;
  // A doubling window, because years of minutes may have been missed.
  let windowMs = MINUTE;
  while (wallMs - windowMs > firstMs && next(wallMs - windowMs) > wallMs) windowMs *= 2;
  let atMs = Math.max(firstMs, wallMs - windowMs);
  for (let laterMs = next(atMs); laterMs <= wallMs; laterMs = next(atMs)) atMs = laterMs;
  const fromMs = atMs === firstMs ? spans.findLast(({ toMs }) => toMs < atMs)!.toMs : atMs;
  return { atMs, spans: withSpan(spans, { fromMs, toMs: atMs }) };
}

/** The spans with one more. */
export function withSpan(spans: readonly Span[], added: Span): Span[] {
  const all = [...spans, added].sort((a, b) => a.fromMs - b.fromMs);
  for (;;) {
    const gapsMs = all.slice(1).map(({ fromMs }, index) => fromMs - all[index]!.toMs);
    const leastMs = Math.min(...gapsMs);
    if (leastMs > 0 && all.length <= SPANS_MAX) return all;
    const index = gapsMs.indexOf(leastMs);
    all.splice(index, 2, { fromMs: all[index]!.fromMs, toMs: Math.max(all[index]!.toMs, all[index + 1]!.toMs) });
  }
}
