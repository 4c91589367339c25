/**
 * Gossip gives every node the list of the cluster's members and of their service instances, without a master. It has
 * three cores without I/O, and a driver that connects them to the network:
 *
 *     membership/     the member list: SWIM with Lifeguard. Produces packets, and schedules full state exchanges
 *     catalog/        the list of instances: signed entries that merge without conflict
 *     encryption/     datagram encryption with a shared cluster key, and replay protection
 *     transport/      the UDP socket, DNS answers, and the address at which each member is reached
 *     node_record/    the signed record in which a node describes itself, and its verification
 *     keys/           rotation of the cluster's keys, and revocations
 *     push_pull/      exchanges of the whole state over streams
 *     lan_discovery/  multicast on the local network: hellos from members, and searches by machines that want to join
 *     bootstrap/      the first contact: dials seeds and absent members, and answers hellos
 *     here            `GossipNode`: one UDP socket, one timer. `GossipState` ties the cores together and does no I/O either
 *
 * **Two transports.** Datagrams carry probes, rumours and hellos. They are small and encrypted, and may be lost. Data
 * that must arrive, is large or is secret (keys) goes over a stream, whose ends are authenticated by their
 * certificates. The user of `GossipNode` (the agent, in `lib/cluster`) provides the streams (`GossipStreams`). An
 * exchange is a function from bytes to bytes (`push_pull/exchanger.ts`): the stream does not interpret the content, and
 * the answering node keeps no state between messages. An exchange begins with digests, so that known data is not sent
 * again. Two nodes that agree exchange about 300 bytes, plus 25 for each node that has instances.
 *
 * **A node's record** (`NodeRecord`) contains its addresses, ports, region, zone and certificate, signed with its key.
 * It has at most 1,024 bytes, and usually under 600. Every receiver verifies it up to the authority: id, certificate,
 * validity period, revocation and signature. So a member cannot be forged, even with the cluster's key.
 * `NodeRecordVerifier` caches verified certificates, but checks expiry and revocation every time.
 *
 * **Finding each other.** A node that has a cluster key sends hellos to the local network, to the seeds, and to nodes
 * that it has met before (`SeedDialer`). It resolves DNS names again on every attempt. A node that receives a hello
 * from an unknown node answers with a hello. The newcomer connects to the first node that answers; if it cannot, that
 * node connects to the newcomer a second later (`HelloHandler`). So reachability in one direction is enough, and a
 * newcomer makes one connection even among a hundred nodes. A node with no key or an outdated key cannot use datagrams,
 * so it opens a stream to the node ports that it remembers. Seeds that are not live members are dialed once a minute,
 * which reunites two halves of a cluster that have forgotten each other.
 *
 * **Coming back.** A rebooted node cannot reach members behind NAT, so they have to find it. If they know that it is
 * away, they keep dialing it (`AbsentMemberDialer`). If it returned before they noticed, it receives their next probe
 * from an unknown sender. It answers with a hello, which shows them that it has restarted.
 *
 * **Addresses are hints.** A datagram names its sender inside the encrypted part. Its source address only selects among
 * the addresses that the sender has signed (`RouteTable`). If an address does not answer, the next is tried. A member
 * whose datagrams come from none of its addresses is behind NAT: it is answered at the source address, and pinged to
 * keep that mapping alive. When the mapping changes, the member is notified, because its connections through the router
 * are dead and nothing else would reveal that quickly.
 *
 * **Keys** are rotated daily by the member with the smallest id, or by other members if it fails to. A node that
 * revokes another node also rotates the key. A broadcast announces a new key by its id only, and a node that lacks the
 * key fetches it from the announcer. If a datagram from a member's address uses an unknown key, the key is fetched from
 * that member, at most once in ten seconds because the address may be forged.
 *
 * **Coordinates** are computed elsewhere (`lib/cluster/coordinates`). Gossip times the pings, and carries two opaque
 * payloads: a sample with each answer to a ping, and broadcasts of published coordinates.
 *
 * **Clocks.** Two nodes whose clocks differ by more than the tolerance ignore each other. A node that ignores a hello
 * for that reason occasionally sends a hello back, so both nodes can warn their operators (`ClockSkewWarning`).
 *
 * **A revocation** is a statement signed by an authority. It is broadcast and included in every exchange, where it is
 * applied before the member list. The agent stores it across restarts. The receiver forgets the revoked node and its
 * entries, rejects its datagrams and records, closes its connections (`onRevoked`), and switches to a key that the node
 * does not know.
 *
 * **Rejected alternatives.**
 * - Membership over streams alone: it needs a thousand connections per node, or an overlay to maintain.
 * - A TCP fallback for lost datagrams, as in memberlist: the authenticated streams already exist.
 * - Sending keys only in the answer to a join: a rotation would lock out every node that was away.
 * - A queue for datagrams that the kernel does not accept: they would be stale when sent.
 * - `sendMany`: it measured 3.1 us against 3.5 us a datagram, and the packets of one tick go to different nodes.
 * - DNS names instead of addresses within membership: each node could resolve them differently. Names are resolved when
 *   a datagram is sent.
 *
 * **The runtime's UDP (Bun 1.4.5).** A send can fail with ECONNREFUSED because of an *earlier* datagram to another
 * destination. That clears the error, so `UdpSocket` tries twice. `error` handlers receive only the error, not the
 * socket first. A socket bound to "::" handles IPv4 too, and reports such peers as ::ffff:a.b.c.d. Sending to a DNS
 * name fails. `lan_discovery/` describes the multicast behaviour.
 *
 * **Invariants.** Network input never makes a socket or timer callback throw. Every table, queue and rate has a named
 * limit. A node accepts nothing from a revoked node. A node without a key sends no datagrams. After `stop`, no socket,
 * timer or callback remains. Sockets and timers do not keep the process alive.
 *
 * **Cost** (`bun lib/cluster/gossip/testing/benchmark.ts`). An idle node sends 2 datagrams and 224 bytes a second, and
 * uses 0.14 % of a core. That holds for 10 nodes and for 1,000, since each node probes one member at a time. Verifying
 * an unknown node's record takes 0.2 ms.
 */
export type { AbsentMember } from "./bootstrap/absent_member_dialer.ts";
export { interfacesAt, seekCluster } from "./lan_discovery/mod.ts";
export { EXCHANGE_BYTES_MAX } from "./push_pull/exchange_message.ts";
export { EXCHANGE_TIMEOUT_MS } from "./push_pull/exchange_runner.ts";
export { GossipNode } from "./gossip_node.ts";
export type { ClusterMember, GossipEvents, GossipStreams } from "./gossip_options.ts";
export type { NodeRecord } from "./node_record/node_record.ts";
export { type StreamTarget, targetOf } from "./push_pull/stream_target.ts";
