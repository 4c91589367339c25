import { MINUTE, SECOND } from "../../../base/mod.ts";

/** How keys follow each other. */
export interface KeyRingOptions {
  /**
   * How long a new key is only handed on before this node seals under it, unless others do so earlier. Larger: fewer
   * datagrams meet a node that has not heard of the key; smaller: a revoked node is shut out earlier.
   * @default 5_000
   */
  adoptMs: number;
  /** How long a key still opens after a newer one was made. @default 3_600_000 */
  graceMs: number;
  /** The same for keys that a revoked node knows. @default 60_000 */
  revokedGraceMs: number;
}

export const DEFAULT_KEY_RING_OPTIONS: KeyRingOptions = {
  adoptMs: 5 * SECOND,
  graceMs: 60 * MINUTE,
  revokedGraceMs: 60 * SECOND,
};
