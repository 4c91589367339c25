/**
 * The cluster's members and the instances that run on them, known to every node without a master. Three cores without
 * I/O, and a driver that connects them with the network:
 *
 *     membership/     who is a member: SWIM with Lifeguard. Gives packets, and says when two nodes are to compare everything
 *     catalog/        which instances there are: signed entries that merge without conflict
 *     encryption/     datagrams under a secret of the cluster, each to be opened once
 *     transport/      the UDP socket, DNS answers, and the address at which each member is reached
 *     node_record/    the signed record in which a node describes itself, and its verification
 *     keys/           rotation of the cluster's keys, and revocations
 *     push_pull/      exchanges of the whole state over streams
 *     lan_discovery/  the local network: hello of members, seek of machines that want to join
 *     bootstrap/      the first contact: dials seeds and absent members, and answers hellos
 *     here            `GossipNode`: one UDP socket, one timer. `GossipState` ties the cores together and does no I/O either
 *
 * **Two ways between nodes.** Datagrams carry probes, rumours and hellos: small, sealed, allowed to get lost.
 * Everything that must arrive, is large or is secret (keys) goes over a stream, which the owner of `GossipNode` (the
 * agent, in `lib/cluster`) makes (`GossipStreams`) and whose ends are authenticated by their certificates. An exchange
 * is bytes in and bytes out (`push_pull/exchanger.ts`); the stream knows nothing of the content, and the answering node keeps
 * nothing between two messages. It begins with digests, so that known facts are not sent again: two nodes that know the
 * same exchange some 300 bytes, and 25 for each node that has instances.
 *
 * **A node's record** (`NodeRecord`) holds its addresses, ports, place and certificate, signed with its key, in at most
 * 1,024 bytes, mostly below 600. Every receiver checks it up to the authority: id, certificate, time, revocation,
 * signature. So nobody can make up a member, not even with the cluster's key. `NodeRecordVerifier` remembers checked
 * certificates; time and revocation are checked every time.
 *
 * **Finding each other.** A node with a key says hello to the local network, and to the addresses of seeds and of nodes
 * that it met before (`SeedDialer`). It looks up names again at every try. A node that hears the hello of an unknown one
 * says hello back. The newcomer connects to the first answer; where it cannot, the other connects to it a second later
 * (`HelloHandler`). So one open direction is enough, and a newcomer among a hundred makes one connection. A node without a
 * key, or with an old one, is not heard: it goes to the node ports that it remembers, over a stream. Seeds that are not
 * seen are dialed once a minute, so two halves that have forgotten each other become one again.
 *
 * **Coming back.** A node that has rebooted cannot reach the members behind a router, so they have to find it. If they know that
 * it is away, they keep dialing it (`AbsentMemberDialer`). If it was back before they noticed, their next probe comes from a
 * sender that it does not know. It answers with a hello, which shows them that it has started anew.
 *
 * **Addresses are hints.** The sender of a datagram is named inside, sealed. The address that it seems to come from
 * chooses among those that the sender has signed (`RouteTable`). A silent address gives way to the next. A member that is
 * heard at none of them is behind a router: it is answered where it speaks from, and pinged to keep that mapping alive.
 * When the mapping changes, the member is told: its connections through the router are dead, and nothing else shows that quickly.
 *
 * **Keys** are renewed daily by the member with the smallest id, by others if it does not, and by the node that revokes
 * another. A broadcast announces a new key by its id only; a node that lacks it fetches it from the announcer. A key
 * that turns up unannounced at a member's address is fetched from there, once in ten seconds, because the address may
 * be forged.
 *
 * **Coordinates** are computed elsewhere (`lib/cluster/coordinates`). Gossip times the pings, and carries two kinds
 * of bytes that it does not read: a sample with each answer to a ping, and broadcasts of published coordinates. Older
 * versions ignore both.
 *
 * **Clocks** that differ by more than the tolerance part two nodes. A node that ignores a hello for that reason says
 * hello to the sender now and then, and is ignored in turn: so both can tell their owners (`ClockSkewWarning`).
 *
 * **Revocation** is a statement signed by an authority. It travels as a broadcast and in every exchange, the owner keeps it
 * across restarts, and it comes first in a message. The receiver forgets the node and its entries, refuses its
 * datagrams and records, closes its connections (`onRevoked`), and gets a key that the node does not know.
 *
 * **Turned down.**
 * - Membership over streams alone: a thousand connections per node, or an overlay to maintain.
 * - TCP for datagrams that UDP does not deliver, as memberlist does: the authenticated streams are there already.
 * - Sending keys with the answer to a join only: a rotation would shut out every node that was away.
 * - A queue for datagrams that the kernel does not take: they would be stale.
 * - `sendMany`: measured 3.1 us against 3.5 us a datagram, and the packets of one tick go to different nodes.
 * - Names in place of addresses within membership: each node would resolve them differently. They are resolved where
 *   the datagram is sent.
 *
 * **The runtime's UDP (Bun 1.4.5).** A send fails with ECONNREFUSED because of an *earlier* datagram to another
 * destination, and the error is gone then: `UdpSocket` tries twice. `error` handlers get the error alone, not the
 * socket first. A socket at "::" sends and hears IPv4 too, and gives such peers as ::ffff:a.b.c.d. Sending to names is
 * refused. `lan_discovery/` says how it treats multicast.
 *
 * **Invariants.** Nothing from outside throws out of a socket's or a timer's callback. All tables, queues and rates
 * have a bound with a name. A node believes nothing of a revoked one. A node without a key is silent. After `stop`
 * there is no socket, no timer and no callback. Sockets and timers keep no process alive.
 *
 * **Cost** (`bun lib/cluster/gossip/testing/benchmark.ts`). At rest a node sends 2 datagrams and 224 bytes a second and takes
 * 0.14 % of a core, among 10 nodes and, as each node probes one other at a time, among 1,000. Reading the record of an
 * unknown node takes 0.2 ms.
 */
export type { AbsentMember } from "./bootstrap/absent_member_dialer.ts";
export { seekCluster } from "./lan_discovery/mod.ts";
export { EXCHANGE_BYTES_MAX } from "./push_pull/exchange_message.ts";
export { EXCHANGE_TIMEOUT_MS } from "./push_pull/exchange_runner.ts";
export { GossipNode } from "./gossip_node.ts";
export type { ClusterMember, GossipEvents, GossipStreams } from "./gossip_options.ts";
export type { NodeRecord } from "./node_record/node_record.ts";
export { type StreamTarget, targetOf } from "./push_pull/stream_target.ts";
