/**
 * Connections. A `Link` carries whole frames between two processes over any transport. It is the only part of the
 * network that the protocol above it (`lib/rpc`) sees.
 *
 *     wire/            the format of frames
 *     link/            the `Link` interface, links over any byte stream, dialing several addresses at once
 *     unix/            links within one machine, over Unix sockets
 *     udp/             datagrams, for gossip, the DHT and DNS
 *     dns/             a small name server
 *     root_key_rules/  the rules for which keys may admit and remove nodes
 *     identity/        the keys and certificates that identify nodes and instances
 *     tls/             links between machines over TLS, also through a relay
 *     quic/            links between machines over QUIC
 *
 * This file exports `link/` and `unix/` only, which every worker needs. The other parts are imported through their own
 * `mod.ts`.
 */
export * from "./link/mod.ts";
export * from "./unix/mod.ts";
