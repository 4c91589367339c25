/** For tests and benchmarks: a network that does badly, a cluster to connect on it, and clients that do not behave. */
export { type Impairments, LossyRelay } from "./lossy_relay.ts";
export { EchoClient, QuicWorld, send, until } from "./quic_world.ts";
export { RawClient } from "./raw_client.ts";
