import { MINUTE, SECOND } from "../../../base/mod.ts";

/** The timing of gossip key rotation. */
export interface KeyRingOptions {
  /**
   * How long a new key spreads before this node encrypts with it, unless other nodes do so earlier. Larger: fewer
   * datagrams reach a node that lacks the key. Smaller: a revoked node is locked out sooner.
   * @default 5_000
   */
  adoptMs: number;
  /** How long a key still decrypts after a newer key was created. @default 3_600_000 */
  graceMs: number;
  /** Like `graceMs`, for keys that a revoked node knows. @default 60_000 */
  revokedGraceMs: number;
}

export const DEFAULT_KEY_RING_OPTIONS: KeyRingOptions = {
  adoptMs: 5 * SECOND,
  graceMs: 60 * MINUTE,
  revokedGraceMs: 60 * SECOND,
};
