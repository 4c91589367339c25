/**
 * Clusters for tests: an authority, two nodes, instances on them; certificates that nobody honest would issue; and the keys
 * that the golden vectors are made with.
 */
export { admit, cluster, FOUNDED_MS, instanceOn } from "./certified_nodes.ts";
export { keyOf, VECTOR_TIME_MS, type VectorWorld, vectorWorld } from "./vector_world.ts";
export { demote, promote } from "./promote_demote.ts";
