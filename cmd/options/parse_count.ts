import { UsageError } from "../../lib/base/mod.ts";
import { INSTANCES_MAX } from "../../lib/host/home/mod.ts";

/** Parses a whole number. Throws a UsageError that names the bounds; `parse` adds the option's name. */
export function parseCount(text: string, min: number, max: number): number {
  const count = /^\d+$/.test(text) ? Number(text) : NaN;
  if (count >= min && count <= max) return count;
  throw new UsageError(
    `expected a whole number from ${min.toLocaleString("en-US")} to ${max.toLocaleString("en-US")}, ` +
      `found "${text}"`,
  );
}

/** Returns a parser of a whole number from `min` to `max`, which throws a UsageError. */
export function countWithin(min: number, max: number): (text: string) => number {
  return (text) => parseCount(text, min, max);
}

/** Parses a number of instances, which may be 0. */
export const parseInstances = countWithin(0, INSTANCES_MAX);
