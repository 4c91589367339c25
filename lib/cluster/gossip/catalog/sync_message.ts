import { ByteReader, ifWellFormed, KIB, MalformedError } from "../../../base/mod.ts";
import type { NodeId } from "./instance_entry.ts";

/** The maximum size of an anti-entropy message: about 600 records, whose signatures take 25 ms to verify. */
export const SYNC_BYTES_MAX = 128 * KIB;
/**
 * The maximum number of nodes in one catalog digest. With more nodes, successive digests cover successive id ranges.
 */
export const DIGEST_OWNERS_MAX = 1_200;

/** Every message begins with its format and its flags. */
export const SYNC_FORMAT = 1;
/** The flag that marks a truncated message. */
export const CUT_BIT = 1;
export const SYNC_HEAD_BYTES = 2;
/** The size of a node id. */
export const NODE_BYTES = 16;
/** The section types of a message. `SyncWriter` documents their layouts. */
export const SECTION = { digest: 1, outline: 2, want: 3, record: 4 } as const;

/** The all-zero node id. As the start or the end of a range of owners, it means unbounded. */
export const NO_NODE: NodeId = "0".repeat(2 * NODE_BYTES);

/** The hash of one node's catalog records in an anti-entropy digest. */
export interface OwnerDigest {
  readonly isAlive: boolean;
  readonly hashHigh: number;
  readonly hashLow: number;
}

/** One record's entry in an outline, the list of an owner's record versions. */
export interface Outlined {
  readonly version: number;
  readonly hashHigh: number;
  readonly hashLow: number;
}

/** The hashes of all owners that the sender has records of, with ids from `from` (inclusive) to `until` (exclusive). */
export interface Digest {
  readonly from: NodeId;
  readonly until: NodeId;
  readonly owners: ReadonlyMap<NodeId, OwnerDigest>;
}

/** A parsed anti-entropy message. Its records are undecoded views of the message's bytes. */
export interface SyncMessage {
  digest: Digest | undefined;
  /** The record versions that the sender has, by owner and then by key hash. */
  readonly outlines: Map<NodeId, Map<number, Outlined>>;
  /** The key hashes of the records that the sender requests, by owner. */
  readonly wants: Map<NodeId, Set<number>>;
  readonly records: Uint8Array[];
}

/** Reports whether a message was truncated, so that another round should follow immediately. */
export function hasMore(message: Uint8Array): boolean {
  return message.length >= SYNC_HEAD_BYTES && (message[1]! & CUT_BIT) !== 0;
}

/** Parses an untrusted message, or returns undefined if it is malformed. Empty input is a valid, empty message. */
export function parseSync(bytes: Uint8Array): SyncMessage | undefined {
  return bytes.length > SYNC_BYTES_MAX ? undefined : ifWellFormed(() => read(new ByteReader(bytes)));
}

function read(reader: ByteReader): SyncMessage {
  const isEmpty = reader.left === 0;
  if (!isEmpty && reader.uint8("the format") !== SYNC_FORMAT) throw new MalformedError("another format");
  const flags = isEmpty ? 0 : reader.uint8("the flags");
  if ((flags & ~CUT_BIT) !== 0) throw new MalformedError("unknown flags");
  const message: SyncMessage = { digest: undefined, outlines: new Map(), wants: new Map(), records: [] };
  while (reader.left > 0) readSection(reader, message);
  return message;
}

function readSection(reader: ByteReader, message: SyncMessage): void {
  const section = reader.uint8("a section");
  if (section === SECTION.digest && message.digest === undefined) message.digest = readDigest(reader);
  else if (section === SECTION.outline) {
    addOnce(message.outlines, reader.hex(NODE_BYTES, "a node"), readOutline(reader));
  } else if (section === SECTION.want) addOnce(message.wants, reader.hex(NODE_BYTES, "a node"), readWant(reader));
  else if (section === SECTION.record) message.records.push(reader.view(reader.uint16("a length"), "a record"));
  else throw new MalformedError(`section ${section}`);
}

/** Adds an owner, and throws on a duplicate. This bounds the work per message by its length and the catalog's size. */
function addOnce<T>(map: Map<NodeId, T>, id: NodeId, value: T): void {
  if (map.has(id)) throw new MalformedError("an owner twice");
  map.set(id, value);
}

function readDigest(reader: ByteReader): Digest {
  const from = reader.hex(NODE_BYTES, "a node");
  const until = reader.hex(NODE_BYTES, "a node");
  const owners = new Map<NodeId, OwnerDigest>();
  for (let count = reader.uint16("a count"); count > 0; count--) {
    const id = reader.hex(NODE_BYTES, "a node");
    addOnce(owners, id, {
      isAlive: reader.uint8("a flag") === 1,
      hashLow: reader.uint32("a hash"),
      hashHigh: reader.uint32("a hash"),
    });
  }
  return { from, until, owners };
}

function readOutline(reader: ByteReader): Map<number, Outlined> {
  const outline = new Map<number, Outlined>();
  for (let count = reader.uint16("a count"); count > 0; count--) {
    const keyHash = reader.uint53("a key");
    const version = reader.uint53("a version");
    outline.set(keyHash, { version, hashLow: reader.uint32("a hash"), hashHigh: reader.uint32("a hash") });
  }
  return outline;
}

function readWant(reader: ByteReader): Set<number> {
  const want = new Set<number>();
  for (let count = reader.uint16("a count"); count > 0; count--) want.add(reader.uint53("a key"));
  return want;
}
