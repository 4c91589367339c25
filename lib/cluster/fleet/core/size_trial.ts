/**
 * Settings that come with a release are on trial with it. Their size record also holds the settings from before, so every
 * node derives the way back from the outcome of the release, and needs no writer for it. A deputy then signs the result in
 * place of the record (`RecordEndorser.endorseSize`), because nodes of an earlier release read only the settings on trial.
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
 * The settings under which `release` is tried, with the way back to `before`. An `exactly-one` service stays so until the
 * release has passed: the old code, which never ran beside another instance, may have to take over at any moment.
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

/** A trial whose way back keeps a move. `made` are the entries that the move has added. */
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

/** With the clock unchanged, the higher id makes an outcome replace its parent, and "passed" replace "undone". */
function outcomeOf({ id, generation }: Lineage, step: bigint): Lineage {
  return { id: idAfter(id, step), parent: id, generation: generation + 1 };
}

function idAfter(id: VersionId, step: bigint): VersionId {
  return BigInt.asUintN(64, BigInt(`0x${id}`) + step).toString(16).padStart(id.length, "0");
}
