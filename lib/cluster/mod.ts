/**
 * Joins machines into a cluster: how a node's agent becomes a member, stays a member, and represents its node. No node
 * is a master, and only `exactly-one` needs a majority of the key-value store in `lib/store`.
 *
 * **Membership is by gossip** (`gossip/`). Each node probes a few others and forwards the updates that it receives. So
 * every node has the member list and the catalog of all instances, and answers local callers from that copy
 * (`service_discovery/`).
 *
 * **Joining** (`joining/`). A machine verifies a node against the fingerprint in its token, sends the token's secret,
 * and gets a certificate. The nodes that admit and remove members and renew their certificates are the authorities
 * (`authorities/`); the founding node is the first. Each agent certifies the processes of its own node
 * (`credentials/`).
 *
 * **Calls between agents** do the work that datagrams cannot: they exchange whole states, start a sleeping service,
 * fetch packages, and relay connections to a node behind NAT. One table in `peer_api/` declares each method and who may
 * call it, `connections/` carries the calls, and the module that implements a method registers its handler with
 * `Cluster.answer`.
 *
 * **Services** (`lib/fleet`) build on all this: the cluster places their replicas, replaces lost replicas and rolls
 * out their releases.
 *
 * **The network is off until a user turns it on.** A standalone machine opens no port and creates no certificate.
 * `lifecycle/` turns the network on and off, and `network/` contains the components that run while it is on.
 *
 * **The parts.** Each imports only parts above it in this list.
 *
 *     gossip/             members, failure detection and the catalog, over datagrams
 *     peer_api/           the table of methods between agents, their client, and the authorization of callers
 *     persistence/        the cluster state that a node keeps across restarts
 *     connections/        the agent's port, connections to other agents, reverse tunnels
 *     credentials/        certificates for processes, for the agent and for the node
 *     service_discovery/  publishing this node's instances, finding and watching those of others
 *     joining/            tokens, asking to join, admitting
 *     coordinates/        a point for each node, whose distance to another predicts their round trip
 *     authorities/        promoting, demoting and removing
 *     network/            starts, connects and stops the parts above
 *     lifecycle/          `Cluster`: turns the network on and off, joins and leaves
 *     agent_methods/      the agent's methods about the cluster, for commands and processes
 *     vivaldi_role/       estimated round trips as a service
 *
 * **Invariants.** An instance is certified only while its process holds the instance's lock. An instance's published
 * entry is withdrawn when its process ends. No call to a service passes through this module, unless it is relayed.
 */
export { type Condition, type LocalNode, type PeerCaller, SPECIES_CALLERS_MAX } from "./peer_api/mod.ts";
export { Cluster, hasHadNetwork } from "./lifecycle/mod.ts";
export { ClusterService } from "./agent_methods/mod.ts";
export type { BundleTransport, EventTransport } from "./network/mod.ts";
export { AuthorityService } from "./authorities/mod.ts";
