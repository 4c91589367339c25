/**
 * Rolls back a service's settings together with the release that was deployed with them. The `SizeRecord` also contains
 * the previous settings, so if the release fails, every node can revert without a new record. One node still signs the
 * result as a replacement record (`RecordEndorser.endorseSize`), because the release will leave the history.
 */
import { MOVES_MAX } from "./size_codec.ts";
import {
  isSingle,
  type Lineage,
  type Move,
  NO_VERSION,
  type NodeStatus,
  type SizeRecord,
  type SizeTrial,
  type Sizing,
  type VersionId,
} from "./record_types.ts";
import { isSameBody } from "./signed_record.ts";

/**
 * Returns the settings that apply while `release` rolls out, with `before` as the fallback. An `exactly-one` service
 * keeps that mode until the release has passed: the old code, which never ran beside another instance, may have to take
 * over at any moment.
 */
export function onTrial(asked: Sizing, release: VersionId, before: Sizing, home: string | undefined): Sizing {
  const { isStopped, restarts, isNeverOnWire } = asked;
  const lineage = { kind: "size", id: NO_VERSION, parent: NO_VERSION, generation: 0 } as const;
  if (isSameBody({ ...asked, ...lineage }, { ...before, ...lineage, isStopped, restarts, isNeverOnWire })) return asked;
  const keep = before.keep === "exactly-one" ? before.keep : asked.keep;
  return { ...asked, keep, trial: { release, keep: asked.keep, before, home } };
}

/**
 * Returns the service's settings as they will be once the release that was deployed with them has rolled out
 * successfully.
 */
export function askedOf<Size extends Sizing>(size: Size): Size {
  return { ...size, keep: size.trial?.keep ?? size.keep, trial: undefined };
}

/**
 * Adds a `cell move` to the settings that a failed release would restore, so that the move survives that failure.
 * `made` are the entries that the move added.
 */
export function trialAfterMove(
  { before, home, ...trial }: SizeTrial,
  from: string,
  to: string,
  made: readonly Move[],
  movesId: VersionId,
): SizeTrial {
  const older = before.moves.filter(({ node }) => !made.some((move) => move.node === node));
  const moves = [...made, ...older].slice(0, MOVES_MAX);
  return { ...trial, before: { ...before, moves, movesId }, home: home === from ? to : home };
}

/** Returns the `SizeRecord` that replaces `size` once the release deployed with it has rolled out successfully. */
export function passedSize(size: SizeRecord): SizeRecord {
  const asked = askedOf(size);
  const isStopped = size.isStopped && size.id !== size.trial!.release;
  return { ...asked, ...outcomeOf(size, 2n), isStopped, isNeverOnWire: size.isNeverOnWire && isSingle(asked) };
}

/**
 * Returns the `SizeRecord` that restores the previous settings after the release deployed with `size` has failed. A
 * single replica returns to its former node. The `newcomers`, which ran only the failed release, are marked as move
 * sources, so that files written there do not affect placement.
 */
export function undoneSize(size: SizeRecord, newcomers: readonly string[]): SizeRecord {
  const { release, before, home } = size.trial!;
  const kept = before.moves.filter(({ node, replicas }) => node !== home || replicas > 0);
  const left = home === undefined || !isSingle(before)
    ? []
    : newcomers.filter((id) => id !== home && !kept.some(({ node }) => node === id)).sort();
  const moves = [...kept, ...left.map((node) => ({ node, replicas: 0 }))].slice(0, MOVES_MAX);
  const isStopped = size.isStopped || size.id === release;
  return { ...before, kind: "size", ...outcomeOf(size, 1n), moves, isStopped, restarts: size.restarts };
}

/**
 * Whether a chosen node has installed no release yet, and has had no part in the trial: it follows the settings from
 * `undoneSize`, or still waits for its turn without files. Such a node is no newcomer. As a move source it would give
 * the service up, cease to be a newcomer, and be chosen again without end.
 */
export function isUntouchedByTrial(size: SizeRecord, status: NodeStatus): boolean {
  if (status.release !== NO_VERSION || status.isLeaving) return false;
  return status.size === outcomeOf(size, 1n).id || (status.size === NO_VERSION && !status.hasData);
}

/** Returns the version ids for a `SizeRecord` that a node writes by itself. A command replaces it without a conflict. */
export function derivedLineage(size: Lineage): Lineage {
  return outcomeOf(size, 2n);
}

/** Whether a `SizeRecord` comes from `passedSize`, `undoneSize` or `derivedLineage`, and not from a command. */
export function isOutcome({ id, parent }: Lineage): boolean {
  return id === idAfter(parent, 1n) || id === idAfter(parent, 2n);
}

/**
 * Returns the version ids for a `SizeRecord` derived from a roll-out's result. At equal clocks the higher id wins, so
 * the result replaces its parent, and "passed" replaces "undone".
 */
function outcomeOf({ id, generation }: Lineage, step: bigint): Lineage {
  return { id: idAfter(id, step), parent: id, generation: generation + 1 };
}

function idAfter(id: VersionId, step: bigint): VersionId {
  return BigInt.asUintN(64, BigInt(`0x${id}`) + step).toString(16).padStart(id.length, "0");
}
