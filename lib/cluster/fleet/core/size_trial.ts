/**
 * Settings that are deployed with a release share its trial. Their size record also contains the previous settings, so
 * if the release fails, every node can revert without a new record. A deputy still signs the result as a replacement
 * record (`RecordEndorser.endorseSize`), because earlier versions of Cell read only the settings on trial.
 */
import { isSingle } from "./data_placement.ts";
import { MOVES_MAX } from "./record_body_codec.ts";
import {
  type Lineage,
  type Move,
  NO_VERSION,
  type SizeRecord,
  type SizeTrial,
  type Sizing,
  type VersionId,
} from "./record_types.ts";
import { isSameBody } from "./signed_record.ts";

/**
 * Returns the settings for the trial of `release`, with `before` as the fallback. An `exactly-one` service keeps that
 * mode until the release has passed: the old code, which never ran beside another instance, may have to take over at
 * any moment.
 */
export function onTrial(asked: Sizing, release: VersionId, before: Sizing, home: string | undefined): Sizing {
  const { isStopped, restarts, isNeverOnWire } = asked;
  const lineage = { kind: "size", id: NO_VERSION, parent: NO_VERSION, generation: 0 } as const;
  if (isSameBody({ ...asked, ...lineage }, { ...before, ...lineage, isStopped, restarts, isNeverOnWire })) return asked;
  const keep = before.keep === "exactly-one" ? before.keep : asked.keep;
  return { ...asked, keep, trial: { release, keep: asked.keep, before, home } };
}

/** The settings that hold once the release on trial has passed. */
export function askedOf<Size extends Sizing>(size: Size): Size {
  return { ...size, keep: size.trial?.keep ?? size.keep, trial: undefined };
}

/**
 * Adds a move to a trial's fallback settings, so that it survives a failed release. `made` are the entries that the
 * move added.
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

/** The version that follows a size on trial whose release has passed. */
export function passedSize(size: SizeRecord): SizeRecord {
  const asked = askedOf(size);
  const isStopped = size.isStopped && size.id !== size.trial!.release;
  return { ...asked, ...outcomeOf(size, 2n), isStopped, isNeverOnWire: size.isNeverOnWire && isSingle(asked) };
}

/**
 * The version that follows a size on trial whose release has failed. A single replica goes back to its node: the
 * `newcomers` become sources of moves, so that files which the failed release wrote there have no claim on the service.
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

/** Whether a version is what `passedSize` or `undoneSize` has made of its parent. */
export function isOutcome({ id, parent }: Lineage): boolean {
  return id === idAfter(parent, 1n) || id === idAfter(parent, 2n);
}

/**
 * Returns the lineage of a trial's outcome. At equal clocks the higher id wins, so an outcome replaces its parent, and
 * "passed" replaces "undone".
 */
function outcomeOf({ id, generation }: Lineage, step: bigint): Lineage {
  return { id: idAfter(id, step), parent: id, generation: generation + 1 };
}

function idAfter(id: VersionId, step: bigint): VersionId {
  return BigInt.asUintN(64, BigInt(`0x${id}`) + step).toString(16).padStart(id.length, "0");
}
