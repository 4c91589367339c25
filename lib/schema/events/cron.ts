import { HOUR, jsonText, MINUTE, succeeds } from "../../base/mod.ts";
import { FIELDS, withoutWrapping } from "./cron_fields.ts";
import type { OptionProblem } from "./handler_options.ts";

/** When a method runs. */
export interface CronRule {
  readonly cron: string;
  /** @default "UTC" */
  readonly timeZone?: string | undefined;
}

/** The largest clock change of any time zone. */
const CLOCK_CHANGE_MS_MAX = 2 * HOUR;
/** A cache of formatters by time zone, because creating one is slow. */
const offsetFormats = new Map<string, Intl.DateTimeFormat>();

/** The first occurrence after a time; Infinity if there is none. The rule must have no `cronProblem`. */
export function nextOccurrenceMs({ cron, timeZone = "UTC" }: CronRule, afterMs: number): number {
  const expression = withoutWrapping(cron);
  // Asked just after the clocks went forward, Bun omits the run that makes up for a skipped time. So the search begins earlier.
  let atMs = timeZone === "UTC" ? afterMs : afterMs - CLOCK_CHANGE_MS_MAX;
  while (atMs <= afterMs) atMs = Bun.cron.parse(expression, atMs, { tz: timeZone })?.getTime() ?? Infinity;
  return timeZone === "UTC" ? atMs : Math.min(atMs, nextSkippedMs(cron, timeZone, afterMs));
}

/**
 * Returns when to run the next occurrence whose local time was just skipped by a daylight-saving change, using the old
 * UTC offset; Infinity if there is none. Bun itself finds only the first such occurrence.
 */
function nextSkippedMs(cron: string, timeZone: string, afterMs: number): number {
  const oldMs = offsetMs(timeZone, afterMs - CLOCK_CHANGE_MS_MAX);
  const skippedMs = offsetMs(timeZone, afterMs) - oldMs;
  if (skippedMs <= 0) return Infinity;
  const atMs = nextOccurrenceMs({ cron }, afterMs + oldMs) - oldMs;
  return atMs - afterMs < skippedMs && offsetMs(timeZone, atMs - skippedMs) === oldMs ? atMs : Infinity;
}

function offsetMs(timeZone: string, atMs: number): number {
  const format = offsetFormats.get(timeZone) ?? new Intl.DateTimeFormat("en", { timeZone, timeZoneName: "longOffset" });
  offsetFormats.set(timeZone, format);
  const [, sign, hours = 0, minutes = 0] = /GMT([+-])(\d+):(\d+)/.exec(format.format(atMs)) ?? [];
  return (sign === "-" ? -1 : 1) * (Number(hours) * HOUR + Number(minutes) * MINUTE);
}

/** Returns why a rule is invalid: a wrong expression or time zone, or a date that never occurs. */
export function cronProblem({ cron, timeZone = "UTC" }: CronRule): OptionProblem | undefined {
  if (!succeeds(() => Bun.cron.parse("@daily", 0, { tz: timeZone }))) {
    const message = `there is no time zone ${jsonText(timeZone)}`;
    return { option: "timeZone", message, example: 'timeZone: "Europe/Berlin"' };
  }
  const problem = (why: string) => ({
    option: "cron",
    message: `${jsonText(cron)} ${why}`,
    example: 'cron: "0 3 * * *"',
  });
  const fields = cron.trim().split(/\s+/);
  for (const [index, field] of fields.entries()) {
    const size = FIELDS[index]?.size ?? Infinity;
    const step = field.match(/(?<=\/)\d+/g)?.find((digits) => Number(digits) > size);
    if (step !== undefined) return problem(`has a step of ${step} in a field with only ${size} values`);
  }
  try {
    return nextOccurrenceMs({ cron }, 0) === Infinity ? problem("never matches a date") : undefined;
  } catch (error) {
    const [why] = (error as Error).message.replace(/^.*?: /, "").split(". ");
    return problem(`is no cron expression of minute, hour, day, month and weekday: ${wrongPart(fields) ?? why}`);
  }
}

/** Names the first list item that is invalid by itself, because Bun's errors name neither the item nor its field. */
function wrongPart(fields: readonly string[]): string | undefined {
  if (fields.length !== FIELDS.length) return undefined;
  for (const [index, field] of fields.entries()) {
    const alone = (item: string): string => FIELDS.map((_, other) => other === index ? item : "*").join(" ");
    const wrong = field.split(",").find((item) => !succeeds(() => nextOccurrenceMs({ cron: alone(item) }, 0)));
    if (wrong !== undefined) return `${jsonText(wrong)} is no ${FIELDS[index]!.name}`;
  }
  return undefined;
}
