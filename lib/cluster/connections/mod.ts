/**
 * How agents reach each other. The agent's port is one number for QUIC and for TLS (`agent_listener.ts`). A connection to
 * another agent is made when one is needed, and is shared by everything that the two say (`peer_pool.ts`, `dial_agent.ts`).
 * Gossip's pings decide between QUIC and TLS for each other node (`transport_selector.ts`).
 *
 * **Behind a router** (`reverse_tunnels.ts`, `relay_ranking.ts`). A node asks two members whether it can be reached at its own
 * addresses. If it cannot, it says so in its record and keeps a connection to each of the two: a reverse tunnel. These
 * relays call the node's agent over the tunnel, and `pass` the connections of other nodes through it. Every node
 * derives the same two from the members. Turned down: punching holes, which fails at many routers and so needs a relay
 * anyway.
 */
export { AgentListener } from "./agent_listener.ts";
export { bindAddress } from "./bind_address.ts";
export { type AgentDialer, dialAgent, isReachable } from "./dial_agent.ts";
export { isLoopbackOnly, ownAddresses } from "./own_addresses.ts";
export { PeerPool } from "./peer_pool.ts";
export { portsToTry } from "./port_binding.ts";
export { isBehindRouter, rankRelays, RELAYS_PER_NODE } from "./relay_ranking.ts";
export { relayToSandbox, sandboxSocketOf } from "./relay_to_sandbox.ts";
export { ReverseTunnels } from "./reverse_tunnels.ts";
export { TransportSelector } from "./transport_selector.ts";
export { RelayTable } from "./relay_table.ts";
