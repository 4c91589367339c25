/**
 * Every node that has a package is a mirror. It serves items, such as packages and histories
 * (`serve_package_or_history.ts`), to its cluster through the agents, and to unauthenticated peers over HTTP
 * (`public_download_server.ts`, `announce_to_dht.ts`).
 *
 * A `PeerSource` is the client for such a node. `find_peers.ts` lists the peers in the cluster (`cluster_peers.ts`) and
 * in the DHT (`dht_peers.ts`, `relayed_peers.ts`). All peers and mirrors that have a package race to deliver it (`download_race.ts`), and
 * `fetch_package.ts` checks the winner's copy against the signed release.
 *
 * Several peers send at first, because the quickest to answer may be slow to send. Plain HTTP suffices for strangers,
 * since hashes protect the content, but it does not hide who fetches what.
 */
export { announceToDht, DhtAnnouncements } from "./announce_to_dht.ts";
export { hasAgent } from "./cluster_peers.ts";
export { announcePort, callDht, dhtPeers, dhtProviders, hasDht, whyDhtIsAlone } from "./dht_peers.ts";
export { fetchWholeItem, type PeerSource } from "./peer_source.ts";
export { fetchOpenPackage, fetchPackage } from "./fetch_package.ts";
export {
  authorPeers,
  clusterAuthors,
  clusterHistorySources,
  historySourceOf,
  peerHistorySources,
  peerSourceProviders,
} from "./find_peers.ts";
export { ADDRESS_DOWNLOADS_MAX, DOWNLOADS_MAX, startItemServer, startItemSocket } from "./public_download_server.ts";
export { inTurns, relayedAddresses } from "./relayed_peers.ts";
export { serveItem } from "./serve_package_or_history.ts";
