import type { Keep, Spread } from "../../../service/agent_api/mod.ts";
import { type ByteReader, type ByteWriter, CONTROLS, MalformedError, SERVICE_NAME } from "../../../base/mod.ts";
import {
  type AppRecord,
  type Attempt,
  type CodeRecord,
  type Conflict,
  DEFAULT_REPLACE_AFTER_MS,
  type Lineage,
  NO_VERSION,
  type NodeSpec,
  type NodeStatus,
  type RecordBody,
  type Release,
  type SecretRecord,
  type SecretValue,
  type SiteRecord,
  type SizeRecord,
  type SizeTrial,
  type Sizing,
  type VersionId,
} from "./record_types.ts";

/** The number of releases in a service's history, not counting a release on trial. */
export const RELEASES_KEPT = 5;
/** The bounds below let the longest record of each kind fit into a broadcast. */
export const MOVES_MAX = 9;
export const POLICY_BYTES_MAX = 200;
export const NOTE_BYTES_MAX = 200;
export const FAILURE_BYTES_MAX = 95;
export const REASON_BYTES_MAX = 560;
export const MANAGERS_BYTES_MAX = 360;
/** The maximum number of replicas of one service in the whole cluster. */
export const REPLICAS_MAX = 1000;

const WORD_BYTES_MAX = 128;
const LIST_MAX = 255;
const NONE_16 = 0xffff;
const NONE_32 = 0xffff_ffff;

/**
 * The phases of a code record. In this list and those below, an item's index is its number on the wire. For the same
 * version, a later phase replaces an earlier one. "done" replaces "undone", because a release may fail on a partitioned
 * node long after the other nodes have finished it.
 */
const PHASES = ["rolling", "undone", "done", "removed"] as const;
const SECRET_PHASES = ["rolling", "undone", "done"] as const;
const SPREADS: readonly Spread[] = ["node", "zone", "region"];
const MODES = ["number", "every-node", "exactly-one"] as const;
const COPY_STATES = ["owner", "ready", "behind", "detached"] as const;
const ATTEMPTS = ["none", "starting", "standby", "skipped", "failed"] as const;

/**
 * Marks a secret record on the wire. Earlier versions of Cell reject unknown record kinds, so a secret record is
 * encoded as a conflict record with this `change`. They store and forward it, and its subject matches none of their
 * services.
 */
const SECRET_CHANGE = "secret";
/**
 * Marks a `SiteRecord` on the wire. It is encoded as a conflict record, because earlier versions of Cell reject unknown
 * record kinds.
 */
const SITE_CHANGE = "site";
/**
 * Marks an `AppRecord` on the wire. It is encoded as a conflict record, because earlier versions of Cell reject unknown
 * record kinds.
 */
const APP_CHANGE = "app";
/**
 * The byte that starts the optional end of an encoded `CodeRecord`: its canary and old species. Ties between records
 * are broken by their bytes, so a copy that an older node re-signed without this part loses.
 */
const EXTENSION_MARK = 0xff;
/**
 * The maximum size of the optional end of a rolled-back `CodeRecord`: `EXTENSION_MARK`, the canary's share, and one
 * byte per release.
 */
const EXTENSION_BYTES_MAX = 1 + 4 + RELEASES_KEPT;
const NODE_NAME_BYTES_MAX = 63;
/** A canary's share is encoded in millionths. */
const SHARE_STEPS = 1_000_000;
const HOST_BYTES_MAX = 253;
const PATH_BYTES_MAX = 200;

const CONTROL_PATTERN = new RegExp(`[${CONTROLS}]`, "gu");
const ENCODER = new TextEncoder();
const DECODER = new TextDecoder();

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
    case "secret":
      return writeSecret(writer, body);
    case "app":
      return writeApp(writer, body);
    case "site":
      return writeSite(writer, body);
    case "code-conflict":
    case "size-conflict":
      writer.hex(body.winner).ascii(body.node).ascii(body.change).uint48(body.atMs);
  }
}

/** Reads the fields of a body. A later version may append more, which are passed over. Throws `MalformedError`. */
export function readBody(reader: ByteReader, kind: Exclude<RecordBody["kind"], "secret" | "site" | "app">): RecordBody {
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
  const hasExtension = code.canary !== undefined || code.releases.some(({ beside }) => beside?.length);
  if (code.failure !== undefined) {
    const { node, reason } = code.failure;
    const lackingBytes = hasExtension ? Math.max(0, node.length + EXTENSION_BYTES_MAX - NODE_NAME_BYTES_MAX) : 0;
    writeText(writer.ascii(node), reason, FAILURE_BYTES_MAX - lackingBytes);
  }
  if (hasExtension) writeExtension(writer.uint8(EXTENSION_MARK), code);
}

/** Writes the canary's share, then for each release a bit mask of the releases that run beside it. */
function writeExtension(writer: ByteWriter, { canary = 0, releases }: CodeRecord): void {
  writer.uint32(Math.max(Math.round(canary * SHARE_STEPS), Math.sign(canary)));
  for (const { beside = [] } of releases) writer.uint8(bitsOf(releases.map(({ number }) => beside.includes(number))));
}

function readExtension(reader: ByteReader, listed: readonly Release[]): Pick<CodeRecord, "canary" | "releases"> {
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
  const [lastNumber, observeMs] = [reader.uint32("the last number"), reader.uint32("the time of observation")];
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
  // A node would mistake such a release for a single-node deployment, and never remove it.
  if (releases.some(({ id }) => id === NO_VERSION)) throw new MalformedError("a release has no id");
  const failure = phase === "undone" ? { node: readWord(reader), reason: readText(reader) } : undefined;
  const code = { kind: "code", ...lineage, phase, releases, lastNumber, observeMs, failure } as const;
  const hasExtension = reader.left > 0 && reader.uint8("the mark of an extension") === EXTENSION_MARK;
  return hasExtension ? { ...code, ...readExtension(reader, releases) } : code;
}

const SIZE_FLAGS = ["isStopped", "isFixed", "isReplaceAfterSet", "isNeverOnWire"] as const;

/**
 * The byte that starts the encoded `SizeRecord.trial`. An earlier version of Cell that re-signs the record omits that
 * field and writes the endorsement count at this offset. Ties are broken by bytes, so its shorter record loses.
 */
const TRIAL_MARK = 0xff;

function writeSize(writer: ByteWriter, size: SizeRecord): void {
  writeLineage(writer, size);
  writeSizing(writer, size);
  if (size.movesId !== NO_VERSION || size.trial !== undefined) writer.hex(size.movesId);
  if (size.trial !== undefined) writeTrial(writer.uint8(TRIAL_MARK), size.trial, size);
}

function readSize(reader: ByteReader): SizeRecord {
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
  const [release, keep] = [reader.hex(8, "the release on trial"), readKeep(reader)];
  const flags = readFlags(reader, ["hasHome", "isSameWhere", "isSameMoves", "isSamePolicy"]);
  const home = flags.hasHome ? reader.hex(16, "a node") : undefined;
  const before = {
    ...readSizing(reader),
    ...(flags.isSameWhere && { where }),
    ...(flags.isSameMoves && { moves }),
    ...(flags.isSamePolicy && { policy }),
  };
  return { release, keep, before, home };
}

/** Encodes a service's placement and scaling settings, except `movesId`, which is optional at the end of a record. */
function writeSizing(writer: ByteWriter, size: Sizing): void {
  const replaceAfterMs = size.isNeverOnWire ? Infinity : size.replaceAfterMs;
  writeKeep(writer, size.keep);
  writeWords(writer.uint8(SPREADS.indexOf(size.spread)), size.where);
  writer.uint32(Math.min(replaceAfterMs, NONE_32)).uint8(size.moves.length);
  for (const { node, replicas } of size.moves) writer.hex(node).uint16(replicas);
  writer.uint16(size.minReplicas ?? NONE_16).uint16(size.maxReplicas ?? NONE_16).uint32(size.idleMs ?? NONE_32);
  writeBytes(writer.uint8(bitsOf(SIZE_FLAGS.map((flag) => size[flag]))).uint32(size.restarts), size.policy);
}

function readSizing(reader: ByteReader): Sizing {
  const keep = readKeep(reader);
  const spread = readChoice(reader, SPREADS, "the spread");
  const where = readList(reader, LIST_MAX, () => readWord(reader));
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
  return { keep, spread, where, replaceAfterMs, moves, movesId: readAppendedId(reader), ...limits, ...flags, ...rest };
}

function writeKeep(writer: ByteWriter, keep: Keep): void {
  writer.uint8(typeof keep === "number" ? 0 : MODES.indexOf(keep)).uint16(typeof keep === "number" ? keep : 0);
}

function readKeep(reader: ByteReader): Keep {
  const [mode, count] = [readChoice(reader, MODES, "the mode"), readCount(reader) ?? 0];
  return mode === "number" ? count : mode;
}

/** Writes a node spec. The capacity is encoded in thousandths, so that every node computes with the same number. */
function writeNodeSpec(writer: ByteWriter, spec: NodeSpec): void {
  const thousandths = Math.min(Math.max(Math.round(spec.capacity * 1000), Math.sign(spec.capacity)), NONE_32);
  writer.ascii(spec.region).ascii(spec.zone).ascii(spec.preset).uint32(thousandths);
  writer.uint8(bitsOf([spec.isDrained, spec.guardsData]));
  writeWords(writer, Object.entries(spec.labels).map(([key, value]) => `${key}=${value}`).sort());
  writeWords(writer, spec.managers);
  writeBytes(writer, spec.sealKey);
}

function readNodeSpec(reader: ByteReader): NodeSpec {
  const place = { region: readWord(reader), zone: readWord(reader), preset: readWord(reader) };
  const capacity = reader.uint32("the capacity") / 1000;
  const flags = readFlags(reader, ["isDrained", "guardsData"]);
  const pairs = readList(reader, LIST_MAX, () => readWord(reader).split("="));
  const labels = Object.fromEntries(pairs.map(([key = "", value = ""]) => [key, value]));
  const managers = readList(reader, LIST_MAX, () => readWord(reader));
  return { kind: "node", ...place, capacity, ...flags, labels, managers, sealKey: readBytes(reader, 32) };
}

const STATUS_FLAGS = ["isHeld", "isSettled", "isLeaving", "hasLease", "hasData", "isTakenOver", "isBack"] as const;
const COPY_BYTES = 17;
const APPENDED_FLAGS = ["isDataWanted", "isByHand"] as const;

function writeNodeStatus(writer: ByteWriter, status: NodeStatus): void {
  const { attempt, copy } = status;
  writer.uint8(bitsOf(STATUS_FLAGS.map((flag) => status[flag]))).hex(status.release).uint32(status.number);
  writer.hex(status.size).uint32(status.restarts).uint16(status.share).uint16(status.replicas).uint16(status.up);
  writer.uint48(status.sinceMs).ascii(status.emptyAfter).uint8(ATTEMPTS.indexOf(attempt?.state ?? "none"));
  if (attempt !== undefined) writeText(writer.hex(attempt.release), attempt.reason, REASON_BYTES_MAX);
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
    ...(reader.left === 0 ? { isDataWanted: false, isByHand: false } : readFlags(reader, APPENDED_FLAGS)),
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

/**
 * Reads an optional id at the end of a record's body. Returns `NO_VERSION` if an earlier version of Cell omitted it.
 */
function readAppendedId(reader: ByteReader): VersionId {
  return reader.left < 8 ? NO_VERSION : reader.hex(8, "the id of the moves");
}

function readAttempt(reader: ByteReader): Attempt | undefined {
  const state = readChoice(reader, ATTEMPTS, "the attempt");
  return state === "none" ? undefined : { state, release: reader.hex(8, "a release"), reason: readText(reader) };
}

function readConflict(reader: ByteReader, kind: Conflict["kind"]): Conflict | SecretRecord | SiteRecord | AppRecord {
  const [winner, node, change] = [reader.hex(8, "the winner"), readWord(reader), readWord(reader)];
  const atMs = reader.uint48("the time");
  if (kind === "size-conflict" && change === SITE_CHANGE) return readSite(reader, serviceName(node), atMs);
  if (kind === "size-conflict" && change === APP_CHANGE) return readApp(reader, serviceName(node), atMs);
  if (kind !== "code-conflict" || change !== SECRET_CHANGE) return { kind, winner, node, change, atMs };
  const phase = readChoice(reader, SECRET_PHASES, "the phase");
  const { hasEarlier } = readFlags(reader, ["hasEarlier"]);
  const [life, name, value] = [reader.uint32("the life"), readWord(reader), readSecretValue(reader, atMs)];
  const earlier = hasEarlier ? readSecretValue(reader, reader.uint48("the earlier time")) : undefined;
  return { kind: "secret", release: winner, phase, service: serviceName(node), life, name, value, earlier };
}

/** Checks the name of a service in a record's body, because the agent builds paths from such names. */
function serviceName(word: string): string {
  if (!SERVICE_NAME.test(word)) throw new MalformedError("a record has no valid name of a service");
  return word;
}

function writeApp(writer: ByteWriter, record: AppRecord): void {
  const { sizing } = record;
  writer.hex(NO_VERSION).ascii(record.service).ascii(APP_CHANGE).uint48(record.deploy);
  writer.uint8(bitsOf([record.isPending, sizing !== undefined])).ascii(record.app);
  writer.uint32(record.life).uint16(record.step).uint32(record.release);
  if (sizing === undefined) return;
  writeSizing(writer, sizing);
  writer.hex(sizing.movesId);
}

function readApp(reader: ByteReader, service: string, deploy: number): AppRecord {
  const { isPending, hasSizing } = readFlags(reader, ["isPending", "hasSizing"]);
  const [app, life] = [readWord(reader), reader.uint32("the life")];
  const [step, release] = [reader.uint16("the step"), reader.uint32("the release")];
  const sizing = hasSizing ? readSizing(reader) : undefined;
  return { kind: "app", service, app, isPending, life, deploy, step, release, sizing };
}

function writeSite(writer: ByteWriter, site: SiteRecord): void {
  writer.hex(NO_VERSION).ascii(site.service).ascii(SITE_CHANGE).uint48(site.sinceMs);
  writer.uint8(bitsOf([site.isWithdrawn, site.isKept])).ascii(site.host).ascii(site.path).ascii(site.methods);
}

function readSite(reader: ByteReader, service: string, sinceMs: number): SiteRecord {
  return {
    kind: "site",
    service,
    sinceMs,
    ...readFlags(reader, ["isWithdrawn", "isKept"]),
    host: reader.ascii(HOST_BYTES_MAX, "the host"),
    path: reader.ascii(PATH_BYTES_MAX, "the path"),
    methods: reader.ascii(PATH_BYTES_MAX, "the path of the methods"),
  };
}

/** Writes a secret record so that a later phase of the same change sorts higher by bytes, and thus wins. */
function writeSecret(writer: ByteWriter, secret: SecretRecord): void {
  const { value, earlier } = secret;
  writer.hex(secret.release).ascii(secret.service).ascii(SECRET_CHANGE).uint48(value.atMs);
  writer.uint8(SECRET_PHASES.indexOf(secret.phase)).uint8(bitsOf([earlier !== undefined]));
  writer.uint32(secret.life).ascii(secret.name);
  writeSecretValue(writer, value);
  if (earlier !== undefined) writeSecretValue(writer.uint48(earlier.atMs), earlier);
}

function writeSecretValue(writer: ByteWriter, { settings, mayAdd }: SecretValue): void {
  writer.uint8(bitsOf([settings !== undefined, mayAdd])).hex(settings ?? "");
}

function readSecretValue(reader: ByteReader, atMs: number): SecretValue {
  const { isSet, mayAdd } = readFlags(reader, ["isSet", "mayAdd"]);
  return { atMs, settings: isSet ? reader.hex(32, "the settings") : undefined, mayAdd };
}

function writeLineage(writer: ByteWriter, { id, parent, generation }: Lineage): void {
  writer.hex(id).hex(parent).uint32(generation);
}

function readLineage(reader: ByteReader): Lineage {
  return {
    id: reader.hex(8, "the id"),
    parent: reader.hex(8, "the parent"),
    generation: reader.uint32("the generation"),
  };
}

function bitsOf(flags: readonly boolean[]): number {
  return flags.reduce((bits, isSet, index) => bits | (Number(isSet) << index), 0);
}

function readFlags<Name extends string>(reader: ByteReader, names: readonly Name[]): Record<Name, boolean> {
  const bits = reader.uint8("the flags");
  return Object.fromEntries(names.map((name, index) => [name, (bits >> index & 1) === 1])) as Record<Name, boolean>;
}

function readChoice<T>(reader: ByteReader, choices: readonly T[], what: string): T {
  const choice = choices[reader.uint8(what)];
  if (choice === undefined) throw new MalformedError(`${what} is unknown`);
  return choice;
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

function readList<T>(reader: ByteReader, countMax: number, read: () => T): T[] {
  const length = reader.uint8("the length of a list");
  if (length > countMax) throw new MalformedError(`a list has ${length} items, expected at most ${countMax}`);
  return Array.from({ length }, read);
}

function writeWords(writer: ByteWriter, words: readonly string[]): void {
  writer.uint8(words.length);
  for (const word of words) writer.ascii(word);
}

function readWord(reader: ByteReader): string {
  return reader.ascii(WORD_BYTES_MAX, "a word");
}

function writeBytes(writer: ByteWriter, bytes: Uint8Array): void {
  writer.uint8(bytes.length).raw(bytes);
}

function readBytes(reader: ByteReader, bytesMax: number): Uint8Array {
  const length = reader.uint8("a length");
  if (length > bytesMax) throw new MalformedError(`a field has ${length} bytes, expected at most ${bytesMax}`);
  return reader.view(length, "a field");
}

/**
 * Writes a text, truncated at a character boundary. Control characters become spaces first, so the text reads back as
 * written.
 */
function writeText(writer: ByteWriter, text: string, bytesMax: number): void {
  const bytes = new Uint8Array(bytesMax);
  const { written } = ENCODER.encodeInto(printable(text), bytes);
  writer.uint16(written).raw(bytes.subarray(0, written));
}

function readText(reader: ByteReader): string {
  return printable(DECODER.decode(reader.view(reader.uint16("the length of a text"), "a text")));
}

/**
 * Replaces control characters other than newline with spaces, because the text is shown in terminals on other nodes.
 */
function printable(text: string): string {
  return text.replace(CONTROL_PATTERN, (control) => (control === "\n" ? control : " "));
}
