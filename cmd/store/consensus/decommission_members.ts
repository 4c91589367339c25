import { OWN_STORE } from "../../../lib/service/agent_api/mod.ts";
import { SECOND } from "../../../lib/base/mod.ts";
import type { MemberStatus, StoreClient, StoreStatus } from "../../../lib/store/client/mod.ts";
import type { Program } from "../../cli/command.ts";
import { withStore } from "../kv/open_store.ts";
import { removeMember } from "./remove_member.ts";
import { isOnNode } from "./resolve_member.ts";

/** Members that have a store say so in less. */
const OTHERS_MS = 1 * SECOND;

/**
 * Sees to it that the store can do without the members that a node has, before their processes end for good, all but
 * `remaining`. Throws if the store needs them.
 */
export async function decommissionMembers(
  program: Pick<Program, "roles">,
  nodeId: string,
  remaining: number,
): Promise<void> {
  await withStore(program, async (store) => {
    const status = await store.ask("status");
    // Nobody uses a store that was replaced, and its data stays.
    const isReplaced = status.warnings.some((warning) => warning.startsWith(OWN_STORE));
    if (isReplaced && remaining === 0 && isOnNode(status.member ?? "", { id: nodeId })) return;
    const members = await membersOf(store, status);
    const here = members.filter(({ member }) => isOnNode(member, { id: nodeId }));
    if (remaining > 0) return await decommissionSome(store, here, here.length - remaining);
    // The store ends with them, and its data stays.
    if (here.length === members.length) return;
    for (const { member } of here) await removeMember(store, member);
  });
}

/**
 * The agent ends instances that do not answer first. They cannot leave the store, so they are removed. The others leave by
 * themselves when they end: the agent chooses them only then.
 */
async function decommissionSome(store: StoreClient, here: readonly MemberStatus[], count: number): Promise<void> {
  if (count <= 0) return;
  const leaving = here.toSorted((a, b) => Number(a.is_reachable) - Number(b.is_reachable)).slice(0, count);
  await store.ask("test_removal", { members: leaving.map(({ member }) => member) });
  for (const { member, is_reachable } of leaving) if (!is_reachable) await removeMember(store, member);
}

/** None if the nearest member waits for a store, and nobody else answers at once that there is one. */
async function membersOf(store: StoreClient, { state }: StoreStatus): Promise<MemberStatus[]> {
  return state === "waiting"
    ? await store.ask("members", undefined, OTHERS_MS).catch(() => [])
    : await store.ask("members");
}
