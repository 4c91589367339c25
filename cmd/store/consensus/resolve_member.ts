import { type Member, shortNodeId } from "../../../lib/service/agent_api/mod.ts";
import { ifAgentRuns } from "../../../lib/service/agent_client/mod.ts";
import { CellError } from "../../../lib/base/mod.ts";
import type { MemberStatus, StoreClient } from "../../../lib/store/client/mod.ts";

/**
 * Resolves a member's name, or the name of a node with one member. Throws FAILED_PRECONDITION if the node has several.
 * Returns an unknown name unchanged, so that the store's error lists the members.
 */
export async function resolveMember(store: StoreClient, name: string): Promise<string> {
  const members = (await store.ask("members")).map(({ member }) => member);
  if (members.includes(name)) return name;
  // A new machine may have the name of a lost one. Then the name matches both.
  const nodes = (await knownNodes()).filter((node) => node.name === name);
  const meant = members.filter((member) => nodes.some((node) => isOnNode(member, node)));
  if (meant.length <= 1) return meant[0] ?? name;
  throw new CellError("FAILED_PRECONDITION", `${name} has ${meant.length} members: write which, ${meant.join(" or ")}`);
}

/** The members, each with the name of its node. The store knows that name only while the member answers. */
export async function membersWithNodes(store: StoreClient): Promise<MemberStatus[]> {
  const [members, nodes] = await Promise.all([store.ask("members"), knownNodes()]);
  return members.map((status) => {
    const node = status.node ?? nodes.find((node) => isOnNode(status.member, node))?.name;
    return node === undefined ? status : { ...status, node };
  });
}

/** Whether a member of the store belongs to a node. */
export function isOnNode(member: string, { id }: Pick<Member, "id">): boolean {
  return member.startsWith(`${shortNodeId(id)}.`);
}

/** Returns all nodes that the agent knows, or none if no agent runs. */
export async function knownNodes(): Promise<Member[]> {
  return await ifAgentRuns((agent) => agent.members()) ?? [];
}
