import { MINUTE } from "../../../base/mod.ts";
import type { NodeId } from "../../../net/identity/mod.ts";

/**
 * How long the warning about a copied key lasts after its detection. Membership reports the conflict at most once a
 * minute.
 */
export const COPIED_KEY_TOLD_MS = 2 * MINUTE;

/** A node that was heard from two addresses at once. */
export interface CopiedNodeKey {
  readonly node: NodeId;
  readonly addresses: readonly [string, string];
  /** When the conflict was detected, by the monotonic clock. */
  readonly atMs: number;
}
