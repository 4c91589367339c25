/**
 * Discovery: nodes on one network find each other, and their cluster, without anybody typing an address.
 *
 * Every message is a datagram to one multicast group that stays on the link (TTL 1). It is sealed, so a listener learns
 * that Cell runs there, and nothing else. There are two kinds:
 *
 * - **hello** (`helloDelayMs` says when): a member shows its record, sealed under the cluster's key. A node that does
 *   not know it gets in touch with it over an authenticated stream. A lost hello costs only time, and a false one is
 *   impossible without the key.
 * - **seek** (`seekCluster`): a machine that has nothing but a token asks where to join. It seals the question under a
 *   key made from the token's secret. Nodes that know the token (`SeekResponder`) answer to the asking socket alone,
 *   under the same key. The key's id is made from the secret too, so a recorded question does not even say which token
 *   it was.
 *
 * Both only hint where to connect. The stream that follows checks certificates, and a joining machine checks the
 * fingerprint in its token.
 *
 * **Turned down.**
 * - mDNS/DNS-SD: it names every node and its services to the whole network, and one responder per machine owns port
 *   5353.
 * - Broadcast: it wakes every machine, and IPv6 has none.
 * - An answer by multicast: every node would hear it.
 * - Clocks in seek: a joining machine may not have its time yet, and a challenge does the same.
 *
 * **Sockets.** Several nodes of one machine share the port. The receiving socket is node:dgram's with `reuseAddr`,
 * because Bun.udpSocket can share a port only by an undocumented flag. The sending socket is Bun's: node:dgram sends
 * later than it is called, so when an interface was chosen before each send, all copies left on the last one.
 *
 * **Bounds.** 64 tokens are tried, and looked up once a second. Nodes give 10 answers a second, 20 at once, and 3 to
 * one question. An answer is never longer than its question. Interfaces that come later are joined with the next hello.
 */
export { helloDelayMs } from "./hello_schedule.ts";
export { ownInterfaces } from "./network_interfaces.ts";
export { DEFAULT_MULTICAST, type MulticastOptions, validateMulticast } from "./multicast_options.ts";
export { MulticastReceiver } from "./multicast_receiver.ts";
export { MulticastSender } from "./multicast_sender.ts";
export { type SeekKnowledge, SeekResponder } from "./seek_responder.ts";
export { seekCluster } from "./seek_cluster.ts";
export { seekKeyOf } from "./token_derived_key.ts";
