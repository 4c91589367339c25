import { KIB, publicKeyIn, SECOND, toCellError } from "../../base/mod.ts";
import { authorityOf, type HistorySource, signedSources } from "../authors/mod.ts";
import { SOURCE_BYTES_MAX, sourceOfBytes, type SourceProvider } from "../build/mod.ts";
import { HISTORY_BYTES_MAX, type PublicKey, type PublishedRelease, type SourceSeal } from "../core/mod.ts";
import { clusterPeers } from "./cluster_peers.ts";
import { fetchItemInto, fetchWholeItem, type PeerSource } from "./peer_source.ts";
import { dhtPeers } from "./dht_peers.ts";
import { relayedPeers } from "./relayed_peers.ts";

/** The timeout for a peer's answer. A source archive also gets the time that its size needs at the minimum speed. */
const ANSWER_MS_MAX = 30 * SECOND;
const BYTES_PER_SECOND_MIN = 64 * KIB;
/**
 * The maximum size of a source encoded as one file, which also holds its list of paths and its dependencies' schemas.
 */
const SOURCE_FILE_BYTES_MAX = SOURCE_BYTES_MAX * 9 / 8;
/** The maximum size of a peer's list of authors, about 14,000 keys. */
const AUTHORS_BYTES_MAX = 1024 * KIB;

/** The seeds of an author: those that the DHT names, and those behind relays. */
export async function authorPeers(authority: PublicKey): Promise<PeerSource[]> {
  return (await Promise.all([dhtPeers(authority), relayedPeers(authority)])).flat();
}

/** The nodes of the cluster and the peers in the DHT, as sources of an author's history. */
export async function peerHistorySources(authority: PublicKey): Promise<HistorySource[]> {
  return (await Promise.all([clusterHistorySources(), sourcesOf("the DHT", authorPeers(authority))])).flat();
}

/** Returns only the cluster's nodes as history sources, for queries about many authors. */
export function clusterHistorySources(): Promise<HistorySource[]> {
  return sourcesOf("the cluster", clusterPeers());
}

/**
 * Returns the authors whose histories other nodes of the cluster have. Nodes that do not answer are reported to `warn`.
 */
export async function clusterAuthors(warn: (line: string) => void): Promise<PublicKey[]> {
  const lists = await Promise.all((await clusterPeers()).map(async (peer) => {
    try {
      return await fetchWholeItem(peer, "authors", AUTHORS_BYTES_MAX, AbortSignal.timeout(ANSWER_MS_MAX));
    } catch (error) {
      warn(`${peer.name} did not answer: ${toCellError(error).message}`);
      return undefined;
    }
  }));
  const lines = lists.flatMap((list) => new TextDecoder().decode(list).split("\n"));
  return [...new Set(lines.filter((line) => publicKeyIn(line) !== undefined).map(authorityOf))].sort();
}

/** The machines that may hold a package, as they become known: the cluster's nodes, those that the DHT names, and guests of relays. */
export function packagePeers(authority: PublicKey, sha256: string): Promise<PeerSource[]>[] {
  const ofPackage = dhtPeers(sha256);
  const ofAuthor = dhtPeers(authority);
  const named = new Set<string>();
  const unnamed = (peers: PeerSource[]) => peers.filter(({ name }) => !named.has(name) && named.add(name));
  return [clusterPeers(), ofPackage.then(unnamed), ofAuthor.then(unnamed), relayedPeers(authority)];
}

/**
 * Fetches a package's source from a peer, or returns undefined if the peer has none. The signed sizes in `seals` bound
 * the download's size and time. The caller must verify the hash.
 */
export async function fetchSourceFromPeer(
  peer: PeerSource,
  sha256: string,
  seals: readonly SourceSeal[],
  signal?: AbortSignal,
): Promise<Uint8Array | undefined> {
  const bytesMax = Math.min(SOURCE_FILE_BYTES_MAX, Math.max(...seals.map(({ bytes }) => bytes)));
  const late = AbortSignal.timeout(ANSWER_MS_MAX + Math.ceil(bytesMax / BYTES_PER_SECOND_MIN) * SECOND);
  const whole = Buffer.allocUnsafe(bytesMax);
  let length = 0;
  const take = (chunk: Uint8Array): void => {
    whole.set(chunk, length);
    length += chunk.length;
  };
  const ended = signal === undefined ? late : AbortSignal.any([signal, late]);
  return await fetchItemInto(take, peer, `sources/${sha256}`, bytesMax, ended) ? whole.subarray(0, length) : undefined;
}

/** The peers that may have the sources of a release. The DHT's answer is awaited only after the cluster was asked. */
export async function* peerSourceProviders(release: PublishedRelease): AsyncGenerator<SourceProvider, void, void> {
  const providerOf = (peer: PeerSource): SourceProvider => ({
    name: peer.name,
    async fetchSource(sha256) {
      const bytes = await fetchSourceFromPeer(peer, sha256, signedSources(release));
      return bytes && sourceOfBytes(bytes);
    },
  });
  const failing = (error: unknown): SourceProvider[] => [{ name: "peers", fetchSource: () => Promise.reject(error) }];
  const groups = packagePeers(release.authority, release.package);
  for (const group of groups.map((peers) => peers.then((all) => all.map(providerOf), failing))) yield* await group;
}

/** A peer as a source of histories. */
export function historySourceOf(peer: PeerSource): HistorySource {
  return {
    name: peer.name,
    kind: "peer",
    history: (authority, signal) =>
      fetchWholeItem(peer, `authors/${authority.slice("ed25519:".length)}`, HISTORY_BYTES_MAX, signal),
  };
}

/**
 * Converts peers to history sources. A failure to list the peers becomes one failing source, so that it is reported
 * like any other.
 */
async function sourcesOf(name: string, peers: Promise<PeerSource[]>): Promise<HistorySource[]> {
  try {
    return (await peers).map(historySourceOf);
  } catch (error) {
    return [{ name, kind: "peer", history: () => Promise.reject(error) }];
  }
}
