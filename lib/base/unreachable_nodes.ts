/**
 * The words for nodes that do not answer. A node cannot tell a machine that is off from a line that is cut, so it says
 * only what it knows. Behind a cut line the majority goes on, and advice that treats it as dead would lose its writes.
 */

/** The words for a node that does not answer. */
export const NOT_REACHABLE = "not reachable from here";

/** The words before advice that is safe only if the nodes that do not answer have stopped. */
export const ONLY_IF_GONE =
  `What is ${NOT_REACHABLE} may still run, so check those machines. Only if they are gone for good`;

/** How many nodes of a group this node reaches, itself included. */
export interface Reach {
  readonly reached: number;
  readonly all: number;
}

/** Whether this node reaches more than half of the nodes. */
export function isMajority({ reached, all }: Reach): boolean {
  return 2 * reached > all;
}

/** Whether this node reaches fewer than half of the nodes. Exactly half is neither a minority nor a majority. */
export function isMinority({ reached, all }: Reach): boolean {
  return 2 * reached < all;
}

/** The warning for a node that misses a majority of the nodes; undefined for any other. */
export function minorityWarning({ reached, all }: Reach): string | undefined {
  if (!isMinority({ reached, all })) return undefined;
  return `${all - reached} of ${all} nodes are ${NOT_REACHABLE}, and may be serving without this one`;
}

/** The advice for data that lacks its owner or its copies. A node in the minority advises no takeover. */
export function takeoverAdvice(service: string, purpose: string, reach: Reach): string {
  const minority = minorityWarning(reach);
  if (minority !== undefined) return `${minority}. Check them and the network first. See cell help guide data`;
  const caution = reach.reached < reach.all ? `Make sure that it runs on no node that is ${NOT_REACHABLE}. ` : "";
  return `${caution}${purpose}: cell data takeover ${service}`;
}
