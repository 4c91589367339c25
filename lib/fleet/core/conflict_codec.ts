/**
 * The encoding of conflicts, and of the records that travel as conflicts. Released versions of Cell reject an unknown
 * kind, but they store and forward a conflict whose subject is none of their services, with any bytes after its fields.
 */
import { type ByteReader, type ByteWriter, MalformedError, SERVICE_NAME } from "../../base/mod.ts";
import {
  type AppRecord,
  type Conflict,
  type ExtensionRecord,
  NO_VERSION,
  type SecretRecord,
  type SecretValue,
  type SiteRecord,
} from "./record_types.ts";
import { bitsOf, readChoice, readFlags, readWord } from "./field_codec.ts";
import { readSizing, writeSizing } from "./size_codec.ts";

/** These words, in the place of `Conflict.change`, mark the records that are no conflicts. */
const SECRET_CHANGE = "secret";
const SITE_CHANGE = "site";
const APP_CHANGE = "app";
const EXTENSION_CHANGE = "extension";
const SECRET_PHASES = ["rolling", "undone", "done"] as const;
/** The maximum length of a host name. */
export const HOST_BYTES_MAX = 253;
const PATH_BYTES_MAX = 200;
const EXTENSION_TYPE_PATTERN = /^[a-z][a-z0-9-]{0,31}$/;
const EXTENSION_KEY_PATTERN = /^[ -~]{0,128}$/;
/** The maximum size of an extension's payload. With the longest type and key, the record fits into a broadcast. */
export const EXTENSION_PAYLOAD_BYTES_MAX = 512;

/** A body whose kind on the wire is that of a conflict. */
type ConflictOnWire = Conflict | SecretRecord | SiteRecord | AppRecord | ExtensionRecord;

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
  if (kind === "size-conflict" && change === SITE_CHANGE) return readSite(reader, serviceName(node), atMs);
  if (kind === "size-conflict" && change === APP_CHANGE) return readApp(reader, serviceName(node), atMs);
  if (kind === "size-conflict" && change === EXTENSION_CHANGE) return readExtension(reader, node, atMs);
  if (kind !== "code-conflict" || change !== SECRET_CHANGE) return { kind, winner, node, change, atMs };
  const phase = readChoice(reader, SECRET_PHASES, "the phase");
  const { hasEarlier } = readFlags(reader, ["hasEarlier"]);
  const life = reader.uint32("the life");
  const name = readWord(reader);
  const value = readSecretValue(reader, atMs);
  const earlier = hasEarlier ? readSecretValue(reader, reader.uint48("the earlier time")) : undefined;
  return { kind: "secret", release: winner, phase, service: serviceName(node), life, name, value, earlier };
}

/** Checks the name of a service in a record's body, because the agent builds paths from such names. */
export function serviceName(word: string): string {
  if (!SERVICE_NAME.test(word)) throw new MalformedError("a record has no valid name of a service");
  return word;
}

/** Whether all fields of an extension are within their bounds. Nothing else about it is checked, whatever its type. */
export function isWithinBounds({ type, version, key, payload }: ExtensionRecord): boolean {
  return EXTENSION_TYPE_PATTERN.test(type) && version === (version & 0xff) && EXTENSION_KEY_PATTERN.test(key) &&
    payload.length <= EXTENSION_PAYLOAD_BYTES_MAX;
}

function writeExtension(writer: ByteWriter, { type, version, key, atMs, payload }: ExtensionRecord): void {
  writer.hex(NO_VERSION).ascii(type).ascii(EXTENSION_CHANGE).uint48(atMs).uint8(version).ascii(key).raw(payload);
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
  writer.hex(NO_VERSION).ascii(record.service).ascii(APP_CHANGE).uint48(record.deploy);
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
