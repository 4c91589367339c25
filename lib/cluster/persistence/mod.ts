/**
 * The cluster state that a node keeps across restarts, in `$CELL_HOME/keys`. `identity_store.ts` loads or creates the
 * node's keys and certificates. `cluster_file.ts` manages `cluster.json`: whether the network is on, ports, tokens,
 * gossip keys and revocations. `known_members.ts` stores the other members, so that a member that is down is still
 * reported as missing after a restart.
 */
export { ClusterFile, type Departure, type StoredToken } from "./cluster_file.ts";
export { IdentityStore } from "./identity_store.ts";
export { KnownMembers } from "./known_members.ts";
