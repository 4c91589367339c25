import { succeeds } from "../../base/mod.ts";

/** A span of the week, such as `Mon-Fri 08:00-18:00`. */
export interface Hours {
  /** The weekdays on which the time span begins; Monday is 0. */
  readonly days: ReadonlySet<number>;
  /** The start, in minutes since midnight. If `until` is not later, the span ends on the next day. */
  readonly from: number;
  readonly until: number;
}

const DAYS = ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"];
const DAY_MINUTES = 24 * 60;
const TIMES = /(?:^|\s)(\d{1,2})(?::(\d\d))?-(\d{1,2})(?::(\d\d))?$/;

/** Reads `08:00-18:00`, `Mon-Fri 8-18`, `22:00-06:00` or `Sat,Sun`, in any letter case. Undefined for other text. */
export function parseHours(text: string): Hours | undefined {
  const plain = text.trim().toLowerCase().replace(/\s*[-–]\s*/g, "-").replace(/\s*,\s*/g, ",");
  const times = TIMES.exec(plain);
  const dayText = plain.slice(0, times?.index).trim();
  const days = dayText === "" && times !== null ? [...DAYS.keys()] : dayText.split(",").flatMap(daysOf);
  const [from, until] = times === null
    ? [0, DAY_MINUTES]
    : [minuteOf(times[1], times[2]), minuteOf(times[3], times[4])];
  const isValid = !days.includes(-1) && from < DAY_MINUTES && until <= DAY_MINUTES && from !== until;
  return isValid ? { days: new Set(days), from, until } : undefined;
}

/** The text of a span, which `parseHours` reads back. */
export function formatHours({ days, from, until }: Hours): string {
  const two = (count: number): string => String(count).padStart(2, "0");
  const times = [from, until].map((minute) => `${two(Math.floor(minute / 60))}:${two(minute % 60)}`);
  const names = [...days].sort().map((day) => {
    const isInsideRange = days.has(day - 1) && days.has(day + 1);
    return isInsideRange ? "-" : DAYS[day]!.slice(0, 3).replace(/./, (letter) => letter.toUpperCase());
  });
  return `${names.join().replace(/,(-,)+/g, "-")} ${times.join("-")}`;
}

/** Whether the runtime knows a time zone, such as `Europe/Berlin`. */
export function isTimeZone(name: string): boolean {
  return succeeds(() => clockOf(name));
}

/**
 * Returns the highest minimum replica count among the weekly time spans in `table` that contain `date`; undefined if
 * none does.
 */
export function minimumAt(table: Readonly<Record<string, number>>, timeZone: string, date: Date): number | undefined {
  const parts = Object.fromEntries(clockOf(timeZone).formatToParts(date).map(({ type, value }) => [type, value]));
  const day = dayOf(parts["weekday"]!.toLowerCase());
  const minute = minuteOf(parts["hour"], parts["minute"]);
  const holds = ({ days, from, until }: Hours): boolean =>
    from < until
      ? days.has(day) && minute >= from && minute < until
      : (days.has(day) && minute >= from) || (days.has((day + 6) % 7) && minute < until);
  const counts = Object.entries(table).flatMap(([text, count]) => {
    const hours = parseHours(text);
    return hours !== undefined && holds(hours) ? [count] : [];
  });
  return counts.length === 0 ? undefined : Math.max(...counts);
}

function clockOf(timeZone: string): Intl.DateTimeFormat {
  const fields = { weekday: "long", hour: "numeric", minute: "numeric", hourCycle: "h23" } as const;
  return new Intl.DateTimeFormat("en-US", { timeZone, ...fields });
}

/** The days of `mon` or `fri-mon`; -1 stands for an unknown one. */
function daysOf(text: string): number[] {
  const [first = -1, last = first, ...rest] = text.split("-").map(dayOf);
  if (first === -1 || last === -1 || rest.length > 0) return [-1];
  return Array.from({ length: (last - first + 7) % 7 + 1 }, (_, index) => (first + index) % 7);
}

function dayOf(name: string): number {
  return name.length < 2 ? -1 : DAYS.findIndex((day) => day.startsWith(name));
}

function minuteOf(hour: string | undefined, minute = "0"): number {
  return Number(minute) < 60 ? Number(hour) * 60 + Number(minute) : Infinity;
}
