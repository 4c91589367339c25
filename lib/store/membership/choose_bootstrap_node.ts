import type { Member as Node } from "../../service/agent_api/mod.ts";

/**
 * The node that may found the cluster's store: of several authorities always the same, the founder before all, so that
 * no two do it at once. One that does not answer counts, too: it may have founded a store already. Undefined if nobody
 * is known to be an authority.
 */
export function bootstrapNode(nodes: readonly Node[]): Node | undefined {
  return nodes.filter(({ isAuthority }) => isAuthority).toSorted((a, b) => rankOf(a) < rankOf(b) ? -1 : 1)[0];
}

function rankOf({ isPromoted, id }: Node): string {
  return `${isPromoted ? 1 : 0}${id}`;
}
