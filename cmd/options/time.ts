/** Parses the values of `--since`, `--until` and `--at`: an age, or a time of `calendar_time.ts`. */
import { DAY, MS, parseDurationMs, SECOND, UsageError } from "../../lib/base/mod.ts";
import { durationReading } from "../../lib/host/toml/mod.ts";
import { warn } from "../terminal/warn.ts";
import { type CalendarTime, dayAt, parseCalendarTime } from "./calendar_time.ts";

/** Examples of times, for help texts and errors. */
export const TIME_FORMS = "10:42, yesterday, 2026-03-01 2pm or 5m (ago)";

/** A period that includes both of its ends. */
export interface TimeRange {
  readonly since?: Date;
  readonly until?: Date;
}

/** The first and the last millisecond that a time can mean. */
interface Period {
  readonly firstMs: number;
  readonly lastMs: number;
}

/** A parsed value. An age is a period already. */
type Time = CalendarTime | Period;

/**
 * Parses the value of `--at`. A day means its start, and a time of day its most recent occurrence. Throws UsageError.
 */
export function parsePastTime(text: string, now: Date = new Date()): Date {
  const { firstMs } = latestPeriod(parseTime("--at", text, now), now.getTime());
  if (Number.isNaN(new Date(firstMs).getTime())) throw noTimeError("--at", text);
  return pastDate("--at", firstMs, now);
}

/**
 * Parses the values of `--since` and `--until`. `until` includes the whole day or second that it names, and may lie in
 * the future. A time of day takes its day from the other end, so 23:00 to 02:00 is one night. Throws UsageError.
 */
export function parseTimeRange(
  texts: { readonly since?: string | undefined; readonly until?: string | undefined },
  now: Date = new Date(),
): TimeRange {
  const nowMs = now.getTime();
  const start = texts.since === undefined ? undefined : parseTime("--since", texts.since, now);
  const end = texts.until === undefined ? undefined : parseTime("--until", texts.until, now);
  const startByMs = end && "zone" in end && end.day ? Math.min(latestPeriod(end, nowMs).lastMs, nowMs) : nowMs;
  const since = start && pastDate("--since", Math.max(0, latestPeriod(start, startByMs).firstMs), now);
  if (end === undefined) return { ...since && { since } };
  const hasClock = start !== undefined && "zone" in start && start.clockMs !== undefined;
  const { lastMs } = since && hasClock ? nextPeriod(end, since.getTime()) : latestPeriod(end, nowMs);
  const until = new Date(Math.max(0, lastMs));
  if (since && until < since) {
    throw new UsageError(`--until: ${localTime(until)} is before --since, ${localTime(since)}`);
  }
  return { ...since && { since }, until };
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

function parseTime(option: string, text: string, now: Date): Time {
  const age = text.trim().replace(/\sago$/i, "");
  const ageMs = text.trim().toLowerCase() === "now" ? 0 : parseDurationMs(age);
  const reading = durationReading(age);
  if (reading !== undefined) warn([reading]);
  if (ageMs !== undefined) return { firstMs: now.getTime() - ageMs, lastMs: now.getTime() - ageMs };
  const time = parseCalendarTime(text, now.getTime());
  if (time === undefined) throw noTimeError(option, text);
  return time;
}

function noTimeError(option: string, text: string): UsageError {
  return new UsageError(`${option}: expected a time such as ${TIME_FORMS}, found "${text}"`);
}

function pastDate(option: string, timeMs: number, now: Date): Date {
  const time = new Date(timeMs);
  if (time > now) throw new UsageError(`${option}: ${localTime(time)} is in the future`);
  return time;
}

/** Returns the last occurrence that begins by `byMs`, or else the only one. */
function latestPeriod(time: Time, byMs: number): Period {
  const periods = periodsAround(time, byMs);
  return periods.findLast(({ firstMs }) => firstMs <= byMs) ?? periods[0]!;
}

/** Returns the first occurrence that ends after `afterMs`, or else the only one. */
function nextPeriod(time: Time, afterMs: number): Period {
  const periods = periodsAround(time, afterMs);
  return periods.find(({ lastMs }) => lastMs > afterMs) ?? periods[0]!;
}

/** Returns the occurrences of a time in order. Only a time of day has several. */
function periodsAround(time: Time, nearMs: number): Period[] {
  if (!("zone" in time)) return [time];
  const days = time.day ? [time.day] : [-2, -1, 0, 1].map((days) => dayAt(nearMs, time.zone).add({ days }));
  return days.map((day) => periodOn(day, time));
}

/** When daylight saving repeats a time, the period spans both. A skipped time is read by the clock before the change. */
function periodOn(day: Temporal.PlainDate, { clockMs, isWholeSecond, zone }: CalendarTime): Period {
  const instantMs = (milliseconds: number, disambiguation: "compatible" | "later"): number =>
    day.toPlainDateTime().add({ milliseconds }).toZonedDateTime(zone, { disambiguation }).epochMilliseconds;
  const lastMs = clockMs === undefined
    ? instantMs(DAY, "compatible") - MS
    : instantMs(clockMs, "later") + (isWholeSecond ? SECOND - MS : 0);
  return { firstMs: instantMs(clockMs ?? 0, "compatible"), lastMs };
}
