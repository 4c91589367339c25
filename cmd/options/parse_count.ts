import { INSTANCES_MAX } from "../../lib/host/home/mod.ts";
import { UsageError } from "../cli/usage_error.ts";

/** A whole number of a command line. Throws UsageError that names the bounds; `parse` says of which option. */
export function parseCount(text: string, min: number, max: number): number {
  const count = /^\d+$/.test(text) ? Number(text) : NaN;
  if (count >= min && count <= max) return count;
  throw new UsageError(
    `expected a whole number from ${min.toLocaleString("en-US")} to ${max.toLocaleString("en-US")}, ` +
      `found "${text}"`,
  );
}

/** How many instances of a service shall run: 0 is one answer. */
export function parseInstances(text: string): number {
  return parseCount(text, 0, INSTANCES_MAX);
}
