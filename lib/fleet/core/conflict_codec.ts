/**
 * The encoding of a record's kind, of conflicts, and of the kinds that pose as conflicts. No other file knows of that
 * disguise.
 *
 * Every version of Cell rejects a record whose kind has an unknown number, so a new kind would not get past an older
 * node. But each stores and forwards a conflict whose subject is none of its services, with any bytes after its fields.
 * So only the kinds of 0.1.0 have a number. A later kind takes the number of a conflict and begins with a conflict's
 * fields, with its own name in the place of `change`.
 */
import { type ByteReader, type ByteWriter, MalformedError } from "../../base/mod.ts";
import { isWithinBounds } from "./extension_bounds.ts";
import {
  type AppRecord,
  type Conflict,
  type ExtensionRecord,
  NO_VERSION,
  type RecordBody,
  type RecordKind,
  type SecretRecord,
  type SecretValue,
  type SiteRecord,
} from "./record_types.ts";
import { bitsOf, HOST_BYTES_MAX, readChoice, readFlags, readWord, serviceName } from "./field_codec.ts";
import { readSizing, writeSizing } from "./size_codec.ts";

/** A kind's index is its number on the wire. */
const NUMBERED = ["code", "size", "node", "holding", "code-conflict", "size-conflict", "note"] as const;

/** The kinds that have a number. */
export type NumberedKind = typeof NUMBERED[number];
type LaterKind = Exclude<RecordKind, NumberedKind>;

/** The conflict that each later kind poses as. */
const DISGUISES: Readonly<Record<LaterKind, Conflict["kind"]>> = {
  secret: "code-conflict",
  site: "size-conflict",
  app: "size-conflict",
  extension: "size-conflict",
};
const SECRET_PHASES = ["rolling", "undone", "done"] as const;
const PATH_BYTES_MAX = 200;

/** A body whose kind on the wire is that of a conflict. */
type ConflictOnWire = Conflict | Extract<RecordBody, { kind: LaterKind }>;

/**
 * Records with one subject replace each other if their kinds have the same key space. All versions must agree on that,
 * or they would offer each other the difference in every exchange. So it is the kind that the oldest nodes see.
 */
export function keySpaceOf(kind: RecordKind): NumberedKind {
  return isLater(kind) ? DISGUISES[kind] : kind;
}

/** Writes the number of a kind. */
export function writeKind(writer: ByteWriter, kind: RecordKind): void {
  writer.uint8(NUMBERED.indexOf(keySpaceOf(kind)));
}

/** Reads the number of a kind. Only the body tells a conflict from a later kind. Throws `MalformedError`. */
export function readKind(reader: ByteReader): NumberedKind {
  const kind = NUMBERED[reader.uint8("the kind")];
  if (kind === undefined) throw new MalformedError("a record has an unknown kind");
  return kind;
}

/** Writes a conflict, or a record that travels as one. */
export function writeConflict(writer: ByteWriter, body: ConflictOnWire): void {
  switch (body.kind) {
    case "secret":
      return writeSecret(writer, body);
    case "app":
      return writeApp(writer, body);
    case "site":
      return writeSite(writer, body);
    case "extension":
      return writeExtension(writer, body);
    default:
      writer.hex(body.winner).ascii(body.node).ascii(body.change).uint48(body.atMs);
  }
}

/** Reads a conflict, or the record that travels as one. Throws `MalformedError`. */
export function readConflict(reader: ByteReader, kind: Conflict["kind"]): ConflictOnWire {
  const winner = reader.hex(8, "the winner");
  const node = readWord(reader);
  const change = readWord(reader);
  const atMs = reader.uint48("the time");
  if (!isLater(change) || DISGUISES[change] !== kind) return { kind, winner, node, change, atMs };
  switch (change) {
    case "secret":
      return readSecret(reader, winner, serviceName(node), atMs);
    case "app":
      return readApp(reader, serviceName(node), atMs);
    case "site":
      return readSite(reader, serviceName(node), atMs);
    case "extension":
      return readExtension(reader, node, atMs);
  }
}

function isLater(word: string): word is LaterKind {
  return Object.hasOwn(DISGUISES, word);
}

function writeExtension(writer: ByteWriter, { kind, type, version, key, atMs, payload }: ExtensionRecord): void {
  writer.hex(NO_VERSION).ascii(type).ascii(kind).uint48(atMs).uint8(version).ascii(key).raw(payload);
}

/** The payload is the whole rest, so a node that refreshes the record of a later version of Cell loses nothing. */
function readExtension(reader: ByteReader, type: string, atMs: number): ExtensionRecord {
  const version = reader.uint8("the version");
  const key = readWord(reader);
  const payload = reader.view(reader.left, "the payload");
  const extension = { kind: "extension", type, version, key, atMs, payload } as const;
  if (!isWithinBounds(extension)) throw new MalformedError("an extension has an invalid type, or is too long");
  return extension;
}

function writeApp(writer: ByteWriter, record: AppRecord): void {
  const { sizing } = record;
  writer.hex(NO_VERSION).ascii(record.service).ascii(record.kind).uint48(record.deploy);
  writer.uint8(bitsOf([record.isPending, sizing !== undefined])).ascii(record.app);
  writer.uint32(record.life).uint16(record.step).uint32(record.release);
  if (sizing === undefined) return;
  writeSizing(writer, sizing);
  writer.hex(sizing.movesId);
}

function readApp(reader: ByteReader, service: string, deploy: number): AppRecord {
  const { isPending, hasSizing } = readFlags(reader, ["isPending", "hasSizing"]);
  const app = readWord(reader);
  const life = reader.uint32("the life");
  const step = reader.uint16("the step");
  const release = reader.uint32("the release");
  const sizing = hasSizing ? readSizing(reader) : undefined;
  return { kind: "app", service, app, isPending, life, deploy, step, release, sizing };
}

function writeSite(writer: ByteWriter, site: SiteRecord): void {
  writer.hex(NO_VERSION).ascii(site.service).ascii(site.kind).uint48(site.sinceMs);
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
  writer.hex(secret.release).ascii(secret.service).ascii(secret.kind).uint48(value.atMs);
  writer.uint8(SECRET_PHASES.indexOf(secret.phase)).uint8(bitsOf([earlier !== undefined]));
  writer.uint32(secret.life).ascii(secret.name);
  writeSecretValue(writer, value);
  if (earlier !== undefined) writeSecretValue(writer.uint48(earlier.atMs), earlier);
}

function readSecret(reader: ByteReader, release: string, service: string, atMs: number): SecretRecord {
  const phase = readChoice(reader, SECRET_PHASES, "the phase");
  const { hasEarlier } = readFlags(reader, ["hasEarlier"]);
  const life = reader.uint32("the life");
  const name = readWord(reader);
  const value = readSecretValue(reader, atMs);
  const earlier = hasEarlier ? readSecretValue(reader, reader.uint48("the earlier time")) : undefined;
  return { kind: "secret", release, phase, service, life, name, value, earlier };
}

function writeSecretValue(writer: ByteWriter, { settings, mayAdd }: SecretValue): void {
  writer.uint8(bitsOf([settings !== undefined, mayAdd])).hex(settings ?? "");
}

function readSecretValue(reader: ByteReader, atMs: number): SecretValue {
  const { isSet, mayAdd } = readFlags(reader, ["isSet", "mayAdd"]);
  return { atMs, settings: isSet ? reader.hex(32, "the settings") : undefined, mayAdd };
}
