import { DAY, HOUR, MINUTE, parseDurationMs, SECOND, TIMER_MS_MAX, UsageError } from "../../lib/base/mod.ts";
import { durationReading } from "../../lib/host/toml/mod.ts";
import { warn } from "../terminal/warn.ts";

/** Parses a duration such as `500ms`, `2s` or `1h30m` into milliseconds, up to the longest timer delay. */
export const parseDuration = durationWithin(0, TIMER_MS_MAX);

/** Returns a parser for durations between two bounds. Its error names the violated bound. */
export function durationWithin(minMs: number, maxMs: number): (text: string) => number {
  return (text) => {
    const found = parseDurationMs(text);
    if (found === undefined) throw new UsageError(`expected a duration such as 500ms, 2s or 1h30m, found "${text}"`);
    const reading = durationReading(text);
    if (reading !== undefined) warn([reading]);
    if (found < minMs) throw new UsageError(`expected at least ${formatDuration(minMs)}, found "${text}"`);
    if (found > maxMs) throw new UsageError(`expected at most ${formatDuration(maxMs)}, found "${text}"`);
    return found;
  };
}

/** Formats a duration: `850 ms`, `12 s`, `3 m 20 s`, `5 h 10 m`, `12 d 4 h`. */
export function formatDuration(durationMs: number): string {
  if (durationMs < SECOND) return `${Math.round(durationMs)} ms`;
  if (durationMs < MINUTE) return `${Math.floor(durationMs / SECOND)} s`;
  if (durationMs < HOUR) return `${Math.floor(durationMs / MINUTE)} m ${Math.floor((durationMs % MINUTE) / SECOND)} s`;
  if (durationMs < DAY) return `${Math.floor(durationMs / HOUR)} h ${Math.floor((durationMs % HOUR) / MINUTE)} m`;
  return `${Math.floor(durationMs / DAY)} d ${Math.floor((durationMs % DAY) / HOUR)} h`;
}

/** A latency with three digits: `0.84 us`, `8.31 us`, `120 us`, `4.20 ms`, `1.50 s`. */
export function formatMicros(micros: number): string {
  if (micros < 1000) return `${threeDigits(micros)} us`;
  if (micros < 1_000_000) return `${threeDigits(micros / 1000)} ms`;
  return `${threeDigits(micros / 1_000_000)} s`;
}

function threeDigits(value: number): string {
  return value >= 100 ? value.toFixed(0) : value >= 10 ? value.toFixed(1) : value.toFixed(2);
}
