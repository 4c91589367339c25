/**
 * Connections between agents. An agent listens on the same port number for QUIC and TLS (`agent_listener.ts`). It
 * connects to another agent on demand, and uses that connection for all its calls to that agent (`peer_pool.ts`,
 * `dial_agent.ts`). The results of gossip pings decide between QUIC and TLS for each node (`transport_selector.ts`).
 * Large transfers to a distant node get a second connection over TLS.
 *
 * **Behind a router** (`reverse_tunnels.ts`, `relay_ranking.ts`). A node asks two members whether they can reach it at
 * its own addresses. If not, the node sets a flag in its record and keeps a connection open to each of the two: a
 * reverse tunnel. These two members are its relays. They call the node's agent over the tunnel, and forward other
 * nodes' connections through it with `pass`. Every node computes the same two relays from the member list. Hole
 * punching was rejected: it fails with many routers, so it needs a relay anyway. A busy tunnel moves to a second
 * connection (`bypass/`).
 *
 * A firewall shows in no address, so the relays try to connect, and repeat that from time to time. Only a node whose
 * private address was visibly translated gets its tunnels without the attempt, which takes seconds to fail.
 */
export { AgentListener } from "./agent_listener.ts";
export { bindAddress } from "./bind_address.ts";
export { dialBypass, Tunnel } from "./bypass/mod.ts";
export { type AgentDialer, dialAgent, isReachable } from "./dial_agent.ts";
export { isOnLargeLan } from "./large_lan.ts";
export { isLoopbackOnly, ownAddresses } from "./own_addresses.ts";
export { PeerPool } from "./peer_pool.ts";
export { portsToTry } from "./port_binding.ts";
export { isBehindRouter, rankRelays, reachBack, RELAYS_PER_NODE } from "./relay_ranking.ts";
export { relayToSandbox, sandboxSocketOf } from "./relay_to_sandbox.ts";
export { ReverseTunnels } from "./reverse_tunnels.ts";
export { SlowPathDialer } from "./slow_path_dialer.ts";
export { TransportSelector } from "./transport_selector.ts";
export { RelayTable } from "./relay_table.ts";
export { routerOf } from "./shared_routers.ts";
