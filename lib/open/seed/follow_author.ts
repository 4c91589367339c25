import { SECOND, toCellError } from "../../base/mod.ts";
import {
  fetchOpenPackage,
  fetchWholeItem,
  GitMirror,
  type HistorySource,
  historySourceOf,
  knownAuthors,
  peerHistorySources,
  type PeerSource,
  type PublicKey,
  type PublishedRelease,
  refreshHistory,
  storedHistory,
} from "../../registry/mod.ts";

/** The timeout for the hash of a seed's last line. The DHT also lists seeds that are gone. */
const HEAD_MS_MAX = 3 * SECOND;
const HEAD_BYTES = 64;

/**
 * Asks the author's mirrors, the cluster and all peers for a history, and stores the best. `silent` gets a sentence for
 * each source that has not answered so far, by its name.
 */
export async function askEverybody(authority: PublicKey, silent: Map<string, string> = new Map()): Promise<void> {
  const sources = [...mirrorsOf(authority), ...await peerHistorySources(authority)];
  silent.clear();
  const watched = sources.map((source): HistorySource => ({
    name: source.name,
    kind: source.kind,
    async history(...args) {
      silent.set(source.name, `${source.name} has not answered`);
      const bytes = await source.history(...args);
      silent.delete(source.name);
      return bytes;
    },
  }));
  for (const { source: { name }, state, text } of (await refreshHistory(authority, watched)).reports) {
    if (state === "unreachable" || state === "damaged") silent.set(name, `${name} ${text}`);
  }
}

/** Fetches a history from those of `seeds` whose last line this machine lacks, and stores the best. */
export async function askSeeds(authority: PublicKey, seeds: readonly PeerSource[]): Promise<void> {
  const heads = await Promise.all(seeds.map((seed) => headAt(seed, authority)));
  const known = new Set(storedHistory(authority)?.lines.map(({ hash }) => hash));
  const ahead = seeds.filter((_, index) => typeof heads[index] === "string" && !known.has(heads[index]));
  if (ahead.length > 0) await refreshHistory(authority, ahead.map(historySourceOf));
}

/** Fetches an open release's package and sources from its author's mirrors and its seeds. Throws like `fetchPackage`. */
export function fetchOpenRelease(release: PublishedRelease, warn: (line: string) => void): Promise<void> {
  return fetchOpenPackage(release, mirrorsOf(release.authority), warn);
}

/** A seed that fails is normal, so its error is a result. */
function headAt(seed: PeerSource, authority: PublicKey): Promise<string | undefined | Error> {
  const item = `heads/${authority.slice("ed25519:".length)}`;
  return fetchWholeItem(seed, item, HEAD_BYTES, AbortSignal.timeout(HEAD_MS_MAX))
    .then((bytes) => bytes && new TextDecoder().decode(bytes), toCellError);
}

function mirrorsOf(authority: PublicKey): GitMirror[] {
  const mirrors = knownAuthors().find((author) => author.authority === authority)?.mirrors ?? [];
  return mirrors.map((mirror) => new GitMirror(mirror));
}
