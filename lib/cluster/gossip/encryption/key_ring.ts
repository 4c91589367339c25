import { CLOCK_TOLERANCE_MS } from "../../../net/identity/mod.ts";
import { type ClusterKey, compareKeys, createClusterKey } from "./cluster_key.ts";
import { DEFAULT_KEY_RING_OPTIONS, type KeyRingOptions } from "./key_ring_options.ts";
import { SealingKey } from "./sealing_key.ts";

/** The maximum number of gossip keys in a `KeyRing`. The newest are kept. */
export const KEYS_MAX = 4;

const NO_SECRET = new Uint8Array(0);

interface HeldKey {
  readonly key: ClusterKey;
  readonly sealing: SealingKey;
  readonly learnedAtMs: number;
  /** Whether another node already encrypts with this key, so that this node may too. */
  isInUse: boolean;
  /** Whether a revoked node knows this key. */
  isRetired: boolean;
  /** When the next newer key came to this ring. */
  supersededAtMs: number | undefined;
}

/**
 * One node's copy of the cluster's gossip keys. The newest key is used for encryption once it has had time to spread;
 * older keys still decrypt during a grace period. Expiry follows the keys' creation times, so nodes do not keep passing
 * an expired key back to each other.
 */
export class KeyRing {
  readonly #options: KeyRingOptions;
  /** Newest first, at most KEYS_MAX. */
  #held: HeldKey[] = [];
  /** Keys up to this time are known to a node that was revoked. */
  #retiredUpToMs = 0;
  /** When this node learned that a revoked node knows the newest key. */
  #exposedSinceMs = 0;

  constructor(options: Partial<KeyRingOptions> = {}) {
    this.#options = { ...DEFAULT_KEY_RING_OPTIONS, ...options };
  }

  get isEmpty(): boolean {
    return this.#held.length === 0;
  }

  /** Returns the creation time of the newest key that other nodes would accept; undefined if the ring is empty. */
  newestAtMs(nowMs: number): number | undefined {
    return this.#newest(nowMs)?.key.createdAtMs;
  }

  /**
   * Returns when this node learned that a removed node knows the newest key, which must then be rotated; otherwise
   * undefined.
   */
  exposedSinceMs(nowMs: number): number | undefined {
    return this.#newest(nowMs)?.isRetired === true ? this.#exposedSinceMs : undefined;
  }

  /** Adds and returns a new key, newer than every key that other nodes would accept. */
  rotate(nowMs: number): ClusterKey {
    this.#retiredUpToMs = Math.min(this.#retiredUpToMs, timesEnd(nowMs) - 1);
    const createdAtMs = Math.max(nowMs, (this.newestAtMs(nowMs) ?? 0) + 1, this.#retiredUpToMs + 1);
    const key = createClusterKey(createdAtMs);
    this.#add(key, nowMs);
    return key;
  }

  /** Takes over keys of another node's ring; returns those that are new here. */
  merge(keys: readonly ClusterKey[], nowMs: number): ClusterKey[] {
    this.#forget(nowMs);
    const added = keys.filter((key) => this.#isWelcome(key, nowMs)).sort(compareKeys).slice(-KEYS_MAX);
    return added.filter((key) => this.#add(key, nowMs));
  }

  /**
   * Loads this node's saved keys. It accepts them regardless of their times, so a wrong clock at startup does not lose
   * them.
   */
  restore(keys: readonly ClusterKey[], nowMs: number): void {
    for (const key of [...keys].sort(compareKeys).slice(-KEYS_MAX)) this.#add(key, nowMs);
    this.#forget(nowMs);
  }

  /** Returns the key to encrypt with; undefined while this node has no key. */
  sealing(nowMs: number): SealingKey | undefined {
    const adopted = this.#held.filter((held) => this.#isAdopted(held, nowMs));
    // If no key has had time to spread yet, use the oldest.
    return (adopted.find((held) => !isFuture(held, nowMs)) ?? adopted[0] ?? this.#held.at(-1))?.sealing;
  }

  /** Returns the key with this id, if it is still valid for decryption. */
  opening(id: number, nowMs: number): SealingKey | undefined {
    const held = this.#held.find((candidate) => candidate.key.id === id);
    return held !== undefined && this.#isOpen(held, nowMs) ? held.sealing : undefined;
  }

  /** Reports whether an announced key is missing from this ring and would be accepted. */
  lacks({ id, createdAtMs }: Pick<ClusterKey, "id" | "createdAtMs">, nowMs: number): boolean {
    return this.#isWelcome({ id, createdAtMs, secret: NO_SECRET }, nowMs);
  }

  /** Records that another node has encrypted a datagram with this key. */
  noteUse(id: number): void {
    for (const held of this.#held) if (held.key.id === id) held.isInUse = true;
  }

  /** Marks all keys in the ring, and any key created up to `revokedAtMs`, as known to a removed node. */
  retire(revokedAtMs: number, nowMs: number): void {
    this.#retireUpTo(revokedAtMs, nowMs);
    for (const held of this.#held) held.isRetired = true;
  }

  /**
   * Applies a node's removal from before this process started. Marks only the keys created up to `revokedAtMs` as known
   * to that node, whereas `retire` marks all keys.
   */
  recallRemoval(revokedAtMs: number, nowMs: number): void {
    this.#retireUpTo(revokedAtMs, nowMs);
    for (const held of this.#held) held.isRetired ||= held.key.createdAtMs <= this.#retiredUpToMs;
  }

  /** Returns the unexpired keys, newest first, for sharing with another member. */
  keys(nowMs: number): ClusterKey[] {
    this.#forget(nowMs);
    return this.#held.map(({ key }) => key);
  }

  #retireUpTo(revokedAtMs: number, nowMs: number): void {
    if (this.exposedSinceMs(nowMs) === undefined) this.#exposedSinceMs = nowMs;
    this.#retiredUpToMs = Math.max(this.#retiredUpToMs, Math.min(revokedAtMs, timesEnd(nowMs) - 1));
  }

  /**
   * Returns the newest key not dated in the future, since other nodes reject those. If all are, the local clock is
   * probably wrong, so returns the newest.
   */
  #newest(nowMs: number): HeldKey | undefined {
    return this.#held.find((held) => !isFuture(held, nowMs)) ?? this.#held[0];
  }

  #add(key: ClusterKey, nowMs: number): boolean {
    const isRetired = key.createdAtMs <= this.#retiredUpToMs;
    const sealing = new SealingKey(key.id, key.secret);
    const held: HeldKey = { key, sealing, learnedAtMs: nowMs, isInUse: false, isRetired, supersededAtMs: undefined };
    const all = [...this.#held, held].sort((left, right) => compareKeys(right.key, left.key));
    for (const older of all.slice(1)) older.supersededAtMs ??= nowMs;
    this.#held = all.slice(0, KEYS_MAX);
    return this.#held.includes(held);
  }

  #isWelcome(key: ClusterKey, nowMs: number): boolean {
    // Reject a key dated in the future, which would outrank every new key.
    if (isFuture({ key }, nowMs)) return false;
    // An id identifies one key, so reject a second secret for the same id.
    if (this.#held.some((held) => held.key.id === key.id)) return false;
    const successor = this.#held.findLast((held) => compareKeys(held.key, key) > 0);
    const isRetired = key.createdAtMs <= this.#retiredUpToMs;
    return successor === undefined || nowMs < successor.key.createdAtMs + this.#grace(isRetired);
  }

  #isAdopted({ isInUse, learnedAtMs, key }: HeldKey, nowMs: number): boolean {
    return isInUse || nowMs >= Math.min(learnedAtMs, key.createdAtMs) + this.#options.adoptMs;
  }

  /**
   * Reports whether a key may still decrypt. To allow for clock skew, a superseded key gets at least the short grace
   * period by the local clock.
   */
  #isOpen(held: HeldKey, nowMs: number): boolean {
    if (held.supersededAtMs === undefined) return true;
    const successor = this.#held[this.#held.indexOf(held) - 1]!;
    const { revokedGraceMs } = this.#options;
    return nowMs <
      Math.max(successor.key.createdAtMs + this.#grace(held.isRetired), held.supersededAtMs + revokedGraceMs);
  }

  #grace(isRetired: boolean): number {
    return isRetired ? this.#options.revokedGraceMs : this.#options.graceMs;
  }

  #forget(nowMs: number): void {
    this.#held = this.#held.filter((held) => this.#isOpen(held, nowMs));
  }
}

/** Returns the latest creation time that is accepted for a gossip key, allowing for clock skew. */
function timesEnd(nowMs: number): number {
  return nowMs + CLOCK_TOLERANCE_MS;
}

function isFuture({ key }: Pick<HeldKey, "key">, nowMs: number): boolean {
  return key.createdAtMs > timesEnd(nowMs);
}
