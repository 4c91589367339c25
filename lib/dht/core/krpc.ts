import { type Bencode, decodeBencode, type Dictionary } from "./bencode.ts";
import type { Binary } from "./binary_string.ts";
import { type Address, ADDRESS_BYTES, type Family } from "./compact_address.ts";
import { type Id, ID_BYTES } from "./xor_distance.ts";

/** A DHT node's id and address. */
export interface Contact {
  readonly id: Id;
  readonly address: Address;
}

/** A KRPC query (BEP 5). `sender` is undefined if the arguments lack a valid id. */
export interface Query {
  readonly kind: "query";
  readonly transaction: Binary;
  readonly method: Binary;
  readonly sender: Id | undefined;
  readonly args: Dictionary;
  /** The sender answers no queries (BEP 43). */
  readonly isReadOnly: boolean;
}

/** A successful KRPC response. */
export interface Reply {
  readonly kind: "reply";
  readonly transaction: Binary;
  readonly sender: Id;
  readonly values: Dictionary;
  /** Where the sender saw the query come from (BEP 42). */
  readonly seenAt: Binary | undefined;
}

/** A KRPC error response. */
export interface Refusal {
  readonly kind: "refusal";
  readonly transaction: Binary;
  readonly code: number;
}

/** A decoded KRPC packet. */
export type KrpcMessage = Query | Reply | Refusal;

/** The fields of a message to send. Keys are written in sorted order; undefined fields are left out. */
export type Fields = { readonly [key: string]: Binary | number | bigint | readonly Binary[] | Encoded | undefined };

/** A value that is bencoded already. */
export interface Encoded {
  readonly encoded: Binary;
}

/** The error codes of BEP 5 and BEP 44, with the message that this node sends for each. */
export const REFUSALS = {
  202: "server error",
  203: "protocol error",
  204: "method unknown",
  205: "message (v field) too big",
  206: "invalid signature",
  207: "salt (salt field) too big",
  301: "the CAS hash mismatched, re-read value and try again",
  302: "sequence number less than current",
} as const;

/** A code that this node refuses with. */
export type RefusalCode = keyof typeof REFUSALS;

/** The maximum size of a received packet: twice the largest legitimate packet, an item of 1,000 bytes with 40 nodes. */
export const PACKET_BYTES_MAX = 4_096;
/** The maximum length of a transaction id. The answer echoes it, so a long id would inflate the answer. */
const TRANSACTION_BYTES_MAX = 32;
/** The nesting levels whose keys may be unsorted: the message and its arguments. */
const ENVELOPE_DEPTH = 2;
const NO_ARGUMENTS: Dictionary = new Map();

/** Decodes a packet. Returns undefined if it is not a valid KRPC message. */
export function decodeKrpc(packet: Binary): KrpcMessage | undefined {
  const message = decodeBencode(packet, ENVELOPE_DEPTH);
  if (!(message instanceof Map)) return undefined;
  const transaction = stringAt(message, "t");
  if (transaction === undefined || transaction.length > TRANSACTION_BYTES_MAX) return undefined;
  const kind = message.get("y");
  if (kind === "e") {
    const error = message.get("e");
    return { kind: "refusal", transaction, code: Array.isArray(error) && typeof error[0] === "number" ? error[0] : 0 };
  }
  const body = message.get(kind === "q" ? "a" : "r");
  const args = body instanceof Map ? body : NO_ARGUMENTS;
  const sender = stringAt(args, "id", ID_BYTES);
  if (kind === "q") {
    const method = stringAt(message, "q") ?? "";
    return { kind: "query", transaction, method, sender, args, isReadOnly: message.get("ro") === 1 };
  }
  if (kind !== "r" || sender === undefined) return undefined;
  return { kind: "reply", transaction, sender, values: args, seenAt: stringAt(message, "ip") };
}

/** Encodes a query. */
export function encodeQuery(transaction: Binary, method: string, args: Fields, isReadOnly = false): Binary {
  return `d1:a${dictionary(args)}1:q${string(method)}${isReadOnly ? "2:roi1e" : ""}1:t${string(transaction)}1:y1:qe`;
}

/** Encodes the response to a query that came from `to`. */
export function encodeReply(transaction: Binary, to: Address, values: Fields): Binary {
  return `d2:ip${string(to)}1:r${dictionary(values)}1:t${string(transaction)}1:y1:re`;
}

/** Encodes an error response. */
export function encodeRefusal(transaction: Binary, code: RefusalCode): Binary {
  return `d1:eli${code}e${string(REFUSALS[code])}e1:t${string(transaction)}1:y1:ee`;
}

/** Returns the value under `key` if it is a string, of length `byteCount` if that is given; otherwise undefined. */
export function stringAt(fields: Dictionary, key: string, byteCount?: number): Binary | undefined {
  const value = fields.get(key);
  return typeof value === "string" && (byteCount === undefined || value.length === byteCount) ? value : undefined;
}

/** Whether a value is an integer. */
export function isInteger(value: Bencode | undefined): value is number | bigint {
  return typeof value === "number" || typeof value === "bigint";
}

/** Encodes contacts for the field `nodes` or `nodes6`. */
export function packContacts(contacts: readonly Contact[]): Binary {
  let packed = "";
  for (const { id, address } of contacts) packed += id + address;
  return packed;
}

/**
 * Decodes the contacts of one IP family from an answer. Returns none if the field is missing, and ignores a truncated
 * last contact.
 */
export function contactsIn(values: Dictionary, family: Family): Contact[] {
  const packed = stringAt(values, family === 4 ? "nodes" : "nodes6") ?? "";
  const size = ID_BYTES + ADDRESS_BYTES[family];
  const contacts: Contact[] = [];
  for (let at = 0; at + size <= packed.length; at += size) {
    contacts.push({ id: packed.slice(at, at + ID_BYTES), address: packed.slice(at + ID_BYTES, at + size) });
  }
  return contacts;
}

function string(value: Binary): Binary {
  return `${value.length}:${value}`;
}

function dictionary(fields: Fields): Binary {
  let text = "d";
  for (const key of Object.keys(fields).sort()) {
    const value = fields[key];
    if (value === undefined) continue;
    text += string(key);
    if (typeof value === "string") text += string(value);
    else if (typeof value !== "object") text += `i${value}e`;
    else text += "encoded" in value ? value.encoded : `l${value.map(string).join("")}e`;
  }
  return `${text}e`;
}
