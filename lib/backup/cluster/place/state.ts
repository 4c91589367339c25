import { DAY, HOUR, MINUTE } from "../../../base/mod.ts";
import { type Ages, expiredOf, type Thinning } from "../../../data/backup/mod.ts";
import type { GrantVersion } from "../../../fleet/mod.ts";

/** The version of the format of a place. */
export const STATE_FORMAT = 1;
/** How far back a restore can go, counted from the newest state. */
const KEEP_MS = 30 * DAY;
const THINNING: readonly Thinning[] = [
  { fromAgeMs: 10 * MINUTE, periodMs: HOUR },
  { fromAgeMs: 2 * DAY, periodMs: DAY },
];
const STATE_NAME = /^states\/(\d{1,9})-(\d{1,15})-(\d{1,15})-([0-9a-f]{8})$/;

/** A service in a state. */
export interface SavedService {
  readonly name: string;
  /** The backup that has its data: this one, its own `backup`, or none for a service without data. */
  readonly backup: "cluster" | "own" | "none";
  /** Whether the writer had a copy of its data. Only the restore of 0.4.0 reads it. */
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

/** A member that stores events. */
export interface NodeWithEvents {
  readonly id: string;
  /** Its name. */
  readonly node: string;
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
  /** The nodes whose events have a folder in the place. Absent before 0.5.0. */
  readonly events?: readonly NodeWithEvents[];
  /** The ids of all members. Pruning deletes the events of a node that no state lists any more. Absent before 0.5.0. */
  readonly nodeIds?: readonly string[];
  /** The host names of its sites. */
  readonly hosts: readonly string[];
  /** See `ClusterBackupStatus.uncovered`. */
  readonly uncovered: readonly string[];
  /** A hash of eight digits that changes with each release, and with `nodeIds`. */
  readonly releases: string;
  /** See `FleetView.codeClocks`. Absent before 0.5.0. */
  readonly clocks?: Readonly<Record<string, number>>;
  /** The newest versions of the people's grants. Merged facts have those of both nodes. Absent before 0.5.0. */
  readonly grants?: readonly GrantVersion[];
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
  /** The state has all writes to the store from before this time. Absent without a deputy. */
  readonly storeAtMs?: number;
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
export function expiredStates(states: readonly ListedState[], ages: Ages): ListedState[] {
  const history = states.map((state, index) => ({
    state,
    timeMs: state.timeMs,
    ageMs: ages[state.name] ?? 0,
    isMilestone: state.releases !== states[index - 1]?.releases,
  }));
  return expiredOf(history, KEEP_MS, THINNING).map(({ state }) => state);
}

/**
 * Chooses the state of a time, or the one written last for `Infinity`. After a clock was set back, dates repeat. As with
 * the generations of data, a later state then hides an earlier one only if its date is at most a day before that one's.
 */
export function stateAt(states: readonly ListedState[], atMs: number): ListedState | undefined {
  if (atMs === Infinity) return states.at(-1);
  const begun = states.filter(({ timeMs }) => timeMs <= atMs);
  const latestMs = Math.max(...begun.map(({ timeMs }) => timeMs));
  const near = begun.filter(({ timeMs }) => timeMs >= latestMs - DAY);
  const lasting = near.filter((state) => (states[states.indexOf(state) + 1]?.timeMs ?? Infinity) > atMs);
  return lasting.sort((one, other) => one.timeMs - other.timeMs).at(-1) ?? near.at(-1);
}
