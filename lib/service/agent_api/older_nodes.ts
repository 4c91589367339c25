/**
 * The refusal of nodes that are too old to share a cluster with this version. Gossip still lists such a node, so that
 * Cell can name it, and so that neither side takes the other for dead. Agents neither call it nor answer it.
 */

/** The oldest version whose nodes work together with this one. */
export const OLDEST_PEER_VERSION = "0.4.0";

/** Whether a node of this version cannot share a cluster with this one. */
export function isOlderNode({ version }: { readonly version: string }): boolean {
  return Bun.semver.satisfies(version, `<${OLDEST_PEER_VERSION}`);
}

/** Names the older nodes among `nodes`, with their versions and the way on; undefined if there is none. */
export function olderNodesText(
  nodes: readonly { readonly name: string; readonly version: string; readonly state?: string }[],
): string | undefined {
  // A node that is off may come back with another binary than it last had.
  const older = nodes.filter((node) => node.state !== "failed" && node.state !== "left" && isOlderNode(node));
  if (older.length === 0) return undefined;
  const found = older.map(({ name, version }) => `node ${name} runs Cell ${version}`).sort().join(", ");
  return `${found}, and this version works only with ${OLDEST_PEER_VERSION} or later. ` +
    "Stop all nodes, replace their binaries, and start them: see cell help guide upgrading";
}
