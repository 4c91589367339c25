import { MalformedError, orElse } from "../../base/mod.ts";
import type { Destination, Exchange, Told } from "./core/mod.ts";

/** Adding 1 to a clock up to this value is exact, so a later version can replace an entry. */
const CLOCK_MAX = 2 ** 52;

/** A check for each field. A new field does not compile until it has one. */
type Checks<T> = Record<keyof T, (value: unknown) => boolean>;

const isText = (value: unknown): value is string => typeof value === "string";
const areTexts = (value: unknown): boolean => Array.isArray(value) && value.every(isText);
const isClock = (value: unknown): boolean => typeof value === "number" && value >= 0 && value <= CLOCK_MAX;

const isClaim = guard<NonNullable<Exchange["claim"]>>({ id: isText, name: isText, rank: Number.isInteger });
const isState = guard<{ destinations: unknown[]; removed: unknown[] }>({
  destinations: Array.isArray,
  removed: Array.isArray,
});
const isDestination = guard<Destination>({
  id: isText,
  kind: (kind) => kind === "messages" || kind === "heartbeat",
  url: (url) => isText(url) && /^https?:\/\//.test(url) && URL.canParse(url),
  error: (error) => error === null || isText(error),
  told: Array.isArray,
  clock: isClock,
});
const isTold = guard<Told>({
  key: isText,
  title: isText,
  nodes: areTexts,
  state: (state) => isText(state) && ["warn", "bad", "ended", "resolved"].includes(state),
  causes: areTexts,
  repeats: Number.isInteger,
  clock: isClock,
});

/**
 * Parses another node's message, and drops the entries that this node cannot use. Otherwise every node would store such
 * an entry, and fail on it as the sender. Throws `MalformedError` if the message has no state.
 */
export function readExchange(json: string): Exchange {
  const { state, claim }: Record<string, unknown> = Object(orElse(() => JSON.parse(json), null));
  if (!isState(state)) throw new MalformedError("a message has no list of notification URLs");
  const destinations = state.destinations.filter(isDestination).map((one) => ({
    ...one,
    told: one.told.filter(isTold),
  }));
  return { state: { destinations, removed: state.removed.filter(isText) }, claim: isClaim(claim) ? claim : null };
}

function guard<T>(checks: Checks<T>): (value: unknown) => value is T {
  const names = Object.keys(checks) as (keyof T)[];
  return (value): value is T => names.every((name) => checks[name](Object(value)[name]));
}
