import { isPublicNode } from "./first_data_node.ts";
import type { MemberNode } from "./fleet_membership.ts";

/** Why a failover could help no visitor. One of two members has no majority, and visitors arrive only at public nodes. */
export type FutileFailover = "two members" | "only public node";

/** Why data is reserved. "cluster away": it was reserved, and the owner has not reached the other nodes since. */
export type ReservationCause = "manual" | "only copy" | FutileFailover | "cluster away";

/** The keys of `[cell.data]` that decide about a reservation. */
export interface ReservationSettings {
  readonly copies: number;
  readonly failover?: "automatic" | "manual" | undefined;
  readonly stayUp?: boolean | undefined;
}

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
