import type { FutileFailover } from "../../package/data_policy/mod.ts";
import { isPublicNode } from "./first_data_node.ts";
import type { MemberNode } from "./fleet_membership.ts";

/**
 * Returns why a failover from the node `ownerId` could help no visitor; undefined if it could. Absent members count, so
 * that an outage does not change the answer.
 */
export function futileFailover(
  membership: ReadonlyMap<string, MemberNode>,
  ownerId: string,
): FutileFailover | undefined {
  if (membership.size <= 2) return "two members";
  const publicNodes = [...membership.values()].filter(isPublicNode);
  return publicNodes.length === 1 && publicNodes[0]!.id === ownerId ? "only public node" : undefined;
}
