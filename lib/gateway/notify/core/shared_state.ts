import { compareText, MINUTE } from "../../../base/mod.ts";

/** The number of resolved problems remembered for each URL, so that a node that was off does not revive them. */
export const RESOLVED_MAX = 64;
/**
 * Problems resolved within this time are remembered even beyond the limit `RESOLVED_MAX`, because other nodes may not
 * know yet that they are resolved.
 */
const LATEST_MS = 10 * MINUTE;

/**
 * An entry that nodes merge by last-writer-wins: the higher `clock` wins. `clock` is the wall-clock time of the change,
 * raised above the previous version's if necessary.
 */
interface Versioned {
  readonly clock: number;
}

/** The state of one problem as last reported to a URL. */
export interface Told extends Versioned {
  readonly key: string;
  readonly title: string;
  readonly nodes: readonly string[];
  /**
   * "warn" or "bad" while the problem lasts. "ended" if it is over and the next message must say so; "resolved" after
   * that message.
   */
  readonly state: "warn" | "bad" | "ended" | "resolved";
  /** The other nodes whose outage was reported in the same message as this problem, and so may have caused it. */
  readonly causes: readonly string[];
  /** How many times in a row the problem has returned soon after it ended. Used to detect flapping. */
  readonly repeats: number;
}

/** A URL that receives notifications. Its `clock` versions `error`. */
export interface Destination extends Versioned {
  readonly id: string;
  readonly kind: "messages" | "heartbeat";
  readonly url: string;
  /** Why the last request has failed. */
  readonly error: string | null;
  readonly told: readonly Told[];
}

/** The state that the nodes exchange and store, as JSON. */
export interface SharedState {
  readonly destinations: readonly Destination[];
  /** The ids of removed destinations. An id is never used again. */
  readonly removed: readonly string[];
}

/** The empty notification state, before any webhook URL is added. */
export const NO_STATE: SharedState = { destinations: [], removed: [] };

/** Merges two states, with the same result in either order. A URL that two nodes have added keeps the smaller id. */
export function mergeStates(one: SharedState, other: SharedState): SharedState {
  const removed = new Set([...one.removed, ...other.removed]);
  const all = [...one.destinations, ...other.destinations].filter(({ id }) => !removed.has(id))
    .sort((a, b) => compareText(a.id, b.id));
  const destinations = [...Map.groupBy(all, ({ kind, url }) => kind + url).values()].map((versions) => ({
    ...newest(versions),
    id: versions[0]!.id,
    told: mergeTold(versions.flatMap(({ told }) => told)),
  }));
  for (const { id } of all) if (!destinations.some((kept) => kept.id === id)) removed.add(id);
  return { destinations, removed: [...removed].sort() };
}

/** The clock of the version that replaces `before`. */
export function nextClock(before: Versioned | undefined, wallMs: number): number {
  return Math.max(wallMs, (before?.clock ?? 0) + 1);
}

function mergeTold(all: readonly Told[]): Told[] {
  let resolved = 0;
  return [...Map.groupBy(all, ({ key }) => key).values()].map(newest).sort(newestFirst)
    .filter(({ state, clock }, _, [latest]) =>
      state !== "resolved" || ++resolved <= RESOLVED_MAX || latest!.clock - clock < LATEST_MS
    );
}

function newest<T extends Versioned>(versions: readonly T[]): T {
  return versions.toSorted(newestFirst)[0]!;
}

function newestFirst(one: Versioned, other: Versioned): number {
  return other.clock - one.clock || compareText(JSON.stringify(one), JSON.stringify(other));
}
