/** The encoding of a service's replica count, placement and scaling settings. */
import type { Keep, Spread } from "../../service/agent_api/mod.ts";
import { type ByteReader, type ByteWriter, decodeConditions, MalformedError } from "../../base/mod.ts";
import { DEFAULT_REPLACE_AFTER_MS, NO_VERSION, type SizeRecord, type SizeTrial, type Sizing } from "./record_types.ts";
import {
  bitsOf,
  LIST_MAX,
  NONE_32,
  readAppendedId,
  readBytes,
  readChoice,
  readFlags,
  readLineage,
  readList,
  readWord,
  writeBytes,
  writeLineage,
  writeWords,
} from "./field_codec.ts";

/** The maximum number of moves in a size record, so that it fits into a broadcast. */
export const MOVES_MAX = 9;
/** The maximum size of the autoscaler's policy, for the same reason. */
export const POLICY_BYTES_MAX = 200;
/** The maximum number of replicas of one service in the whole cluster. */
export const REPLICAS_MAX = 1000;
const NONE_16 = 0xffff;
/** In these lists, an item's index is its number on the wire. */
const SPREADS: readonly Spread[] = ["node", "zone", "region"];
const MODES = ["number", "every-node", "exactly-one"] as const;
const SIZE_FLAGS = ["isStopped", "isFixed", "isReplaceAfterSet", "isNeverOnWire"] as const;
/**
 * The byte that starts the encoded `SizeRecord.trial`. An earlier version of Cell that re-signs the record omits that
 * field and writes the endorsement count at this offset. Ties are broken by bytes, so its shorter record loses.
 */
const TRIAL_MARK = 0xff;

/** Writes the body of a size record. */
export function writeSize(writer: ByteWriter, size: SizeRecord): void {
  writeLineage(writer, size);
  writeSizing(writer, size);
  if (size.movesId !== NO_VERSION || size.trial !== undefined) writer.hex(size.movesId);
  if (size.trial !== undefined) writeTrial(writer.uint8(TRIAL_MARK), size.trial, size);
}

/** Reads the body of a size record. Throws `MalformedError`. */
export function readSize(reader: ByteReader): SizeRecord {
  const size = { kind: "size", ...readLineage(reader), ...readSizing(reader) } as const;
  const hasTrial = reader.left > 0 && reader.uint8("the mark of a trial") === TRIAL_MARK;
  return hasTrial ? { ...size, trial: readTrial(reader, size) } : size;
}

/**
 * Encodes a `SizeTrial`, which holds the settings to restore if a release fails. Long fields are left empty if they
 * equal those of `size`.
 */
function writeTrial(writer: ByteWriter, { release, keep, before, home }: SizeTrial, size: Sizing): void {
  const isSame = (field: "where" | "moves" | "policy") => JSON.stringify(before[field]) === JSON.stringify(size[field]);
  writeKeep(writer.hex(release), keep);
  writer.uint8(bitsOf([home !== undefined, isSame("where"), isSame("moves"), isSame("policy")])).hex(home ?? "");
  writeSizing(writer, {
    ...before,
    ...(isSame("where") && { where: [] }),
    ...(isSame("moves") && { moves: [] }),
    ...(isSame("policy") && { policy: new Uint8Array() }),
  });
  writer.hex(before.movesId);
}

function readTrial(reader: ByteReader, { where, moves, policy }: Sizing): SizeTrial {
  const release = reader.hex(8, "the release on trial");
  const keep = readKeep(reader);
  const flags = readFlags(reader, ["hasHome", "isSameWhere", "isSameMoves", "isSamePolicy"]);
  const home = flags.hasHome ? reader.hex(16, "a node") : undefined;
  const before = {
    ...readSizing(reader),
    ...(flags.isSameWhere && decodeConditions(where)),
    ...(flags.isSameMoves && { moves }),
    ...(flags.isSamePolicy && { policy }),
  };
  return { release, keep, before, home };
}

/** Encodes a service's placement and scaling settings, except `movesId`, which is optional at the end of a record. */
export function writeSizing(writer: ByteWriter, size: Sizing): void {
  const replaceAfterMs = size.isNeverOnWire ? Infinity : size.replaceAfterMs;
  writeKeep(writer, size.keep);
  writeWords(writer.uint8(SPREADS.indexOf(size.spread)), size.where);
  writer.uint32(Math.min(replaceAfterMs, NONE_32)).uint8(size.moves.length);
  for (const { node, replicas } of size.moves) writer.hex(node).uint16(replicas);
  writer.uint16(size.minReplicas ?? NONE_16).uint16(size.maxReplicas ?? NONE_16).uint32(size.idleMs ?? NONE_32);
  writeBytes(writer.uint8(bitsOf(SIZE_FLAGS.map((flag) => size[flag]))).uint32(size.restarts), size.policy);
}

/** Reads what `writeSizing` wrote, and the optional `movesId`. Throws `MalformedError`. */
export function readSizing(reader: ByteReader): Sizing {
  const keep = readKeep(reader);
  const spread = readChoice(reader, SPREADS, "the spread");
  const conditions = decodeConditions(readList(reader, LIST_MAX, () => readWord(reader)));
  const writtenMs = readDuration(reader) ?? Infinity;
  const moves = readList(
    reader,
    MOVES_MAX,
    () => ({ node: reader.hex(16, "a node"), replicas: readCount(reader) ?? 0 }),
  );
  const limits = { minReplicas: readCount(reader), maxReplicas: readCount(reader), idleMs: readDuration(reader) };
  const flags = readFlags(reader, SIZE_FLAGS);
  const replaceAfterMs = flags.isNeverOnWire ? DEFAULT_REPLACE_AFTER_MS : writtenMs;
  const rest = { restarts: reader.uint32("the restarts"), policy: readBytes(reader, POLICY_BYTES_MAX) };
  const movesId = readAppendedId(reader);
  return { keep, spread, ...conditions, replaceAfterMs, moves, movesId, ...limits, ...flags, ...rest };
}

function writeKeep(writer: ByteWriter, keep: Keep): void {
  writer.uint8(typeof keep === "number" ? 0 : MODES.indexOf(keep)).uint16(typeof keep === "number" ? keep : 0);
}

function readKeep(reader: ByteReader): Keep {
  const mode = readChoice(reader, MODES, "the mode");
  const count = readCount(reader) ?? 0;
  return mode === "number" ? count : mode;
}

function readCount(reader: ByteReader): number | undefined {
  const count = reader.uint16("a number of replicas");
  if (count === NONE_16) return undefined;
  if (count > REPLICAS_MAX) throw new MalformedError(`${count} replicas, expected at most ${REPLICAS_MAX}`);
  return count;
}

function readDuration(reader: ByteReader): number | undefined {
  const durationMs = reader.uint32("a duration");
  return durationMs === NONE_32 ? undefined : durationMs;
}
