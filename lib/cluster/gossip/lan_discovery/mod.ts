/**
 * LAN discovery: nodes on one network find each other and their cluster without a configured address.
 *
 * Every message is a datagram to one multicast group, limited to the local link (TTL 1). It is encrypted, so a listener
 * learns only that Cell runs there. There are two kinds:
 *
 * - **hello** (scheduled by `helloDelayMs`): a member sends its record, encrypted with the cluster's key. A node that
 *   does not know the sender contacts it over an authenticated stream. A lost hello costs only time, and a hello cannot
 *   be forged without the key.
 * - **seek** (`seekCluster`): a machine that has only a join token asks where to join. It encrypts the question with a
 *   key derived from the token's secret. Nodes that know the token (`SeekResponder`) answer by unicast, with the same
 *   key. The key's id is derived from the secret too, so a recorded question does not reveal which token was used.
 *
 * Both kinds are only hints about where to connect. The stream that follows checks certificates, and a joining machine
 * checks the fingerprint in its token.
 *
 * **Rejected alternatives.**
 * - mDNS/DNS-SD: it reveals every node and its services to the whole network, and one responder per machine owns port
 *   5353.
 * - Broadcast: it wakes every machine, and IPv6 does not have it.
 * - Answering by multicast: every node would receive the answer.
 * - Timestamps in seek messages: a joining machine's clock may not be set yet, and a challenge prevents replays just as
 *   well.
 *
 * **Sockets.** Several nodes on one machine share the port. The receiving socket is from node:dgram with `reuseAddr`,
 * because Bun.udpSocket can share a port only by an undocumented flag. The sending socket is Bun's, because node:dgram
 * sends asynchronously: if an interface is selected before each send, all copies leave on the last interface.
 *
 * **Bounds.** A node tries up to 64 tokens, and reloads them once a second. It sends at most 10 answers a second, in
 * bursts of 20, and 3 per question. An answer is never longer than its question. A new interface joins the group with
 * the next hello.
 */
export { helloDelayMs } from "./hello_schedule.ts";
export { interfacesAt, ownInterfaces } from "./network_interfaces.ts";
export { DEFAULT_MULTICAST, type MulticastOptions, validateMulticast } from "./multicast_options.ts";
export { MulticastReceiver } from "./multicast_receiver.ts";
export { MulticastSender } from "./multicast_sender.ts";
export { type SeekKnowledge, SeekResponder } from "./seek_responder.ts";
export { seekCluster } from "./seek_cluster.ts";
export { seekKeyOf } from "./token_derived_key.ts";
