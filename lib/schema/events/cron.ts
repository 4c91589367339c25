import { HOUR, jsonText, succeeds } from "../../base/mod.ts";
import type { OptionProblem } from "./handler_options.ts";

/** When a method runs. */
export interface CronRule {
  readonly cron: string;
  /** @default "UTC" */
  readonly timeZone?: string | undefined;
}

/** No zone changes its clocks by more. */
const CLOCK_CHANGE_MS_MAX = 2 * HOUR;

/** The first occurrence after a time; Infinity if there is none. The rule must have no `cronProblem`. */
export function nextOccurrenceMs({ cron, timeZone = "UTC" }: CronRule, afterMs: number): number {
  // Asked just after the clocks went forward, Bun omits the run that makes up for a skipped time. So the search begins earlier.
  let atMs = timeZone === "UTC" ? afterMs : afterMs - CLOCK_CHANGE_MS_MAX;
  while (atMs <= afterMs) atMs = Bun.cron.parse(cron, atMs, { tz: timeZone })?.getTime() ?? Infinity;
  return atMs;
}

/** Why a rule cannot be: a wrong expression or zone, or a date that no year has. */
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
  try {
    return nextOccurrenceMs({ cron }, 0) === Infinity ? problem("never matches a date") : undefined;
  } catch (error) {
    const [why] = (error as Error).message.replace(/^.*?: /, "").split(". ");
    return problem(`is no cron expression of minute, hour, day, month and weekday: ${why}`);
  }
}
