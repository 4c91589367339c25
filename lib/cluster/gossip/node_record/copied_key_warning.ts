import { MINUTE } from "../../../base/mod.ts";
import type { NodeId } from "../../../net/identity/mod.ts";

/** A copied key is told of for this long after it was noticed. Membership notices it once a minute at most. */
export const COPIED_KEY_TOLD_MS = 2 * MINUTE;

/** A node that was heard from two addresses at once. */
export interface CopiedNodeKey {
  readonly node: NodeId;
  readonly addresses: readonly [string, string];
  /** By the steady clock. */
  readonly atMs: number;
}
