/**
 * Connects the protocol core to the network. `DhtSocket` drives one node with a UDP socket and a timer, and
 * `MultihomedDht` combines all DHT nodes of a machine. `Bootstrapper` joins them to the network. `dht_settings.ts`
 * reads the variables `DHT_*`, and `item_signing.ts` signs and verifies items.
 *
 * **No public host is contacted by default.** The bootstrap nodes are the configured addresses, the nodes saved by the
 * last run, and the role's other instances in the cluster (`cluster_bootstrap_nodes.ts`). Only `--public` adds
 * BitTorrent's routers.
 */
export { Bootstrapper, type BootstrapSource, resolveAll } from "./bootstrapper.ts";
export { clusterBootstrapNodes, otherRoles } from "./cluster_bootstrap_nodes.ts";
export type { DhtSocket } from "./dht_socket.ts";
export { cutOff, type FormerSockets, MultihomedDht, type Search } from "./multihomed_dht.ts";
export { type DhtSettings, parseBootstrapNode, readDhtSettings } from "./dht_settings.ts";
export { clusterKey, CRYPTOGRAPHY, openKeyFile, signItem, utf8Of } from "./item_signing.ts";
