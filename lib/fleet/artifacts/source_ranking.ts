/** The number of nodes that store a release's package and settings, from before it starts for as long as it is kept. */
export const SOURCE_COUNT = 3;

/**
 * Ranks the nodes for storing and serving a package, by rendezvous hashing. Every node computes the same order, and
 * adding or removing a node does not reorder the others.
 */
export function rankSources<Node extends { readonly id: string }>(sha256: string, nodes: readonly Node[]): Node[] {
  const seed = Number.parseInt(sha256.slice(0, 8), 16);
  return nodes.map((node) => ({ node, score: Bun.hash.murmur32v3(node.id, seed) }))
    .sort((a, b) => b.score - a.score || (a.node.id < b.node.id ? -1 : 1))
    .map(({ node }) => node);
}
