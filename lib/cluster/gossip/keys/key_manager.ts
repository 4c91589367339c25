import { encodeKeys, KEY_CHECK_MS, KeyRotationPolicy, type KeyUse } from "./key_rotation_policy.ts";
import { type ClusterKey, KeyRing, type KeyRingOptions } from "../encryption/mod.ts";

/** The initial keys and the callbacks of a `KeyManager`. */
export interface KeyManagerOptions {
  /** The keys saved by an earlier run. If there are none, this node creates the first key. */
  readonly kept: readonly ClusterKey[];
  /** Whether a node without keys waits for another node's keys instead of creating a key. */
  readonly waits: boolean;
  readonly keyRing: Partial<KeyRingOptions>;
  random(): number;
  /** Announces to all members that this key exists, without revealing its secret. */
  announce(key: ClusterKey): void;
  /** Called with all keys, encoded, so that they can be saved. */
  onKeys(keys: Uint8Array): void;
}

/** Announces, saves and rotates the cluster's gossip keys on this node. */
export class KeyManager {
  readonly ring: KeyRing;
  /** When `check` should next be called, by the monotonic clock. */
  checkAtMs: number;
  readonly #policy: KeyRotationPolicy;

  constructor(private readonly options: KeyManagerOptions, wallMs: number, steadyMs: number) {
    const { kept, waits, keyRing, random, onKeys } = options;
    this.ring = new KeyRing(keyRing);
    this.#policy = new KeyRotationPolicy(this.ring, random);
    this.checkAtMs = steadyMs + KEY_CHECK_MS;
    this.ring.restore(kept, wallMs);
    if (!this.ring.isEmpty || waits) return;
    this.ring.rotate(wallMs);
    onKeys(encodeKeys(this.ring.keys(wallMs)));
  }

  /** Takes over another node's keys. */
  take(keys: readonly ClusterKey[], wallMs: number): void {
    if (this.ring.merge(keys, wallMs).length > 0) this.#tell(wallMs);
  }

  /** Makes a new key for the cluster. */
  rotate(wallMs: number): void {
    this.ring.rotate(wallMs);
    this.#tell(wallMs);
  }

  /** Rotates the gossip key if `KeyRotationPolicy` finds that due. */
  check(use: KeyUse, wallMs: number, steadyMs: number): void {
    this.checkAtMs = steadyMs + KEY_CHECK_MS;
    if (this.#policy.isDue(use, wallMs)) this.rotate(wallMs);
  }

  #tell(wallMs: number): void {
    const keys = this.ring.keys(wallMs);
    if (keys[0] !== undefined) this.options.announce(keys[0]);
    this.options.onKeys(encodeKeys(keys));
  }
}
