/**
 * Makes machines a cluster: how a node's agent becomes a member, stays one, and speaks for its node. No node is a server
 * of the others, and nothing here needs a majority. Keys and values that several machines agree on are in `lib/store`.
 *
 * **Membership is by gossip** (`gossip/`). Each node probes a few others and passes on what it hears. So every node has the
 * list of members and the catalog of all instances, and answers its own callers from that copy (`service_discovery/`).
 *
 * **Joining** (`joining/`). A machine shows a token's secret to a node that the token's fingerprint vouches for, and gets a
 * certificate. The nodes that admit, remove and renew others are the authorities (`authorities/`); the founder is the
 * first. Each agent certifies the processes of its own node (`credentials/`).
 *
 * **Calls between agents** do what a datagram cannot: they exchange whole states, start a sleeping service, fetch packages,
 * and relay connections to a node behind a router. One table in `peer_api/` declares each method and who may call it,
 * `connections/` carries the calls, and the module that does the work registers its handler with `Cluster.answer`.
 *
 * **Kept services** (`fleet/`) stand on top of all this: the cluster places their replicas, replaces lost ones and rolls
 * their releases out.
 *
 * **The network is off until somebody asks for it.** A single machine opens no port and makes no certificate. `lifecycle/`
 * turns the network on and off, and `network/` is what runs while it is on.
 *
 * **The parts.** Each imports only parts above it in this list.
 *
 *     gossip/             members, failure detection and the catalog, over datagrams
 *     peer_api/           the table of methods between agents, their client, and the check of callers
 *     persistence/        what a node remembers of its cluster across restarts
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
 *     fleet/              the scheduler: places kept services and rolls their releases out
 *
 * **Invariants.** An instance is certified only while its process holds its lock. An instance's published entry ends
 * with its process. No call to a service passes through this module, except those that are relayed.
 */
export {
  type Condition,
  type LocalNode,
  type PeerCaller,
  SEALED_FILE_BYTES_MAX,
  SPECIES_CALLERS_MAX,
} from "./peer_api/mod.ts";
export { Cluster } from "./lifecycle/mod.ts";
export { ClusterService } from "./agent_methods/mod.ts";
export type { EventTransport } from "./network/mod.ts";
export { AuthorityService } from "./authorities/mod.ts";
