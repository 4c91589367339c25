/**
 * `reach(service)`: a Unix socket for any service of the cluster, for clients that know no other transport.
 *
 * Generated clients use their standard library only. Rust and C have no TLS there, and certificates change every half hour.
 * So the agent answers with a path (`reach_rpc_handler.ts`). For an instance of this machine it is the instance's own socket.
 * For another node it is the socket of a **bridge**: a small process that holds the certificate, connects each of its
 * clients to the nearest instance, and copies frames both ways (`bridged_connection.ts`).
 *
 * **A bridge does not decode payloads.** One client connection is one connection to one instance, so call ids, credit,
 * negotiation and goaways pass unchanged. The client makes calls again, as it does for an instance of its own machine.
 * The exception is a service with a canary, whose calls the bridge splits between the releases (`canary_proxy.ts`).
 * The calls of an open service, `AUTHOR/SERVICE`, take that proxy too.
 *
 * **A bridge calls as its clients would.** There is one for each calling service, target and species. It carries the mark
 * of the calling service (`lib/host/home/service_names/process_ancestry.ts`), is certified as that service, and refuses
 * the processes of others. So access lists hold as they do without it.
 *
 * **A bridge holds no name.** Its standard input is a pipe from the agent. It stops listening when that pipe closes or when
 * it has had no client for a minute, and it ends with its last connection. So connections survive a crash or an upgrade of
 * the agent, and the next agent has nothing to adopt. An agent that goes down writes a line first: then the bridge drains.
 *
 * Turned down (decision 0060): copying frames in the agent, and TLS in every client.
 */
export { BridgeProcesses } from "./bridge_processes.ts";
export { ReachRpcHandler } from "./reach_rpc_handler.ts";
export { runBridge } from "./run_bridge.ts";
export { refuse } from "./refuse_client.ts";
