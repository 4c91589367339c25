import { ByteReader, ByteWriter, MINUTE } from "../../../base/mod.ts";
import {
  type ClusterKey,
  type KeyRing,
  KEYS_MAX,
  MESSAGES_PER_KEY_MAX,
  readKeys,
  writeKeys,
} from "../encryption/mod.ts";

/** The age at which the newest key is rotated. */
export const KEY_LIFETIME_MS = 24 * 60 * MINUTE;
/**
 * The maximum random delay before a node rotates an expired gossip key. The node with the smallest id does not wait. So
 * some node always rotates, but few do so at once.
 */
const OTHERS_WAIT_MS = 60 * MINUTE;
/** The interval between checks of the key's age. */
export const KEY_CHECK_MS = MINUTE;
/**
 * How long after a member's removal a node waits for a new gossip key before it creates one itself. The key arrives
 * within seconds, unless the removing node is gone.
 */
export const EXPOSED_KEY_MS = MINUTE;
/** The maximum random delay before a node rotates a gossip key that a removed node knows. See `OTHERS_WAIT_MS`. */
const OTHERS_HURRY_MS = 5 * MINUTE;

/** The inputs of the decision to rotate the key. */
export interface KeyUse {
  /** The number of datagrams that this node has encrypted with the newest key. */
  readonly sealed: number;
  /** The number of live members, including this node. */
  readonly live: number;
  /** Whether this node has the smallest id among the live members. */
  readonly isFirst: boolean;
}

/** Decides when this node makes a new key for the cluster. */
export class KeyRotationPolicy {
  /**
   * A random number in [0, 1) that sets how long this node delays a key rotation, as a fraction of `OTHERS_WAIT_MS` or
   * `OTHERS_HURRY_MS`.
   */
  readonly #delayShare: number;

  constructor(private readonly ring: KeyRing, random: () => number) {
    this.#delayShare = random();
  }

  /** Reports whether to rotate the key now. Assumes that every member sends as many datagrams as this node. */
  isDue({ sealed, live, isFirst }: KeyUse, nowMs: number): boolean {
    const newestAtMs = this.ring.newestAtMs(nowMs);
    if (newestAtMs === undefined) return false;
    const delayShare = isFirst ? 0 : this.#delayShare;
    const exposedMs = nowMs - (this.ring.exposedSinceMs(nowMs) ?? Infinity);
    const isExposed = exposedMs >= EXPOSED_KEY_MS + delayShare * OTHERS_HURRY_MS;
    const isUsedUp = sealed * live > MESSAGES_PER_KEY_MAX / 2;
    return isExposed || isUsedUp || nowMs - newestAtMs >= KEY_LIFETIME_MS + delayShare * OTHERS_WAIT_MS;
  }
}

/** Encodes keys for the key file, or for a joining node. */
export function encodeKeys(keys: readonly ClusterKey[]): Uint8Array {
  const writer = new ByteWriter(256);
  writeKeys(writer, keys);
  return writer.finish();
}

/** Decodes the output of `encodeKeys`; empty input gives no keys. Throws INVALID_ARGUMENT for malformed input. */
export function decodeKeys(bytes: Uint8Array): ClusterKey[] {
  if (bytes.length === 0) return [];
  const reader = new ByteReader(bytes);
  const keys = readKeys(reader, KEYS_MAX);
  reader.finish("the keys");
  return keys;
}
