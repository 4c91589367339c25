import { createHash } from "node:crypto";
import { ByteReader, ByteWriter, KIB, MalformedError } from "../../../base/mod.ts";
import { REVOCATION_BYTES, REVOCATIONS_MAX } from "../../../net/identity/mod.ts";
import { SYNC_BYTES_MAX } from "../catalog/mod.ts";
import { DIGEST_BYTES, STATE_BYTES_MAX } from "../membership/mod.ts";
import { type ClusterKey, KEYS_MAX, readKeys, writeKeys } from "../encryption/mod.ts";

const VERSION = 1;
const SENDER_BYTES = 16;
const WANTS_STATE_BIT = 1;
const REVOCATIONS_BYTES_MAX = REVOCATIONS_MAX * REVOCATION_BYTES;
/** The maximum size of a message without its revocations, state and catalog. */
const HEAD_BYTES_MAX = 1 * KIB;
/** The maximum size of an exchange message. At a typical 600 bytes per record, 10,000 nodes need 6.3 MB. */
export const EXCHANGE_BYTES_MAX = HEAD_BYTES_MAX + REVOCATIONS_BYTES_MAX + STATE_BYTES_MAX + SYNC_BYTES_MAX;

/** One message of a push/pull exchange over a stream. Unused blocks are empty. */
export interface ExchangeMessage {
  readonly sender: string;
  readonly keys: readonly ClusterKey[];
  /** The digests of the sender's revocations and members, 8 bytes each. */
  readonly revocationsDigest: Uint8Array;
  readonly membershipDigest: Uint8Array;
  /** Whether the sender requests the member list, because it received a differing digest without one. */
  readonly wantsState: boolean;
  readonly revocations: Uint8Array;
  readonly state: Uint8Array;
  readonly catalog: Uint8Array;
}

/** Returns the first 8 bytes of the SHA-256 of `bytes`, which must be a canonical encoding of a set. */
export function digestOf(bytes: Uint8Array): Uint8Array {
  return createHash("sha256").update(bytes).digest().subarray(0, DIGEST_BYTES);
}

/**
 * Encodes a message: version (1), flags (1: wants state), sender (16), keys (1 + 42 each), digests of revocations and
 * members (8 each), then revocations, state and catalog, each prefixed by its length (4).
 */
export function encodeExchange(message: ExchangeMessage): Uint8Array {
  const { revocations, state, catalog } = message;
  const writer = new ByteWriter(HEAD_BYTES_MAX + revocations.length + state.length + catalog.length);
  writer.uint8(VERSION).uint8(message.wantsState ? WANTS_STATE_BIT : 0).hex(message.sender);
  writeKeys(writer, message.keys);
  writer.raw(message.revocationsDigest).raw(message.membershipDigest);
  return writer.block(revocations).block(state).block(catalog).finish();
}

/** Decodes another node's message. Throws INVALID_ARGUMENT if it is malformed. The blocks are views of `bytes`. */
export function decodeExchange(bytes: Uint8Array): ExchangeMessage {
  if (bytes.length > EXCHANGE_BYTES_MAX) {
    throw new MalformedError(`an exchange of ${bytes.length} bytes, ${EXCHANGE_BYTES_MAX} at most`);
  }
  const reader = new ByteReader(bytes);
  const version = reader.uint8("the version");
  if (version !== VERSION) throw new MalformedError(`an exchange of version ${version}, expected ${VERSION}`);
  const flags = reader.uint8("the flags");
  if ((flags & ~WANTS_STATE_BIT) !== 0) throw new MalformedError(`unknown flags ${flags} in an exchange`);
  const message = {
    wantsState: (flags & WANTS_STATE_BIT) !== 0,
    sender: reader.hex(SENDER_BYTES, "the sender"),
    keys: readKeys(reader, KEYS_MAX),
    revocationsDigest: reader.view(DIGEST_BYTES, "a digest"),
    membershipDigest: reader.view(DIGEST_BYTES, "a digest"),
    revocations: reader.block(REVOCATIONS_BYTES_MAX, "the revocations"),
    state: reader.block(STATE_BYTES_MAX, "the state"),
    catalog: reader.block(SYNC_BYTES_MAX, "the catalogue"),
  };
  reader.finish("the catalogue");
  return message;
}
