/**
 * This node among others: how the agent becomes a member of a cluster, stays one, and speaks for its node.
 *
 * **The network is off until somebody asks for it.** A single machine opens no port and makes no certificate. The first
 * token or join turns the network on (`cluster.ts`), `cluster.json` remembers it (`cluster_file.ts`), and `leave` turns
 * it off. Such changes happen one after the other, and none begins while the agent is ending. When the network cannot
 * be turned on, the agent does everything else. `network_condition.ts` tells why, and how a membership ended.
 *
 * **While it is on** (`network.ts`), the agent has:
 * - the agent's port, one number for QUIC and for TLS (`doorstep.ts`);
 * - the choice between the two for each other node, from gossip's pings (`faster_transport.ts`);
 * - the gossip (`start_gossip.ts`);
 * - connections to other agents, made when one is needed and shared by everything that the two say (`peers.ts`);
 * - the published list of its instances (`presences.ts`, `published.ts`).
 *
 * `upkeep.ts` checks every few seconds that the published facts of this node still hold: its instances, its addresses,
 * its clock.
 *
 * **Overview** (`overview.ts`). The locks of this node, the catalog and the members make up what `cell discover` and
 * callers see. All that follow the same service share one look, and are woken for changes of that service only
 * (`changes.ts`, `watchers.ts`). With a look for each service of each process at each change, an agent would do nothing
 * else.
 *
 * **Joining** (`joining/`). A machine shows a token's secret to a node that the token's fingerprint vouches for, and gets a
 * certificate.
 *
 * **Keys.** The node's key signs certificates, its record and its catalog entries, and never leaves the agent. Every
 * end of every connection is an instance with a key of its own. The agent of its node certifies that key for an hour,
 * each time after it has looked at the process that asks (`local_process.ts`, `issue_credentials.ts`). The agent itself
 * is such an instance (`agent_credentials.ts`). A process that serves, or that a service has started, gets that service's
 * certificate and not a command's, so access lists can name the service. Certificates are renewed long before they end,
 * and connections go on. Any holder renews the node's own certificate (`node_renewal.ts`,
 * `joining/gatekeeper.ts`), for the same key and the same name, because managers are known by name.
 *
 * **Calls between agents.** `peer_schema.ts` declares them, `peer_service.ts` answers them: exchanging what both know,
 * starting a sleeping service, schemas (`species_schemas.ts`, which believes a schema when its fingerprint fits), and
 * two pipes, of which no single node can take all (`../base/connection_quota.ts`).
 * - `relay` carries bytes to an instance that cannot be reached from outside. The two ends encrypt them.
 * - `agent` carries a command at another node to this agent's own methods. So a command can do there what it can do
 *   here, without a second set of methods. Only the methods that are meant for others are offered.
 *
 * **Behind a router** (`tethers.ts`, `carriers.ts`). A node asks two members whether it speaks from one of its own
 * addresses. If it does not, it says so in its record and keeps a connection to each of the two: a tether. These
 * carriers call the node's agent over the tether, and `pass` the connections of other nodes through it. Every node
 * derives the same two from the members. Turned down: punching holes, which fails at many routers and so needs a relay
 * anyway.
 *
 * **Coordinates** (`coordinates/`). The round trips of gossip give each node a point whose distance to another predicts their
 * round trip. Callers get the estimate with each instance.
 *
 * **Sleeping services** (`name_search.ts`). The catalog lists what runs. A name that it does not have may be deployed
 * somewhere and sleep. The agent asks the other nodes once for all callers that wait for it, for half a second, and a
 * node that has the service starts it.
 *
 * **Holders** (`holders/`). The founder can promote other nodes, which then admit, remove and renew as it does. Other nodes
 * pass such calls on to a holder. Survivors without any holder leave, and found a new cluster with their next token.
 *
 * **Removing a node** is a statement that a holder signs and gossip spreads. Every agent that hears it closes what
 * is open to that node at once, and so does every process of its node, which is told with a new certificate. A node
 * that hears of its own removal turns its network off.
 *
 * **Invariants.** An instance is certified only while its process holds its lock. An instance's published entry ends
 * with its process. No call passes through this room, except those that are relayed.
 */
export { type CargoHost, type CargoPeer, SEALED_FILE_BYTES_MAX } from "./cargo_peer.ts";
export { Cluster } from "./cluster.ts";
export { ClusterService } from "./cluster_service.ts";
export type { EventLink } from "./event_link.ts";
export type { EventAsker, EventListener } from "./event_methods.ts";
export { HolderService } from "./holders/mod.ts";
export type { Condition, LocalNode } from "./local_node.ts";
export type { FleetLink } from "./fleet_link.ts";
export type { FleetListener } from "./fleet_methods.ts";
