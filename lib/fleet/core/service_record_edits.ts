/** Pure functions that build the next version of a service's records. */
import { decodeConditions } from "../../base/mod.ts";
import {
  type CodeRecord,
  DEFAULT_REPLACE_AFTER_MS,
  type Lineage,
  type Move,
  NO_VERSION,
  type Release,
  type SizeRecord,
  type Sizing,
  type VersionId,
} from "./record_types.ts";
import { RELEASES_KEPT } from "./record_body_codec.ts";
import { MOVES_MAX } from "./size_codec.ts";
import type { Plan } from "./service_plan.ts";

/** The default replica count and placement settings of a new service. */
export const DEFAULT_SIZING: Sizing = {
  keep: 1,
  spread: "node",
  ...decodeConditions([]),
  replaceAfterMs: DEFAULT_REPLACE_AFTER_MS,
  isReplaceAfterSet: false,
  isNeverOnWire: false,
  moves: [],
  movesId: NO_VERSION,
  minReplicas: undefined,
  maxReplicas: undefined,
  idleMs: undefined,
  isStopped: false,
  restarts: 0,
  isFixed: false,
  policy: new Uint8Array(),
};

/** A new release. */
export interface ReleaseEdit extends Omit<Release, "number"> {
  /** How long each node observes the release. If undefined, the release goes to all nodes at once, without a trial. */
  readonly observeMs: number | undefined;
  /** See `CodeRecord.canary`. */
  readonly canary?: number | undefined;
  /** The releases that have passed their trial, newest first. */
  readonly history: readonly Release[];
}

/** Returns the settings after `change`. The facts of `Conditions` follow a changed `where`. */
export function changedSizing(before: Sizing, change: Partial<Sizing>): Sizing {
  return { ...before, ...change, ...decodeConditions(change.where ?? before.where) };
}

/** Returns the `SizeRecord` that replaces `before`, with the settings `sizing`. */
export function nextSize(before: SizeRecord | undefined, sizing: Sizing, id: VersionId): SizeRecord {
  return { ...sizing, kind: "size", ...lineageAfter(before, id) };
}

/** The code record with a new release. */
export function nextCode(before: CodeRecord | undefined, edit: ReleaseEdit): CodeRecord {
  const { observeMs, canary, history, ...release } = edit;
  const number = before === undefined || before.phase === "removed" ? 1 : before.lastNumber + 1;
  const isTried = observeMs !== undefined;
  return {
    kind: "code",
    ...lineageAfter(before, release.id),
    phase: isTried ? "rolling" : "done",
    releases: [{ ...release, number }, ...history].slice(0, RELEASES_KEPT + Number(isTried)),
    lastNumber: number,
    observeMs: observeMs ?? 0,
    ...canary !== undefined && { canary },
    failure: undefined,
  };
}

/** The first code record of a service whose `releases`, newest first, have run already. */
export function adoptedCode(before: CodeRecord | undefined, releases: readonly Release[]): CodeRecord {
  const { id, number } = releases[0]!;
  // Each release counts as a generation, or `lifeOf` would take the service for an earlier one of its name.
  const lineage = { ...lineageAfter(before, id), generation: (before?.generation ?? 0) + number };
  const history = { releases: releases.slice(0, RELEASES_KEPT), lastNumber: number };
  return { kind: "code", ...lineage, phase: "done", ...history, observeMs: 0, failure: undefined };
}

/** Leaves out each release whose successor has the same code and variables, such as after a change of secrets. */
export function withoutRepeats(releases: readonly Release[]): Release[] {
  return releases.filter(({ number }, index) => releases[index - 1]?.again !== number);
}

/**
 * Returns the release history to store with the next release. Drops the oldest releases as needed to make room for
 * those whose numbers are in `pinned`.
 */
export function historyOf(releases: readonly Release[], pinned: readonly number[]): Release[] {
  const distinct = withoutRepeats(releases);
  const isPinned = ({ number }: Release): boolean => pinned.includes(number);
  const history = releases.filter((release) => isPinned(release) || distinct.includes(release));
  while (history.findLastIndex(isPinned) >= RELEASES_KEPT - 1) {
    history.splice(history.findLastIndex((release) => !isPinned(release)), 1);
  }
  return history;
}

/** The code record after its release on trial has failed. */
export function undoneCode(code: CodeRecord, failure: CodeRecord["failure"]): CodeRecord {
  return { ...code, phase: "undone", releases: code.releases.slice(1), failure };
}

/** The code record that deletes a service. */
export function removedCode(before: CodeRecord, id: VersionId): CodeRecord {
  const lineage = lineageAfter(before, id);
  return { ...before, ...lineage, phase: "removed", releases: [], canary: undefined, failure: undefined };
}

/**
 * Returns the placement pins (`Move`) that give node `to` the replicas of node `from` while all other nodes keep
 * theirs, or undefined if more than `MOVES_MAX` are needed. `sharesWith` computes the placement for a list of pins. The
 * nodes in `left` are pinned to 0 replicas, like `from`.
 */
export function movesAfter(
  { size, ownShares }: Plan,
  from: string,
  to: string,
  left: readonly string[],
  sharesWith: (moves: readonly Move[]) => ReadonlyMap<string, number>,
): Move[] | undefined {
  const wanted = new Map(ownShares);
  wanted.set(to, (wanted.get(to) ?? 0) + (wanted.get(from) ?? 0)).delete(from);
  let moves: Move[] = [
    { node: to, replicas: Math.max(wanted.get(to)!, 1) },
    ...[from, ...left].map((node) => ({ node, replicas: 0 })),
  ];
  const older = size.moves.filter(({ node }) => node !== from && node !== to);
  for (;;) {
    if (moves.length > MOVES_MAX) return undefined;
    // Drop the oldest moves to make room. They are added back below if they still matter.
    const others = older.filter(({ node }) => !moves.some((move) => move.node === node));
    const all = [...moves, ...others].slice(0, MOVES_MAX);
    const shares = sharesWith(all);
    const short = [...wanted].find(([node, replicas]) => (shares.get(node) ?? 0) < replicas);
    if (short === undefined) return all;
    moves = [...moves, { node: short[0], replicas: short[1] }];
  }
}

function lineageAfter(before: Lineage | undefined, id: VersionId): Lineage {
  return { id, parent: before?.id ?? NO_VERSION, generation: (before?.generation ?? 0) + 1 };
}
