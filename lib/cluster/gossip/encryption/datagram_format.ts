import { ByteReader, ByteWriter } from "../../../base/mod.ts";
import { SEAL_OVERHEAD_BYTES } from "./sealing_key.ts";

/** The kinds of gossip datagrams. */
export const DatagramKind = { MEMBERSHIP: 1, HELLO: 2, REVOCATION: 3, REMAPPED: 4 } as const;
/** The kind of a gossip datagram. */
export type DatagramKind = (typeof DatagramKind)[keyof typeof DatagramKind];

/** The header before a datagram's payload. It is encrypted with the payload. */
export interface DatagramHeader {
  readonly kind: DatagramKind;
  /** The id of the node that sent it. */
  readonly sender: string;
  /** The sender's start time, by its own clock. Sequence numbers restart at 1 for each boot. */
  readonly bootMs: number;
  readonly sequence: number;
  /** The sender's clock when it sent this. */
  readonly clockMs: number;
}

const VERSION = 1;
const SENDER_BYTES = 16;
/** The size of a datagram's header: version (1), kind (1), sender (16), boot time (6), sequence (6), clock (6). */
const HEADER_BYTES = 1 + 1 + SENDER_BYTES + 6 + 6 + 6;
/** The bytes that the header and encryption add to a payload. */
export const DATAGRAM_OVERHEAD_BYTES = SEAL_OVERHEAD_BYTES + HEADER_BYTES;
/**
 * The maximum datagram size. IPv6 carries 1,280 bytes unfragmented on any link (RFC 8200, section 5), of which 48 are
 * the IP and UDP headers.
 */
export const DATAGRAM_BYTES_MAX = 1280 - 48;
/** The longest payload of a datagram. */
export const PAYLOAD_BYTES_MAX = DATAGRAM_BYTES_MAX - DATAGRAM_OVERHEAD_BYTES;

/** Encodes a datagram's plaintext: the header, then the payload. */
export function encodeDatagram(header: DatagramHeader, payload: Uint8Array): Uint8Array {
  return new ByteWriter(HEADER_BYTES + payload.length)
    .uint8(VERSION).uint8(header.kind).hex(header.sender)
    .uint48(header.bootMs).uint48(header.sequence).uint48(header.clockMs)
    .raw(payload).finish();
}

/** Decodes a datagram's authenticated plaintext. Returns undefined for another version or an unknown kind. */
export function decodeDatagram(text: Uint8Array): { header: DatagramHeader; payload: Uint8Array } | undefined {
  if (text.length < HEADER_BYTES) return undefined;
  const reader = new ByteReader(text);
  const version = reader.uint8("the version");
  const kind = reader.uint8("the kind");
  if (version !== VERSION || !isKind(kind)) return undefined;
  const header = {
    kind,
    sender: reader.hex(SENDER_BYTES, "the sender"),
    bootMs: reader.uint48("the boot"),
    sequence: reader.uint48("the sequence"),
    clockMs: reader.uint48("the clock"),
  };
  return { header, payload: reader.rest() };
}

function isKind(kind: number): kind is DatagramKind {
  return kind >= DatagramKind.MEMBERSHIP && kind <= DatagramKind.REMAPPED;
}
