/** The grammar of dates and times of day. `time.ts` decides which instant they mean. */
import { CellError, orElse } from "../../lib/base/mod.ts";

/** A day, a time of day, or both. */
export interface CalendarTime {
  readonly day: Temporal.PlainDate | undefined;
  /** The reading of the wall clock, in milliseconds after 00:00. */
  readonly clockMs: number | undefined;
  /** Whether the time of day has seconds, but no fraction. */
  readonly isWholeSecond: boolean;
  /** The name or the offset of the time zone. */
  readonly zone: string;
}

const MONTHS = "january february march april may june july august september october november december".split(" ");
const WEEKDAYS = "monday tuesday wednesday thursday friday saturday sunday".split(" ");
const NAMED_DAY = ["today", "yesterday", ...WEEKDAYS].join("|");
const DAY = String.raw`${NAMED_DAY}|\d{4}-\d\d-\d\d|\d\d? [a-z]{3,9}(?: \d{4})?`;
const CLOCK = String.raw`(\d\d?)(?::(\d\d)(?::(\d\d)(\.\d+)?)?)? ?([ap]m)?`;
const ZONE = String.raw`z|[+-]\d\d(?::?\d\d)?|(?<= )[a-z][\w/+-]+`;
const TIME = new RegExp(`^(?:(${DAY})(?:t|,? | at |$))?(?:${CLOCK})? ?(${ZONE})?$`);

/** Rewrites other spellings into the one of `TIME`. */
const SPELLINGS: readonly (readonly [RegExp, string])[] = [
  // Schedules print the distance from now after a time.
  [/ \((?:in [\w ]+|[\w ]+ ago)\)$/, ""],
  // The names of folders that Cell sets aside and the ids of scheduled runs have no colons, and are in UTC.
  [/^(\d{4})(\d\d)(\d\d)t(\d\d)(\d\d)z?$/, "$1-$2-$3 $4:$5z"],
  [/^(\d{4})(\d\d)(\d\d)t(\d\d)(\d\d)([\d.]+)z$/, "$1-$2-$3 $4:$5:$6z"],
  [/t(\d\d)-(\d\d)-(\d\d)[.-](\d{3})z?$/, " $1:$2:$3.$4z"],
  // People copy times from other logs. journalctl puts the month first, Go names the zone after its offset, and Python
  // puts a comma before the milliseconds.
  [new RegExp(String.raw`^(?!${NAMED_DAY})([a-z]{3,9}) (\d\d?),?(?= |$)`), "$2 $1"],
  [/( [+-]\d{4}) [a-z]{3,5}$/, "$1"],
  [/(:\d\d:\d\d),(?=\d)/, "$1."],
  [/\bnoon\b/, "12:00"],
  [/\bmidnight\b/, "00:00"],
  [new RegExp(`^(.+) (${NAMED_DAY})$`), "$2 $1"],
];

/** Parses a day, a time of day or both, in the local zone unless one follows. Returns undefined for other text. */
export function parseCalendarTime(text: string, nowMs: number): CalendarTime | undefined {
  const plain = text.trim().toLowerCase().replace(/\s+/g, " ");
  const spelled = SPELLINGS.reduce((rest, [from, to]) => rest.replace(from, to), plain);
  const [, dayText, hour, minute, second, fraction, half, zoneText] = TIME.exec(spelled) ?? [];
  // A bare number may be an hour, or a duration without its unit.
  if (hour === undefined ? dayText === undefined : (minute ?? half) === undefined) return undefined;
  const zone = zoneText === "z" ? "UTC" : zoneText ?? localZone();
  const clockMs = hour === undefined
    ? undefined
    : Date.parse(`1970-01-01T${hourOfDay(Number(hour), half)}:${minute ?? "00"}:${second ?? "00"}${fraction ?? ""}Z`);
  if (Number.isNaN(clockMs)) return undefined;
  // Temporal throws for a zone or a day that does not exist.
  return orElse(() => {
    const today = dayAt(nowMs, zone);
    const day = dayText === undefined ? undefined : parseDay(dayText, today);
    return { day, clockMs, isWholeSecond: second !== undefined && fraction === undefined, zone };
  }, undefined);
}

/** Throws INVALID_ARGUMENT if `TZ` is a rule such as JST-9. The runtime takes that for UTC, so times would be hours off. */
function localZone(): string {
  const zone = Temporal.Now.timeZoneId();
  const rule = process.env["TZ"] ?? "";
  if (zone !== "UTC" || !/^[^/]*[1-9]/.test(rule)) return zone;
  const advice = "Set TZ to a name such as Europe/Berlin, or end the time with an offset such as +01:00";
  throw new CellError("INVALID_ARGUMENT", `reading a local time: TZ=${rule} names no time zone. ${advice}`);
}

/** Returns the date of an instant in a time zone. */
export function dayAt(timeMs: number, zone: string): Temporal.PlainDate {
  return Temporal.Instant.fromEpochMilliseconds(timeMs).toZonedDateTimeISO(zone).toPlainDate();
}

/** Returns the two digits of the 24-hour clock; empty for an hour such as 13pm. */
function hourOfDay(hour: number, half: string | undefined): string {
  if (half !== undefined && (hour < 1 || hour > 12)) return "";
  return String(half === undefined ? hour : hour % 12 + (half === "pm" ? 12 : 0)).padStart(2, "0");
}

/** A day without a year, such as the dashboard's "3 Sept", lies within the last year. A weekday is its latest, which may be today. */
function parseDay(text: string, today: Temporal.PlainDate): Temporal.PlainDate {
  if (text === "today") return today;
  if (text === "yesterday") return today.subtract({ days: 1 });
  if (WEEKDAYS.includes(text)) return today.subtract({ days: (today.dayOfWeek + 6 - WEEKDAYS.indexOf(text)) % 7 });
  const [digits, name, yearText] = text.split(" ");
  if (name === undefined) return Temporal.PlainDate.from(text);
  const day = Number(digits);
  const month = MONTHS.findIndex((month) => month.startsWith(name)) + 1;
  const isAhead = (month - today.month || day - today.day) > 0;
  return new Temporal.PlainDate(Number(yearText ?? today.year - (isAhead ? 1 : 0)), month, day);
}
