/**
 * What a node remembers of its cluster across restarts, in `$CELL_HOME/keys`. `identity_store.ts` reads or makes the node's
 * keys and certificates. `cluster_file.ts` keeps `cluster.json`: whether the network is on, ports, tokens, gossip keys and
 * revocations. `known_members.ts` keeps the other members, so that one which is off after a restart is still missed.
 */
export { ClusterFile, type Departure, type StoredToken } from "./cluster_file.ts";
export { IdentityStore } from "./identity_store.ts";
export { KnownMembers } from "./known_members.ts";
