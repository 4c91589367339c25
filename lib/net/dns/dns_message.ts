/** DNS on the wire: RFC 1035, with EDNS (RFC 6891), SRV (RFC 2782) and AAAA (RFC 3596). No I/O. */
import { ifWellFormed, MalformedError, packIp } from "../../base/mod.ts";

/** The record and question types that this server knows. */
export const TYPE = {
  A: 1,
  NS: 2,
  CNAME: 5,
  SOA: 6,
  TXT: 16,
  AAAA: 28,
  SRV: 33,
  OPT: 41,
  IXFR: 251,
  AXFR: 252,
  ANY: 255,
};

/** Response codes. BADVERS has its upper bits in the OPT record. */
export const RCODE = { NOERROR: 0, FORMERR: 1, SERVFAIL: 2, NXDOMAIN: 3, NOTIMP: 4, REFUSED: 5, BADVERS: 16 };

/** The size of a datagram for a client without EDNS. */
export const PLAIN_BYTES_MAX = 512;
/** A datagram of this size is not fragmented on any IPv6 path. */
export const UNFRAGMENTED_BYTES_MAX = 1232;

const HEADER_BYTES = 12;
const NAME_BYTES_MAX = 255;
const LABEL_BYTES_MAX = 63;
const POINTER = 0xc000;
const POINTER_OFFSET_MAX = 0x3fff;
const TEXT_BYTES_MAX = 255;
/** The flag of EDNS that asks for DNSSEC. A reply repeats it, also for a zone without signatures (RFC 3225, 3). */
const DNSSEC_OK = 0x8000;
const CLASS = { IN: 1, ANY: 255 };
const FLAG = {
  response: 0x8000,
  opcode: 0x7800,
  authoritative: 0x400,
  truncated: 0x200,
  recursionDesired: 0x100,
  recursionAvailable: 0x80,
};

/** A name as its labels, from the left. Each character is one byte. */
export type Name = readonly string[];

/** A record without its name and its time to live. */
export type RecordData =
  | { readonly type: "A" | "AAAA"; readonly address: string }
  | { readonly type: "NS" | "CNAME"; readonly target: Name }
  | { readonly type: "TXT"; readonly text: string }
  | { readonly type: "SRV"; readonly port: number; readonly target: Name }
  | { readonly type: "SOA"; readonly server: Name; readonly mailbox: Name; readonly serial: number };

/** A record and its name. */
export type DnsRecord = RecordData & { readonly name: Name };

/**
 * A record for a DNS reply's answer section, which takes its name from the question. `additional` has the related
 * records for the reply's additional section.
 */
export type Answer = RecordData & { readonly additional?: readonly DnsRecord[] };

/** A question, in the letter case in which it was asked. */
export interface Question {
  readonly name: Name;
  readonly type: number;
  readonly class: number;
}

/** A parsed DNS query. */
export interface Query {
  readonly id: number;
  readonly flags: number;
  readonly question?: Question;
  /** The largest datagram that the client takes; absent without EDNS. */
  readonly payloadBytes?: number;
  /** Whether the client has set the DO flag of EDNS. @default false */
  readonly wantsDnssec?: boolean;
  /**
   * The error code to reply with if the query is malformed or unsupported; absent if the question should be looked up.
   */
  readonly refusal?: number;
}

/** The content of a reply. */
export interface Reply {
  readonly rcode: number;
  readonly answers?: readonly Answer[];
  readonly authority?: DnsRecord;
  /** Whether the server also resolves other names. @default false */
  readonly isRecursive?: boolean;
  /** How long a resolver may keep the records, or the fact that there are none. @default 0 */
  readonly ttlSeconds?: number;
  /** Whether the client has to ask again over TCP. @default only if the answers do not fit */
  readonly isTruncated?: boolean;
}

/**
 * Parses a query. Returns undefined for a response or an incomplete header, because replying to those could cause an
 * endless loop.
 */
export function readQuery(bytes: Uint8Array): Query | undefined {
  if (bytes.length < HEADER_BYTES) return undefined;
  const reader = new MessageReader(bytes);
  const header = { id: reader.uint16(), flags: reader.uint16() };
  if ((header.flags & FLAG.response) !== 0) return undefined;
  const body = ifWellFormed(() => readSections(reader)) ?? { refusal: RCODE.FORMERR };
  return { ...header, ...body, ...((header.flags & FLAG.opcode) !== 0 && { refusal: RCODE.NOTIMP }) };
}

function readSections(reader: MessageReader): Omit<Query, "id" | "flags"> {
  if (reader.uint16() !== 1) throw new MalformedError("a query has one question");
  const records = reader.uint16() + reader.uint16() + reader.uint16();
  const question = { name: reader.name(), type: reader.uint16(), class: reader.uint16() };
  let edns: { payloadBytes: number; version: number; flags: number } | undefined;
  for (let index = 0; index < records; index++) {
    const isRoot = reader.skipName();
    const type = reader.uint16();
    const payloadBytes = reader.uint16();
    const version = reader.uint16() & 0xff;
    const flags = reader.uint16();
    reader.skip(reader.uint16());
    if (type !== TYPE.OPT) continue;
    if (edns !== undefined || !isRoot) {
      throw new MalformedError("a query has at most one OPT record, named by the root");
    }
    edns = { payloadBytes: Math.max(payloadBytes, PLAIN_BYTES_MAX), version, flags };
  }
  const query = {
    question,
    ...edns && { payloadBytes: edns.payloadBytes },
    ...edns && (edns.flags & DNSSEC_OK) !== 0 && { wantsDnssec: true },
  };
  if (edns !== undefined && edns.version !== 0) return { ...query, refusal: RCODE.BADVERS };
  return question.class === CLASS.IN || question.class === CLASS.ANY ? query : { ...query, refusal: RCODE.REFUSED };
}

/** Reads big-endian fields, never past the end. No pointer is followed, so none can loop. */
class MessageReader {
  #offset = 0;

  constructor(private readonly bytes: Uint8Array) {}

  skip(count: number): number {
    const start = this.#offset;
    if (start + count > this.bytes.length) throw new MalformedError("the message ends too early");
    this.#offset += count;
    return start;
  }

  uint16(): number {
    return this.#uint8() << 8 | this.#uint8();
  }

  /** Reads the first name of a message, which cannot contain a compression pointer. */
  name(): Name {
    const labels: string[] = [];
    let total = 1;
    for (let length = this.#uint8(); length > 0; length = this.#uint8()) {
      total += 1 + length;
      if (length > LABEL_BYTES_MAX || total > NAME_BYTES_MAX) throw new MalformedError("a name is too long");
      const start = this.skip(length);
      labels.push(String.fromCharCode(...this.bytes.subarray(start, start + length)));
    }
    return labels;
  }

  /** Skips a name. Returns whether it was the root. */
  skipName(): boolean {
    const start = this.#offset;
    let length = this.#uint8();
    for (; length > 0 && length <= LABEL_BYTES_MAX; length = this.#uint8()) this.skip(length);
    if (length >= POINTER >> 8) this.skip(1);
    else if (length > 0) throw new MalformedError("a label is too long");
    return this.#offset === start + 1;
  }

  #uint8(): number {
    return this.bytes[this.skip(1)]!;
  }
}

/**
 * Writes the reply to a query in at most `bytesMax`. A reply that is too long keeps its first answers, each with its
 * addresses, and is marked as truncated: most clients ask again over TCP, and HAProxy uses the part.
 */
export function writeReply(query: Query, reply: Reply, bytesMax: number): Uint8Array {
  const total = reply.answers?.length ?? 0;
  // An upper bound for the number of answers that fit: each answer record takes at least `HEADER_BYTES`.
  let tooMany = Math.min(total, Math.floor(bytesMax / HEADER_BYTES));
  const whole = writeMessage(query, reply, tooMany);
  if (whole.length <= bytesMax) return whole;
  let fitting = 0;
  while (tooMany - fitting > 1) {
    const middle = (fitting + tooMany) >> 1;
    if (writeMessage(query, reply, middle).length <= bytesMax) fitting = middle;
    else tooMany = middle;
  }
  return writeMessage(query, reply, fitting);
}

function writeMessage(
  query: Query,
  { rcode, answers: all = [], authority, isRecursive, ttlSeconds = 0, isTruncated }: Reply,
  count: number,
): Uint8Array {
  const { id, flags, question, payloadBytes, wantsDnssec } = query;
  const answers = all.slice(0, count);
  const additional = answers.flatMap((answer) => answer.additional ?? []);
  const isAuthoritative = rcode === RCODE.NOERROR || rcode === RCODE.NXDOMAIN;
  const writer = new MessageWriter(ttlSeconds);
  writer.uint16(
    id,
    FLAG.response | flags & (FLAG.opcode | FLAG.recursionDesired) | rcode & 0xf |
      (isRecursive ? FLAG.recursionAvailable : 0) |
      (isAuthoritative ? FLAG.authoritative : 0) | (isTruncated || count < all.length ? FLAG.truncated : 0),
    Number(question !== undefined),
    answers.length,
    Number(authority !== undefined),
    additional.length + Number(payloadBytes !== undefined),
  );
  if (question !== undefined) writer.name(question.name).uint16(question.type, question.class);
  for (const answer of answers) writer.record(question!.name, answer);
  for (const record of authority ? [authority, ...additional] : additional) writer.record(record.name, record);
  if (payloadBytes !== undefined) {
    writer.name([]).uint16(TYPE.OPT, UNFRAGMENTED_BYTES_MAX, rcode >> 4 << 8, wantsDnssec ? DNSSEC_OK : 0, 0);
  }
  return Uint8Array.from(writer.bytes);
}

class MessageWriter {
  readonly bytes: number[] = [];
  /** The offsets of names that later ones can point to. */
  readonly #written = new Map<string, number>();

  constructor(private readonly ttlSeconds: number) {}

  uint16(...values: number[]): this {
    for (const value of values) this.bytes.push(value >> 8 & 0xff, value & 0xff);
    return this;
  }

  name(name: Name, mayPoint = true): this {
    for (const [index, label] of name.entries()) {
      const rest = name.slice(index).join("\u0100");
      const earlier = this.#written.get(rest);
      if (earlier !== undefined && mayPoint) return this.uint16(POINTER | earlier);
      if (this.bytes.length <= POINTER_OFFSET_MAX) this.#written.set(rest, this.bytes.length);
      this.bytes.push(label.length);
      this.#text(label);
    }
    this.bytes.push(0);
    return this;
  }

  record(name: Name, record: RecordData): void {
    this.name(name).uint16(TYPE[record.type], CLASS.IN, this.ttlSeconds >>> 16, this.ttlSeconds, 0);
    const start = this.bytes.length;
    this.#data(record);
    const length = this.bytes.length - start;
    this.bytes[start - 2] = length >> 8;
    this.bytes[start - 1] = length & 0xff;
  }

  #data(record: RecordData): unknown {
    switch (record.type) {
      case "A":
      case "AAAA":
        return this.#text(packIp(record.address));
      case "NS":
      case "CNAME":
        return this.name(record.target);
      case "TXT":
        for (let at = 0; at === 0 || at < record.text.length; at += TEXT_BYTES_MAX) {
          const piece = record.text.slice(at, at + TEXT_BYTES_MAX);
          this.#text(String.fromCharCode(piece.length) + piece);
        }
        return;
      case "SRV":
        // Priority and weight are 1. RFC 2782 forbids a pointer in the target.
        return this.uint16(1, 1, record.port).name(record.target, false);
      case "SOA":
        this.name(record.server).name(record.mailbox).uint16(record.serial >>> 16, record.serial);
        // Write the SOA's refresh, retry and expiry times, which matter only to secondary DNS servers, and there are
        // none. The last field is the TTL of negative answers.
        return this.uint16(0, 3600, 0, 600, 0, 43200, this.ttlSeconds >>> 16, this.ttlSeconds);
    }
  }

  #text(text: string): void {
    for (let index = 0; index < text.length; index++) this.bytes.push(text.charCodeAt(index));
  }
}

/** Splits a dotted name into labels. Returns undefined if it breaks DNS's length limits. */
export function nameOf(text: string): Name | undefined {
  const labels = text.split(".");
  const fits = text.length + 2 <= NAME_BYTES_MAX &&
    labels.every(({ length }) => length > 0 && length <= LABEL_BYTES_MAX);
  return fits ? labels : undefined;
}

/** Lowers the letters of ASCII, which are the only ones that DNS takes for equal in both cases (RFC 4343). */
export function lowerCase(name: Name): string[] {
  return name.map((label) => label.replace(/[A-Z]/g, (letter) => letter.toLowerCase()));
}

/** Writes a query that does not ask for recursion. */
export function writeQuery(id: number, name: Name, type: number): Uint8Array {
  return Uint8Array.from(new MessageWriter(0).uint16(id, 0, 1, 0, 0, 0).name(name).uint16(type, CLASS.IN).bytes);
}

/** Puts its length before a message, for TCP. */
export function framed(message: Uint8Array): Buffer {
  return Buffer.concat([Uint8Array.of(message.length >> 8, message.length & 0xff), message]);
}
