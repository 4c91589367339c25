import { parseDurationMs, UsageError } from "../../lib/base/mod.ts";

const TIME = /^(?:(\d{4}-\d\d-\d\d)[T ])?(\d\d?)(:\d\d(?::\d\d(?:\.\d+)?)?) ?(Z|[+-]\d\d:?\d\d)?$/;

/** The help of `--at`. */
export const TIME_FORMS = "10:42, 2026-03-01T10:42:07 or 5m (ago)";

/**
 * Parses the value of `--at`. A time without an offset is local, and a time of day means its most recent occurrence.
 * Throws UsageError.
 */
export function parsePastTime(text: string, now: Date = new Date()): Date {
  const agoMs = parseDurationMs(text.replace(/ ago$/, ""));
  const time = agoMs === undefined ? clockTime(text.trim().toUpperCase(), now) : new Date(now.getTime() - agoMs);
  if (time === undefined || Number.isNaN(time.getTime())) {
    throw new UsageError(`--at: expected a time such as ${TIME_FORMS}, found "${text}"`);
  }
  if (time > now) throw new UsageError(`--at: ${localTime(time)} is in the future`);
  return time;
}

/** Formats a time in the local time zone: "2026-03-01 10:42:07 +01:00". */
export function localTime(time: Date): string {
  const [clock, offset] = time.toTimeString().split(" ") as [string, string];
  return `${localDay(time)} ${clock} ${offset.slice(3, 6)}:${offset.slice(6)}`;
}

function localDay(time: Date): string {
  return [time.getFullYear(), time.getMonth() + 1, time.getDate()].map((part) => String(part).padStart(2, "0")).join(
    "-",
  );
}

function clockTime(text: string, now: Date): Date | undefined {
  const [, day, hour, rest, offset = ""] = TIME.exec(text) ?? [];
  if (hour === undefined) return undefined;
  const on = (date: string): Date => new Date(`${date}T${hour.padStart(2, "0")}${rest}${offset}`);
  // Check the day, because JavaScript would read 30 February as a day in March.
  if (day !== undefined) return new Date(day).toJSON()?.startsWith(day) ? on(day) : undefined;
  return [1, 0, -1, -2].map((days) =>
    on(localDay(new Date(now.getFullYear(), now.getMonth(), now.getDate() + days, 12)))
  ).find((time) => time <= now);
}
