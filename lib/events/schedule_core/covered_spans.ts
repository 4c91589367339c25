import { MINUTE, SECOND } from "../../base/mod.ts";

/**
 * A time interval, including both ends, in which no occurrence of the schedule may run again. Lists of spans are
 * sorted.
 */
export interface Span {
  readonly fromMs: number;
  readonly toMs: number;
}

/** Returns a schedule's first occurrence after a time. */
export type Occurrences = (afterMs: number) => number;

/**
 * The maximum number of time spans in which a schedule's record remembers past runs. Beyond it, the two closest spans
 * are merged.
 */
export const SPANS_MAX = 8;
/**
 * The tolerance for a slow clock: a time that is at most this far before the start of a `Span` counts as inside the
 * span.
 */
export const SLOW_MS_MAX = 30 * SECOND;

/** Whether `wallMs` lies before all spans, which means that they were recorded by a clock that was ahead. */
export function isBeforeAll(spans: readonly Span[], wallMs: number): boolean {
  return spans.every(({ fromMs }) => fromMs > wallMs + SLOW_MS_MAX);
}

/** Returns the first occurrence after the last run, given that the time is `wallMs`. A result in the past is due. */
export function nextUncoveredMs(spans: readonly Span[], next: Occurrences, wallMs: number): number {
  const index = spans.findLastIndex(({ fromMs }) => fromMs <= wallMs + SLOW_MS_MAX);
  const later = spans[index + 1];
  let atMs = next(spans[index]?.toMs ?? wallMs);
  // Skip the missed occurrences if the clock has stepped back to just before a run or a deploy, which has superseded
  // them.
  if (later && atMs < wallMs - SLOW_MS_MAX && later.fromMs <= next(wallMs)) atMs = next(wallMs - SLOW_MS_MAX);
  for (const { fromMs, toMs } of spans) if (fromMs <= atMs && atMs <= toMs) atMs = next(toMs);
  return atMs;
}

/**
 * Returns the latest due occurrence, and the spans extended to cover it. Skipped occurrences stay uncovered, in case
 * the clock jumps back.
 */
export function takeDue(
  spans: readonly Span[],
  next: Occurrences,
  wallMs: number,
): { atMs: number; spans: Span[] } | undefined {
  const firstMs = nextUncoveredMs(spans, next, wallMs);
  if (firstMs > wallMs) return undefined;
  // Search backwards with a doubling window, because years of occurrences may have been missed.
  let windowMs = MINUTE;
  while (wallMs - windowMs > firstMs && next(wallMs - windowMs) > wallMs) windowMs *= 2;
  let atMs = Math.max(firstMs, wallMs - windowMs);
  for (let laterMs = next(atMs); laterMs <= wallMs; laterMs = next(atMs)) atMs = laterMs;
  const fromMs = atMs === firstMs ? spans.findLast(({ toMs }) => toMs < atMs)!.toMs : atMs;
  return { atMs, spans: withSpan(spans, { fromMs, toMs: atMs }) };
}

/** Returns the spans with `added` merged in. */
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
