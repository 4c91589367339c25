import { DAY, HOUR, MINUTE, SECOND } from "./unit_constants.ts";

const UNITS = [["d", DAY], ["h", HOUR], ["min", MINUTE]] as const;

/**
 * Formats a duration that a user has chosen, in the largest unit that loses no millisecond: `250 ms`, `1.5 s`, `90 min`,
 * `365 d`.
 */
export function formatExactDuration(durationMs: number): string {
  const wholeMs = Math.round(durationMs);
  if (wholeMs < SECOND) return `${wholeMs} ms`;
  const [name, unitMs] = UNITS.find(([, unitMs]) => wholeMs % unitMs === 0) ?? ["s", SECOND];
  return `${wholeMs / unitMs} ${name}`;
}
