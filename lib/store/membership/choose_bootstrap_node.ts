import type { Member as Node } from "../../service/agent_api/mod.ts";

/**
 * Returns the one node that may found the cluster's store, so that no two do it at once: the founder if it is an
 * authority, or else the authority with the lowest id. An unreachable node still counts, since it may have founded a
 * store already. Undefined if no authority is known.
 */
export function bootstrapNode(nodes: readonly Node[]): Node | undefined {
  return nodes.filter(({ isAuthority }) => isAuthority).toSorted((a, b) => rankOf(a) < rankOf(b) ? -1 : 1)[0];
}

function rankOf({ isPromoted, id }: Node): string {
  return `${isPromoted ? 1 : 0}${id}`;
}
