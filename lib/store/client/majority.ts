import type { MemberStatus } from "../role_api.ts";

/** Whether more than half of a store's voters answer, not counting those on the node `node`. */
export function hasMajorityWithout(voters: readonly MemberStatus[], node: string): boolean {
  return 2 * voters.filter((voter) => voter.is_reachable && voter.node !== node).length > voters.length;
}
