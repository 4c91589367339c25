import { ByteReader, ByteWriter, compareBytes, MalformedError } from "../../base/mod.ts";
import { keySpaceOf, readKind, writeKind } from "./conflict_codec.ts";
import type { Sha256 } from "./placement.ts";
import type { RecordBody, RecordKind, Signed, SiteClaim } from "./record_types.ts";
import { readBody, writeBody } from "./record_body_codec.ts";

/**
 * The maximum size of a signed record. With the byte for the broadcast kind, it fits the 900 bytes of a gossip
 * broadcast.
 */
export const RECORD_BYTES_MAX = 899;

/** The number of extensions that one node can have: one for each service, and less than 1 MiB in all. */
export const EXTENSION_SLOTS = 1024;

const FORMAT = 1;
const SIGNATURE_BYTES = 64;
const WRITER_BYTES = 16;
/** The size of a record's trailer: endorsement count, writer and signature. */
const TAIL_BYTES = 1 + WRITER_BYTES + SIGNATURE_BYTES;
/** The longest name of a service. */
export const SUBJECT_BYTES_MAX = 63;
const NAME_BYTES_MAX = 63;
/** The maximum size of a record's header: format, kind, subject, clock and author. */
const HEAD_BYTES_MAX = 2 + 1 + SUBJECT_BYTES_MAX + 6 + WRITER_BYTES + 1 + NAME_BYTES_MAX;
/** The header size of a node spec, which has neither subject nor author. */
const NODE_HEAD_BYTES = 2 + 1 + 6;
const SERVICE_PATTERN = /^[a-z](?:[a-z0-9-]*[a-z0-9])?$/;
const SITE_SUBJECT_PATTERN = /^site-[0-9a-f]{32}$/;
const SLOT_SUBJECT_PATTERN = /^slot-([0-9a-f]{32})-(0|[1-9][0-9]*)$/;
/** The domain separator that prefixes the signed bytes, so that the signature is valid for nothing else. */
const LABEL = new TextEncoder().encode("cell fleet record 1\0");

/** A record before it is signed. */
export type Draft<Body extends RecordBody = RecordBody> = Omit<Signed<Body>, "bytes">;

/**
 * The bytes of a record: format (1), kind (1), subject (1 + n), clock (6), author (16, 1 + n), body, endorsements (1), writer
 * (16), signature (64). The body stands before the writer, so that a later phase of one version sorts last whichever node
 * signs it.
 */
export function signRecord(draft: Draft, sign: (bytes: Uint8Array) => Uint8Array): Uint8Array {
  const writer = new ByteWriter(256).uint8(FORMAT);
  writeKind(writer, draft.body.kind);
  writer.ascii(draft.subject).uint48(draft.clock);
  if (draft.author !== undefined) writer.hex(draft.author.id).ascii(draft.author.name);
  writeBody(writer, draft.body);
  const content = writer.uint8(draft.endorsements).hex(draft.writer).finish();
  return new ByteWriter(content.length + SIGNATURE_BYTES).raw(content).raw(sign(labelled(content))).finish();
}

/** Reads a record without checking its signature. The result holds `bytes`. Throws `MalformedError`. */
export function readRecord(bytes: Uint8Array): Signed {
  const reader = new ByteReader(bytes.subarray(0, Math.max(bytes.length - TAIL_BYTES, 0)));
  if (reader.uint8("the format") !== FORMAT) throw new MalformedError("a record has an unknown format");
  const kind = readKind(reader);
  const subject = reader.ascii(SUBJECT_BYTES_MAX, "the subject");
  if (kind === "node" ? subject !== "" : !isRecordSubject(subject)) {
    throw new MalformedError("the subject of a record is no name of a service");
  }
  const clock = reader.uint48("the clock");
  const author = hasAuthor(kind)
    ? { id: reader.hex(WRITER_BYTES, "the author"), name: reader.ascii(NAME_BYTES_MAX, "its name") }
    : undefined;
  const body = readBody(reader, kind);
  const tail = new ByteReader(bytes.subarray(-TAIL_BYTES));
  const endorsements = tail.uint8("the endorsements");
  return { subject, clock, author, body, endorsements, writer: tail.hex(WRITER_BYTES, "the writer"), bytes };
}

/** Reports whether `name` is a valid service name for a record's subject. */
export function isRecordSubject(name: string): boolean {
  return name.length <= SUBJECT_BYTES_MAX && SERVICE_PATTERN.test(name);
}

/** Whether `verify`, which has the writer's key, accepts the signature. */
export function isSigned({ bytes }: Signed, verify: (bytes: Uint8Array, signature: Uint8Array) => boolean): boolean {
  return verify(labelled(bytes.subarray(0, -SIGNATURE_BYTES)), bytes.subarray(-SIGNATURE_BYTES));
}

/** Returns the record subject for a node's claim to a host and path. */
export function siteSubject({ service, host, path }: SiteClaim, writer: string, sha256: Sha256): string {
  return `site-${sha256(`${service}/${writer}/${host}${path}`).toHex().slice(0, 32)}`;
}

/** Returns the record subject for one of a node's `EXTENSION_SLOTS`. */
export function slotSubject(writer: string, slot: number): string {
  return `slot-${writer}-${slot}`;
}

/**
 * Whether a record's subject is forged: a `SiteRecord` whose subject does not match its content and writer, an
 * extension outside its writer's slots, or another kind of record with such a subject. Each could replace the record
 * of another node.
 */
export function hasForeignSubject({ subject, body, writer }: Signed, sha256: Sha256): boolean {
  const [, owner, slot] = SLOT_SUBJECT_PATTERN.exec(subject) ?? [];
  if (body.kind === "extension") return owner !== writer || Number(slot) >= EXTENSION_SLOTS;
  // This includes sizes: if two of them conflict, the receiver itself writes the conflict into the slot.
  if (owner !== undefined) return true;
  return body.kind === "site" ? subject !== siteSubject(body, writer, sha256) : SITE_SUBJECT_PATTERN.test(subject);
}

/** Whether two bodies have the same bytes. */
export function isSameBody(one: RecordBody, other: RecordBody): boolean {
  const first = new ByteWriter(128);
  const second = new ByteWriter(128);
  writeBody(first, one);
  writeBody(second, other);
  return compareBytes(first.finish(), second.finish()) === 0;
}

/** Whether a record with this body is short enough, whatever its service and author are named. */
export function fitsIntoRecord(body: RecordBody): boolean {
  const writer = new ByteWriter(256);
  writeBody(writer, body);
  return (body.kind === "node" ? NODE_HEAD_BYTES : HEAD_BYTES_MAX) + writer.finish().length + TAIL_BYTES <=
    RECORD_BYTES_MAX;
}

/** Whether each node has its own record of this kind, which no other node may replace. */
export function isPersonal(kind: RecordKind): boolean {
  return kind === "node" || kind === "holding" || kind === "note";
}

/**
 * Reports whether records of this kind come from commands, and so have an author that nodes check against their
 * managers.
 */
export function hasAuthor(kind: RecordKind): kind is "code" | "size" {
  return kind === "code" || kind === "size";
}

/** Returns a record's key. A newer record replaces an older record with the same key. */
export function keyOf(kind: RecordKind, subject: string, writer: string): string {
  return isPersonal(kind) ? `${kind} ${subject} ${writer}` : `${keySpaceOf(kind)} ${subject}`;
}

/** The service that a record is about. It is empty for the kinds whose records are all read together. */
export function serviceOf({ body, subject }: Signed): string {
  if (body.kind === "secret") return body.service;
  return body.kind === "site" || body.kind === "app" || body.kind === "extension" ? "" : subject;
}

/** Above 0 if `one` replaces `other`: by the clock, then by the bytes. */
export function compareRecords(one: Signed, other: Signed): number {
  return one.clock - other.clock || compareBytes(one.bytes, other.bytes);
}

/** Returns the id of a record in anti-entropy exchanges: the first 48 bits of its signature. */
export function fingerprintOf({ bytes }: Signed): number {
  return new ByteReader(bytes.subarray(-SIGNATURE_BYTES)).uint48("the signature");
}

function labelled(content: Uint8Array): Uint8Array {
  return new ByteWriter(LABEL.length + content.length).raw(LABEL).raw(content).finish();
}
