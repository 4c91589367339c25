import { DAY, HOUR, MINUTE } from "../../../base/mod.ts";

/** The version of the format of a place. */
export const STATE_FORMAT = 1;
/** How far back a restore can go, counted from the newest state. */
const KEEP_MS = 30 * DAY;
/** Up to each age, one state is kept for each period. */
const PERIODS = [
  { ageMs: 10 * MINUTE, periodMs: 1 },
  { ageMs: 2 * DAY, periodMs: HOUR },
  { ageMs: KEEP_MS, periodMs: DAY },
] as const;
const STATE_NAME = /^states\/(\d{1,9})-(\d{1,15})-(\d{1,15})-([0-9a-f]{8})$/;

/** A service in a state. */
export interface SavedService {
  readonly name: string;
  /** The backup that has its data: this one, its own `backup`, or none for a service without data. */
  readonly backup: "cluster" | "own" | "none";
  /** Whether the writer had a copy of its data. */
  readonly hasCopy: boolean;
  /** The names of the nodes with a folder of it, if it has no `[cell.data]`. */
  readonly nodes?: readonly string[];
  /** The included host folders that it may write. */
  readonly hostFolders?: readonly { readonly node: string; readonly path: string }[];
  /** The hashes of its current release; absent if it was removed. */
  readonly release?: { readonly package: string; readonly settings: string | null };
  /** Set if only its files are left. */
  readonly isRemoved?: true;
}

/** The facts about the cluster that a restore shows before it changes anything. */
export interface ClusterFacts {
  /** The cluster's id. */
  readonly cluster: string;
  /** The name of the writer. */
  readonly node: string;
  /** The names of the other members. */
  readonly members: readonly string[];
  readonly services: readonly SavedService[];
  /** The host names of its sites. */
  readonly hosts: readonly string[];
  /** See `ClusterBackupStatus.uncovered`. */
  readonly uncovered: readonly string[];
  /** A hash of eight digits that changes with each release. */
  readonly releases: string;
}

/** One archive of a state. */
export interface SavedPart {
  readonly name: string;
  /** A hash of the paths and contents in the archive. */
  readonly digest: string;
  readonly pieces: readonly string[];
}

/** The content of a state's object. */
export interface State extends ClusterFacts {
  readonly format: number;
  readonly parts: readonly SavedPart[];
}

/** A state, as its object's name describes it. */
export interface ListedState {
  readonly name: string;
  readonly generation: number;
  readonly sequence: number;
  readonly timeMs: number;
  readonly releases: string;
}

/** The name of a state's object. */
export function stateName({ generation, sequence, timeMs, releases }: Omit<ListedState, "name">): string {
  return `states/${generation}-${sequence}-${timeMs}-${releases}`;
}

/** Parses the names of objects, and sorts the states among them, oldest first. */
export function listedStates(names: readonly string[]): ListedState[] {
  return names.flatMap((name) => {
    const [, generation, sequence, time, releases] = STATE_NAME.exec(name) ?? [];
    if (releases === undefined) return [];
    return [{ name, generation: Number(generation), sequence: Number(sequence), timeMs: Number(time), releases }];
  }).sort((one, other) => one.generation - other.generation || one.sequence - other.sequence);
}

/**
 * Chooses the states to delete. Events and the store may cause a state every few seconds, so older ones are thinned out.
 * The first state of each release stays, so that `--at` always finds the code of its time.
 */
export function expiredStates(states: readonly ListedState[]): ListedState[] {
  const newestMs = states.at(-1)?.timeMs ?? 0;
  const ageOf = ({ timeMs }: ListedState): number => newestMs - timeMs;
  return states.filter((state, index) => {
    const next = states[index + 1];
    if (next === undefined) return false;
    // A state lasts until the next one.
    if (ageOf(next) >= KEEP_MS) return true;
    if (state.releases !== states[index - 1]?.releases) return false;
    const periodMs = PERIODS.find(({ ageMs }) => ageOf(state) < ageMs)?.periodMs ?? DAY;
    return Math.floor(state.timeMs / periodMs) === Math.floor(next.timeMs / periodMs);
  });
}
