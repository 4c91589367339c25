import { DAY, HOUR, MINUTE, MS, SECOND } from "./unit_constants.ts";

/** The units from the largest to the smallest, as people write them. */
const UNITS: readonly (readonly [names: readonly string[], ms: number])[] = [
  [["y", "yr", "yrs", "year", "years"], 365 * DAY],
  [["w", "wk", "wks", "week", "weeks"], 7 * DAY],
  [["d", "day", "days"], DAY],
  [["h", "hr", "hrs", "hour", "hours"], HOUR],
  [["m", "min", "mins", "minute", "minutes"], MINUTE],
  [["s", "sec", "secs", "second", "seconds"], SECOND],
  [["ms", "msec", "millisecond", "milliseconds"], MS],
  [["us", "µs", "μs", "microsecond", "microseconds"], MS / 1000],
];
const PART = /(\d+(?:\.\d+)?)\s*([a-zµμ]+)\s*/gy;

/** The maximum delay of a timer: 31 bits of milliseconds, or 24 days. */
export const TIMER_MS_MAX = 2 ** 31 - 1;

/**
 * Parses a duration such as `500ms`, `2s`, `1.5 m`, `1h30m` or `5 minutes` into milliseconds. Units must be in
 * descending order. A year has 365 days. Returns undefined for invalid or empty text.
 */
export function parseDurationMs(text: string): number | undefined {
  let total = 0;
  let length = 0;
  let last = -1;
  for (const [part, digits, name = ""] of text.trim().toLowerCase().matchAll(PART)) {
    const unit = UNITS.findIndex(([names]) => names.includes(name));
    if (unit <= last) return undefined;
    total += Number(digits) * UNITS[unit]![1];
    length += part.length;
    last = unit;
  }
  return length === text.trim().length && total > 0 && total < Infinity ? total : undefined;
}

/** Milliseconds of a duration such as "10m", or of a number of them; undefined for anything else. */
export function durationMsOf(duration: unknown): number | undefined {
  if (typeof duration === "string") return /^0+\s*(ms|[smhd])?$/.test(duration) ? 0 : parseDurationMs(duration);
  return Number.isFinite(duration) ? Math.max(0, duration as number) : undefined;
}
