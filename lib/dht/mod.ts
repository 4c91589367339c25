/**
 * The role `dht` (`DhtRole`): signed values, and the addresses of providers, in a network that needs no cluster and no server.
 * `role_api.ts` declares its methods, and `docs/cluster/dht.md` is the manual.
 *
 *     core/          the protocol, without I/O
 *     network/       runs the core on UDP sockets, and joins it to a network
 *     lan/           finds the nodes of the LAN, and keeps the core to it; loaded on demand
 *     values/        reads, writes and republishes signed values
 *     persistence/   the files that a node keeps between runs
 *     service/       answers the role's methods
 *     port_mapping/  asks the router to forward a port; loaded on demand
 *     federation/    publishes services to other clusters; loaded on demand
 */
export { clusterKey, openKeyFile } from "./network/mod.ts";
export { DhtRole, openTemporaryNode } from "./dht_role.ts";
export type * from "./role_api.ts";
