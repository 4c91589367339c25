import { SECOND } from "../../../lib/base/mod.ts";
import type { MemberStanding, MemberStatus, StoreClient, StoreStatus } from "../../../lib/store/client/mod.ts";
import type { Program } from "../../command/command.ts";
import { withStore } from "../kv/open_store.ts";
import { removeMember } from "./remove_member.ts";
import { isOnNode } from "./resolve_member.ts";

/** The timeout for asking other members whether a store exists. */
const OTHERS_MS = 1 * SECOND;

/**
 * Prepares the Raft store for the permanent removal of its members on the node `nodeId`, except for `remaining` of
 * them. Throws if the store needs those members.
 */
export async function decommissionMembers(
  program: Pick<Program, "roles">,
  nodeId: string,
  remaining: number,
): Promise<void> {
  await withStore(program, async (store) => {
    const status = await store.ask("status");
    // If this node's member belongs to a store that another store has replaced, there is nothing to prepare: no client
    // uses it, and its data stays on disk.
    const isHere = ({ member = "" }: typeof status): boolean => isOnNode(member, { id: nodeId });
    const standing = remaining === 0 && isHere(status)
      ? await store.service.call("standing", []) as MemberStanding
      : undefined;
    if (standing?.is_replaced && isHere(standing.status)) return;
    const members = await membersOf(store, status);
    const here = members.filter(({ member }) => isOnNode(member, { id: nodeId }));
    if (remaining > 0) return await decommissionSome(store, here, here.length - remaining);
    // These are all the members, so the store stops with them. Its data stays.
    if (here.length === members.length) return;
    for (const { member } of here) await removeMember(store, member);
  });
}

/**
 * Prepares the removal of `count` members. The agent stops unreachable instances first; they cannot leave the store, so
 * they are removed here. The others leave by themselves when the agent picks and stops them.
 */
async function decommissionSome(store: StoreClient, here: readonly MemberStatus[], count: number): Promise<void> {
  if (count <= 0) return;
  const leaving = here.toSorted((a, b) => Number(a.is_reachable) - Number(b.is_reachable)).slice(0, count);
  await store.ask("test_removal", { members: leaving.map(({ member }) => member) });
  for (const { member, is_reachable } of leaving) if (!is_reachable) await removeMember(store, member);
}

/**
 * Returns the store's members, or none if the nearest member is still waiting for a store and no other member reports
 * one promptly.
 */
async function membersOf(store: StoreClient, { state }: StoreStatus): Promise<MemberStatus[]> {
  return state === "waiting"
    ? await store.ask("members", undefined, OTHERS_MS).catch(() => [])
    : await store.ask("members");
}
