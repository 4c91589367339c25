import { type ByteReader, ByteWriter, CellError, PORT_MAX } from "../../../base/mod.ts";
import type { NodeId, NodeIdentity } from "../../../net/identity/mod.ts";
import { isHost } from "../transport/socket_address.ts";

/** The maximum size of a node record, so that it fits into a datagram. */
export const NODE_RECORD_BYTES_MAX = 1024;
/** The maximum number of addresses in a node record. */
export const NODE_ADDRESSES_MAX = 8;
/** The maximum length of a host. With a port and brackets, it fits the membership protocol's limit of 64 bytes. */
const HOST_BYTES_MAX = 56;
const PLACE_BYTES_MAX = 63;
const VERSION_BYTES_MAX = 63;
const FORMAT = 1;
/** The flag bits of a node record. Readers ignore bits that a later version adds. */
const ROLE_AUTHORITY = 1;
const ROLE_BEHIND_ROUTER = 2;
const ROLE_KNOWS_ROOTS = 4;
const SIGNATURE_BYTES = 64;
/** The domain separator that prefixes the signed bytes, so that the signature is valid for nothing else. */
const LABEL = new TextEncoder().encode("cell node record 1\0");

/** The data that a node publishes about itself, in addition to its certificate. */
export interface NodeFacts {
  /** IP addresses and names at which it is reached, the best first. */
  readonly addresses: readonly string[];
  /** The node agent's port: UDP for QUIC, and TCP for TLS. */
  readonly nodePort: number;
  /** The agent's TCP port for TLS, usually equal to `nodePort`. */
  readonly tlsPort: number;
  /** The UDP port for gossip. */
  readonly gossipPort: number;
  /** The node's region and zone; empty if not configured. */
  readonly region: string;
  readonly zone: string;
  /** The version of the node's binary. */
  readonly version: string;
  readonly startedAtMs: number;
  /** Whether it is an authority: it makes tokens and renews certificates. */
  readonly isAuthority: boolean;
  /** Whether the node is behind NAT, so that other members relay connections to it. @default false */
  readonly isBehindRouter?: boolean;
  /** Every agent sets this, because Cell 0.4.0 promotes no authority beside a node without it. @default false */
  readonly knowsRoots?: boolean;
}

/** A node's verified description of itself. */
export interface NodeRecord extends NodeFacts {
  readonly nodeId: NodeId;
  /** The node's human-readable name. */
  readonly name: string;
  /** The node's raw public key, 32 bytes. */
  readonly publicKey: Uint8Array;
  /** The DER of its certificate. */
  readonly certificate: Uint8Array;
  /** The record's version. Later records of the node have a greater incarnation. */
  readonly incarnation: number;
}

/** A well-formed record whose signature has not been verified yet. */
export interface UnverifiedRecord {
  readonly facts: NodeFacts;
  readonly incarnation: number;
  readonly certificate: Uint8Array;
  /** The bytes that the signature covers. */
  readonly signed: Uint8Array;
  readonly signature: Uint8Array;
}

/**
 * The signed record of a node at an incarnation: format (1), incarnation (8), start (6), roles (1), ports (2 each: node, TLS, gossip),
 * addresses behind their number (1), region, zone, version, certificate (4 + n), signature (64). Throws INVALID_ARGUMENT
 * for facts that no other node would take.
 */
export function encodeRecord(facts: NodeFacts, incarnation: number, identity: NodeIdentity): Uint8Array {
  assertFacts(facts);
  const writer = new ByteWriter(NODE_RECORD_BYTES_MAX).uint8(FORMAT).uint53(incarnation).uint48(facts.startedAtMs)
    .uint8(
      (facts.isAuthority ? ROLE_AUTHORITY : 0) | (facts.isBehindRouter ? ROLE_BEHIND_ROUTER : 0) |
        (facts.knowsRoots ? ROLE_KNOWS_ROOTS : 0),
    );
  for (const port of [facts.nodePort, facts.tlsPort, facts.gossipPort]) writer.uint16(port);
  writer.uint8(facts.addresses.length);
  for (const address of facts.addresses) writer.ascii(address);
  for (const text of [facts.region, facts.zone, facts.version]) writer.ascii(text);
  const signed = writer.block(identity.certificate.der).finish();
  const record = Buffer.concat([signed, identity.sign(Buffer.concat([LABEL, signed]))]);
  if (record.length > NODE_RECORD_BYTES_MAX) {
    throw refused(
      `its record has ${record.length} bytes, ${NODE_RECORD_BYTES_MAX} at most; give it fewer addresses or shorter names`,
    );
  }
  return new Uint8Array(record);
}

/**
 * Decodes a record without verifying it. Throws INVALID_ARGUMENT if it is malformed. The result holds views of `bytes`.
 */
export function decodeRecord(reader: ByteReader, bytes: Uint8Array): UnverifiedRecord {
  if (bytes.length > NODE_RECORD_BYTES_MAX) throw refused(`its record has ${bytes.length} bytes`);
  const format = reader.uint8("the format");
  if (format !== FORMAT) throw refused(`its record has format ${format}, expected ${FORMAT}`);
  const incarnation = reader.uint53("the incarnation");
  const startedAtMs = reader.uint48("the start");
  const bits = reader.uint8("the roles");
  const roles = {
    isAuthority: (bits & ROLE_AUTHORITY) !== 0,
    ...((bits & ROLE_BEHIND_ROUTER) !== 0 ? { isBehindRouter: true } : {}),
    ...((bits & ROLE_KNOWS_ROOTS) !== 0 ? { knowsRoots: true } : {}),
  };
  const nodePort = reader.uint16("a port");
  const tlsPort = reader.uint16("a port");
  const gossipPort = reader.uint16("a port");
  const count = reader.uint8("the number of addresses");
  if (count > NODE_ADDRESSES_MAX) throw refused(`it has ${count} addresses, ${NODE_ADDRESSES_MAX} at most`);
  const addresses = Array.from({ length: count }, () => reader.ascii(HOST_BYTES_MAX, "an address"));
  const region = reader.ascii(PLACE_BYTES_MAX, "the region");
  const zone = reader.ascii(PLACE_BYTES_MAX, "the zone");
  const version = reader.ascii(VERSION_BYTES_MAX, "the version");
  const certificate = reader.block(NODE_RECORD_BYTES_MAX, "the certificate");
  const signedBytes = bytes.length - reader.left;
  const signature = reader.view(SIGNATURE_BYTES, "the signature");
  reader.finish("the signature");
  const facts = { addresses, nodePort, tlsPort, gossipPort, region, zone, version, startedAtMs, ...roles };
  assertFacts(facts);
  return {
    facts,
    incarnation,
    certificate,
    signed: Buffer.concat([LABEL, bytes.subarray(0, signedBytes)]),
    signature,
  };
}

/** Validates `facts`. Throws INVALID_ARGUMENT with the problem. */
function assertFacts(facts: NodeFacts): void {
  const { addresses, gossipPort, startedAtMs } = facts;
  if (addresses.length === 0 || addresses.length > NODE_ADDRESSES_MAX) {
    throw refused(`expected 1 to ${NODE_ADDRESSES_MAX} addresses, found ${addresses.length}`);
  }
  for (const address of addresses) {
    if (isHost(address) && address.length <= HOST_BYTES_MAX) continue;
    throw refused(
      `expected the name or IP address of one machine, at most ${HOST_BYTES_MAX} characters, found ` +
        JSON.stringify(address.slice(0, 64)),
    );
  }
  for (const name of ["nodePort", "tlsPort", "gossipPort"] as const) {
    const port = facts[name];
    const isPort = Number.isInteger(port) && port >= 0 && port <= PORT_MAX;
    if (!isPort) throw refused(`${name}: expected a port, found ${port}`);
  }
  if (gossipPort === 0) throw refused("gossipPort: expected a port, found 0");
  for (
    const [name, max] of [["region", PLACE_BYTES_MAX], ["zone", PLACE_BYTES_MAX], [
      "version",
      VERSION_BYTES_MAX,
    ]] as const
  ) {
    const text = facts[name];
    if (text.length > max || !/^[\x20-\x7e]*$/.test(text)) {
      throw refused(
        `${name}: expected at most ${max} printable ASCII characters, found ${JSON.stringify(text.slice(0, 64))}`,
      );
    }
  }
  if (!Number.isInteger(startedAtMs) || startedAtMs < 0 || startedAtMs >= 2 ** 48) {
    throw refused(`startedAtMs: expected milliseconds since 1970, found ${startedAtMs}`);
  }
}

function refused(why: string): CellError {
  return new CellError("INVALID_ARGUMENT", `describing a node: ${why}`);
}
