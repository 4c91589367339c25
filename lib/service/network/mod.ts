/**
 * Instances of other nodes: how a client finds and reaches them, and how an instance of this node is found and reached.
 *
 * **The agent knows, and is asked little.** The node agents tell each other which instances there are. A client asks
 * its own agent once for a service that does not run here (`lookup`). A client that goes on calling hears of changes
 * (`ClusterDirectory`). No call ends because the agent does: clients go on with what they knew last, and open their
 * streams again when it is back (`ReconnectingStream`). Turned down: asking the agent before each connection, because its
 * crash would be everybody's; and clients that gossip themselves, because each of a machine's hundred processes would
 * have to know the whole cluster.
 *
 * **Without a network it costs nothing.** The lock file of the agent says whether there is one. The first connection
 * loads keys, certificates and QUIC (`transports.ts`). An instance without an agent looks at that lock every five
 * seconds.
 *
 * **Each process has one key.** It makes the key and keeps it in memory. The agent certifies it for an hour at a time,
 * for as long as anything in the process wants connections (`ProcessCredentials`): as the instance that the process serves,
 * else as a command. A renewed certificate counts for new handshakes only. When a node is removed, the connections to
 * it end at once.
 *
 * **Three ways lead to an instance** (`staggeredDial` of `lib/net`): QUIC; a quarter of a second later TLS over TCP; then
 * TLS inside a call to the agent of its node, which sees only encrypted bytes. Where the agent says that TLS is faster
 * (`isTlsFaster`), TLS gets a short head start before QUIC. The way that worked for a node is tried first for ten
 * minutes. The certificate must be that of the instance that was meant.
 *
 * **Invariants.** No key is written or sent. A connection is used only after both sides have proved who they are. Only
 * connections with calls in flight, and callers that wait for one, keep a process alive. An instance of this node is
 * listed once, by its lock.
 */
export { ConnectedStream, type NodeAgent } from "./local_agent_client.ts";
export { ClusterDirectory } from "./cluster_directory.ts";
export { localAgent } from "./local_agent_singleton.ts";
export { NetworkDialer } from "./network_dialer.ts";
export { InstanceAdvertiser } from "./instance_advertiser.ts";
export { LocalOnlyDirectory } from "./local_only_directory.ts";
export { type CredentialsHold, holdCredentials } from "./shared_credentials.ts";
export { loadRelay, loadTransports } from "./load_transports.ts";
export { offlineError } from "./offline_error.ts";
export type { CertificateSubject, ProcessCredentials } from "./process_credentials.ts";
export { routesOf } from "./dial_routes.ts";
export { ReconnectingStream } from "./reconnecting_stream.ts";
