import { type ByteReader, type ByteWriter, MalformedError } from "../../base/mod.ts";
import {
  type CodeRecord,
  NO_VERSION,
  type NodeSpec,
  type NodeStatus,
  type RecordBody,
  type Release,
} from "./record_types.ts";
import { readAttempt, writeAttempt } from "./attempt_codec.ts";
import { type NumberedKind, readConflict, writeConflict } from "./conflict_codec.ts";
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
  readText,
  readWord,
  writeBytes,
  writeLineage,
  writeText,
  writeWords,
} from "./field_codec.ts";
import { readSize, writeSize } from "./size_codec.ts";

/** The number of releases in a service's history, not counting a release on trial. */
export const RELEASES_KEPT = 5;
/** The bounds below let the longest record of each kind fit into a broadcast. */
export const NOTE_BYTES_MAX = 200;
export const FAILURE_BYTES_MAX = 95;
export const MANAGERS_BYTES_MAX = 360;

/**
 * The phases of a code record. In this list and the next, an item's index is its number on the wire. For the same
 * version, a later phase replaces an earlier one. "done" replaces "undone", because a release may fail on a partitioned
 * node long after the other nodes have finished it.
 */
const PHASES = ["rolling", "undone", "done", "removed"] as const;
const COPY_STATES = ["owner", "ready", "behind", "detached"] as const;

/**
 * The byte that starts the optional end of an encoded `CodeRecord`: its canary and old species. Ties between records
 * are broken by their bytes, so a copy that an older node re-signed without this part loses.
 */
const SPECIES_MARK = 0xff;
/**
 * The maximum size of the optional end of a rolled-back `CodeRecord`: `SPECIES_MARK`, the canary's share, and one
 * byte per release.
 */
const SPECIES_BYTES_MAX = 1 + 4 + RELEASES_KEPT;
const NODE_NAME_BYTES_MAX = 63;
/** A canary's share is encoded in millionths. */
const SHARE_STEPS = 1_000_000;

/** Writes the fields of a body. Texts that are too long are cut. */
export function writeBody(writer: ByteWriter, body: RecordBody): void {
  switch (body.kind) {
    case "code":
      return writeCode(writer, body);
    case "size":
      return writeSize(writer, body);
    case "node":
      return writeNodeSpec(writer, body);
    case "holding":
      return writeNodeStatus(writer, body);
    case "note":
      return writeBytes(writer, body.bytes);
    default:
      return writeConflict(writer, body);
  }
}

/** Reads the fields of a body. A later version may append more, which are passed over. Throws `MalformedError`. */
export function readBody(reader: ByteReader, kind: NumberedKind): RecordBody {
  switch (kind) {
    case "code":
      return readCode(reader);
    case "size":
      return readSize(reader);
    case "node":
      return readNodeSpec(reader);
    case "holding":
      return readNodeStatus(reader);
    case "note":
      return { kind, bytes: readBytes(reader, NOTE_BYTES_MAX) };
    case "code-conflict":
    case "size-conflict":
      return readConflict(reader, kind);
  }
}

function writeCode(writer: ByteWriter, code: CodeRecord): void {
  writeLineage(writer, code);
  writer.uint8(PHASES.indexOf(code.phase)).uint32(code.lastNumber).uint32(code.observeMs).uint8(code.releases.length);
  for (const release of code.releases) {
    writer.hex(release.id).uint32(release.number).hex(release.package).hex(release.species).uint32(release.again);
    writer.uint48(release.createdAtMs).uint8(Number(release.settings !== undefined)).hex(release.settings ?? "");
  }
  const hasSpecies = code.canary !== undefined || code.releases.some(({ beside }) => beside?.length);
  if (code.failure !== undefined) {
    const { node, reason } = code.failure;
    const lackingBytes = hasSpecies ? Math.max(0, node.length + SPECIES_BYTES_MAX - NODE_NAME_BYTES_MAX) : 0;
    writeText(writer.ascii(node), reason, FAILURE_BYTES_MAX - lackingBytes);
  }
  if (hasSpecies) writeSpecies(writer.uint8(SPECIES_MARK), code);
}

/** Writes the canary's share, then for each release a bit mask of the releases that run beside it. */
function writeSpecies(writer: ByteWriter, { canary = 0, releases }: CodeRecord): void {
  writer.uint32(Math.max(Math.round(canary * SHARE_STEPS), Math.sign(canary)));
  for (const { beside = [] } of releases) writer.uint8(bitsOf(releases.map(({ number }) => beside.includes(number))));
}

function readSpecies(reader: ByteReader, listed: readonly Release[]): Pick<CodeRecord, "canary" | "releases"> {
  const share = reader.uint32("the share of a canary") / SHARE_STEPS;
  if (share > 1) throw new MalformedError(`a canary has the share ${share}, expected at most 1`);
  const releases = listed.map((release, own) => {
    const bits = reader.uint8("the old species");
    const beside = listed.filter((_, index) => index > own && (bits >> index & 1) === 1).map(({ number }) => number);
    return beside.length === 0 ? release : { ...release, beside };
  });
  return { releases, ...share > 0 && { canary: share } };
}

function readCode(reader: ByteReader): CodeRecord {
  const lineage = readLineage(reader);
  const phase = readChoice(reader, PHASES, "the phase");
  const lastNumber = reader.uint32("the last number");
  const observeMs = reader.uint32("the time of observation");
  const releases = readList(reader, RELEASES_KEPT + 1, (): Release => ({
    id: reader.hex(8, "a release's id"),
    number: reader.uint32("a release's number"),
    package: reader.hex(32, "a package"),
    species: reader.hex(8, "a species"),
    again: reader.uint32("a release's origin"),
    createdAtMs: reader.uint48("a release's time"),
    settings: reader.uint8("whether there are settings") === 0 ? undefined : reader.hex(32, "the settings"),
  }));
  if (phase === "rolling" && releases.length === 0) throw new MalformedError("a roll-out has no release");
  if (phase === "removed" && releases.length > 0) throw new MalformedError("a removed service has releases");
  // A node would mistake such a release for a node's own service, and never remove it.
  if (releases.some(({ id }) => id === NO_VERSION)) throw new MalformedError("a release has no id");
  const failure = phase === "undone" ? { node: readWord(reader), reason: readText(reader) } : undefined;
  const code = { kind: "code", ...lineage, phase, releases, lastNumber, observeMs, failure } as const;
  const hasSpecies = reader.left > 0 && reader.uint8("the mark of the species") === SPECIES_MARK;
  return hasSpecies ? { ...code, ...readSpecies(reader, releases) } : code;
}

/** Writes a node spec. The capacity is encoded in thousandths, so that every node computes with the same number. */
function writeNodeSpec(writer: ByteWriter, spec: NodeSpec): void {
  const thousandths = Math.min(Math.max(Math.round(spec.capacity * 1000), Math.sign(spec.capacity)), NONE_32);
  writer.ascii(spec.region).ascii(spec.zone).ascii(spec.preset).uint32(thousandths);
  // Cell 0.4.0 takes a node without the second flag for one that loses files and secrets.
  writer.uint8(bitsOf([spec.isDrained, true]));
  writeWords(writer, Object.entries(spec.labels).map(([key, value]) => `${key}=${value}`).sort());
  writeWords(writer, spec.managers);
  writeBytes(writer, spec.sealKey);
}

function readNodeSpec(reader: ByteReader): NodeSpec {
  const place = { region: readWord(reader), zone: readWord(reader), preset: readWord(reader) };
  const capacity = reader.uint32("the capacity") / 1000;
  const flags = readFlags(reader, ["isDrained"]);
  const pairs = readList(reader, LIST_MAX, () => readWord(reader).split("="));
  const labels = Object.fromEntries(pairs.map(([key = "", value = ""]) => [key, value]));
  const managers = readList(reader, LIST_MAX, () => readWord(reader));
  return { kind: "node", ...place, capacity, ...flags, labels, managers, sealKey: readBytes(reader, 32) };
}

const STATUS_FLAGS = ["isHeld", "isSettled", "isLeaving", "hasLease", "hasData", "isTakenOver", "isBack"] as const;
const COPY_BYTES = 17;
const APPENDED_FLAGS = ["isDataWanted", "isByHand", "isDraining"] as const;
const NO_APPENDED_FLAGS = { isDataWanted: false, isByHand: false, isDraining: false };

function writeNodeStatus(writer: ByteWriter, status: NodeStatus): void {
  const { attempt, copy } = status;
  writer.uint8(bitsOf(STATUS_FLAGS.map((flag) => status[flag]))).hex(status.release).uint32(status.number);
  writer.hex(status.size).uint32(status.restarts).uint16(status.share).uint16(status.replicas).uint16(status.up);
  writer.uint48(status.sinceMs).ascii(status.emptyAfter);
  writeAttempt(writer, attempt);
  writer.uint8(bitsOf(APPENDED_FLAGS.map((flag) => status[flag])));
  if (status.movesId !== NO_VERSION || copy !== undefined) writer.hex(status.movesId);
  if (copy === undefined) return;
  writer.uint8(COPY_STATES.indexOf(copy.state)).hex(copy.epoch.toString(16).padStart(16, "0"));
  writer.hex(status.arrivedBy ?? NO_VERSION);
}

function readNodeStatus(reader: ByteReader): NodeStatus {
  return {
    kind: "holding",
    ...readFlags(reader, STATUS_FLAGS),
    release: reader.hex(8, "the release"),
    number: reader.uint32("its number"),
    size: reader.hex(8, "the size"),
    restarts: reader.uint32("the restarts"),
    share: reader.uint16("the share"),
    replicas: reader.uint16("the replicas"),
    up: reader.uint16("the instances"),
    sinceMs: reader.uint48("the beginning"),
    emptyAfter: readWord(reader),
    attempt: readAttempt(reader),
    ...(reader.left === 0 ? NO_APPENDED_FLAGS : readFlags(reader, APPENDED_FLAGS)),
    movesId: readAppendedId(reader),
    ...(reader.left >= COPY_BYTES && readCopy(reader)),
  };
}

function readCopy(reader: ByteReader): Pick<NodeStatus, "copy" | "arrivedBy"> {
  // Treat an unknown state from a later version of Cell as "behind", so that this copy of the data is not chosen to
  // take over.
  const state = COPY_STATES[reader.uint8("the state of the copy")] ?? "behind";
  return { copy: { state, epoch: parseInt(reader.hex(8, "the epoch"), 16) }, arrivedBy: readAppendedId(reader) };
}
