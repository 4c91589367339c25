import type { Handling } from "./service_events.ts";

/** The options that decide about an event's key. */
type Sharding = Pick<Handling, "shardBy" | "only" | "ranges" | "cron">;

/**
 * Whether a handler receives an event: false if its option `only` does not list the value of the event's `shardBy`
 * field.
 */
export function isForHandler({ shardBy, only }: Sharding, event: unknown): boolean {
  return shardBy === undefined || only === undefined || only.includes(String(fieldOf(event, shardBy)));
}

/** The key of an event for one handler; undefined without `shardBy`. The number 5 and the bigint 5 are one key. */
export function eventKey({ cron, shardBy, ranges }: Sharding, event: unknown): string | undefined {
  // The runs of a schedule share one key, so that they follow each other.
  if (cron !== undefined) return "cron";
  if (shardBy === undefined) return undefined;
  const value = fieldOf(event, shardBy);
  if (ranges === undefined) return String(value);
  return `range ${ranges.filter((bound) => (value as number | bigint) >= bound).length}`;
}

/**
 * Returns a text that is equal for two releases of a handler if they give each event the same key. It is stored with
 * waiting events.
 */
export function keyRuleOf({ shardBy = "", ranges = [] }: Sharding): string {
  return `${shardBy} ${ranges}`;
}

function fieldOf(event: unknown, path: string): unknown {
  return path.split(".").reduce((value, name) => (value as Record<string, unknown> | undefined)?.[name], event);
}
