/**
 * Instances of other nodes: how a client finds and reaches them, and how an instance of this node is found and reached.
 *
 * **Clients rarely ask the agent.** The node agents gossip which instances exist. A client asks its own agent once for
 * a service that does not run here (`lookup`). A client that keeps calling subscribes to changes (`ClusterDirectory`).
 * No call fails because the agent stops: clients use the last known instances, and reopen their streams when it is back
 * (`ReconnectingStream`). Rejected: asking the agent before each connection, because its crash would stop every client;
 * and clients that gossip themselves, because each of a machine's hundred processes would have to know the whole
 * cluster.
 *
 * **Without a network this part costs nothing.** The agent's lock file records whether the network is on. The first
 * connection loads keys, certificates and QUIC (`transports.ts`). An instance without an agent checks that lock every
 * five seconds.
 *
 * **Each process has one key**, which it generates and keeps in memory. The agent certifies it for an hour at a time,
 * for as long as the process needs connections (`ProcessCredentials`). The certificate names the instance that the
 * process serves, or else a command. A renewed certificate applies only to new handshakes. When a node is removed, the
 * connections to it are closed at once.
 *
 * **There are three routes to an instance** (`staggeredDial` of `lib/net`): QUIC; a quarter of a second later, TLS over
 * TCP; then TLS relayed inside a call to the agent of its node, which sees only encrypted bytes. If the agent reports
 * that TLS is faster (`isTlsFaster`), TLS gets a short head start before QUIC. The route that worked for a node is
 * tried first for ten minutes. The certificate must be that of the dialed instance.
 *
 * **Invariants.** No key is written or sent. A connection is used only after both sides have authenticated. Only
 * connections with calls in flight, and callers that wait for a connection, keep a process alive. An instance of this
 * node is listed once, by its lock.
 */
export { localAgent, type NodeAgent } from "./local_agent_client.ts";
export { ClusterDirectory } from "./cluster_directory.ts";
export { NetworkDialer } from "./network_dialer.ts";
export { InstanceAdvertiser } from "./instance_advertiser.ts";
export { LocalOnlyDirectory } from "./local_only_directory.ts";
export { type CredentialsHold, holdCredentials } from "./shared_credentials.ts";
export { loadRelay, loadTransports } from "./load_transports.ts";
export { offlineError } from "./offline_error.ts";
export type { CertificateSubject, ProcessCredentials } from "./process_credentials.ts";
export { routesOf } from "./dial_routes.ts";
export { ReconnectingStream } from "./reconnecting_stream.ts";
