/** So many nodes have the package and the settings of a release before it starts, and for as long as it is kept. */
export const SOURCE_COUNT = 3;

/**
 * The nodes in the order in which they are asked to hold a package, and for it (rendezvous hashing). Every node computes the
 * same order, and a node that comes or goes changes the place of no other two.
 */
export function rankSources<Node extends { readonly id: string }>(sha256: string, nodes: readonly Node[]): Node[] {
  const seed = Number.parseInt(sha256.slice(0, 8), 16);
  return nodes.map((node) => ({ node, score: Bun.hash.murmur32v3(node.id, seed) }))
    .sort((a, b) => b.score - a.score || (a.node.id < b.node.id ? -1 : 1))
    .map(({ node }) => node);
}
