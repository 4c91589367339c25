import { CellError, DAY, didYouMean, durationMsOf } from "../../base/mod.ts";
import type { OutgoingDelayedEvent } from "../agent_api/mod.ts";

/** The longest delay: a leap year. */
export const DELAY_MS_MAX: number = 366 * DAY;
const OPTIONS = ["after", "at", "key"];

/** When a delayed event is due, and the key by which it replaces an earlier one. */
export type Delay = Pick<OutgoingDelayedEvent, "dueAtMs" | "key">;

/** Reads the options of `later`. A time in the past is due at once. Throws INVALID_ARGUMENT. */
export function delayOf(event: string, options: { after?: unknown; at?: unknown; key?: unknown } | undefined): Delay {
  const invalid = (message: string) => new CellError("INVALID_ARGUMENT", `publishing ${event} later: ${message}`);
  const { after, at, key } = options ?? {};
  if ((after === undefined) === (at === undefined)) throw invalid('expected either { after: "10m" } or { at: date }');
  const unknown = Object.keys(options!).find((name) => !OPTIONS.includes(name));
  if (unknown !== undefined) throw invalid(`there is no option ${unknown}.${didYouMean(unknown, OPTIONS)}`);
  if (key !== undefined && !["string", "number", "bigint"].includes(typeof key)) {
    throw invalid(`key: expected text or a number, found ${typeof key}`);
  }
  const nowMs = Date.now();
  const delayMs = durationMsOf(after ?? (at instanceof Date ? at.getTime() - nowMs : undefined));
  if (delayMs === undefined && at !== undefined) throw invalid(`at: expected a Date, found ${at}`);
  if (delayMs === undefined) throw invalid(`after: expected a duration such as "10m", or milliseconds, found ${after}`);
  if (delayMs > DELAY_MS_MAX) throw invalid(`a delay lasts at most 366 days, and this one ${Math.ceil(delayMs / DAY)}`);
  return { dueAtMs: Math.ceil(nowMs + delayMs), key: key === undefined ? null : String(key) };
}
