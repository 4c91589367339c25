import { KIB, publicKeyIn, SECOND, toCellError } from "../../base/mod.ts";
import type { HistorySource } from "../ask_sources.ts";
import { SOURCE_BYTES_MAX, sourceOfBytes } from "../build/package_source.ts";
import { HISTORY_BYTES_MAX, type PublicKey, type PublishedRelease, type SourceSeal } from "../core/mod.ts";
import { signedSources } from "../signed_sources.ts";
import { authorityOf } from "../trusted_authors.ts";
import type { SourceHolder } from "../verify_release.ts";
import { clusterLenders } from "./cluster_lenders.ts";
import { borrowInto, borrowWhole, type Lender } from "./lender.ts";
import { strangerLenders } from "./stranger_lenders.ts";

/** A peer has so long for an answer, and for a source the time that its size takes at the lowest speed. */
const ANSWER_MS_MAX = 30 * SECOND;
const BYTES_PER_SECOND_MIN = 64 * KIB;
/** As one file, a source also has the list of its paths, and the schemas of its dependencies. */
const SOURCE_FILE_BYTES_MAX = SOURCE_BYTES_MAX * 9 / 8;
/** A list of some 14,000 authors. */
const AUTHORS_BYTES_MAX = 1024 * KIB;

/** The nodes of the cluster and the holders in the DHT, as sources of an author's history. */
export async function peerSources(authority: PublicKey): Promise<HistorySource[]> {
  return (await Promise.all([clusterSources(), sourcesOf("the DHT", strangerLenders(authority))])).flat();
}

/** The nodes of the cluster alone: for questions about many authors. */
export function clusterSources(): Promise<HistorySource[]> {
  return sourcesOf("the cluster", clusterLenders());
}

/** The authors whose histories other nodes of the cluster hold. `warn` hears of nodes that do not answer. */
export async function clusterAuthors(warn: (line: string) => void): Promise<PublicKey[]> {
  const lists = await Promise.all((await clusterLenders()).map(async (lender) => {
    try {
      return await borrowWhole(lender, "authors", AUTHORS_BYTES_MAX, AbortSignal.timeout(ANSWER_MS_MAX));
    } catch (error) {
      warn(`${lender.name} did not answer: ${toCellError(error).message}`);
      return undefined;
    }
  }));
  const lines = lists.flatMap((list) => new TextDecoder().decode(list).split("\n"));
  return [...new Set(lines.filter((line) => publicKeyIn(line) !== undefined).map(authorityOf))].sort();
}

/** The machines that may hold a package, as they become known: the cluster's nodes, and those that the DHT names. */
export function packageLenders(authority: PublicKey, sha256: string): Promise<Lender[]>[] {
  const [ofPackage, ofAuthor] = [strangerLenders(sha256), strangerLenders(authority)];
  const named = new Set<string>();
  const unnamed = (lenders: Lender[]) => lenders.filter(({ name }) => !named.has(name) && named.add(name));
  return [clusterLenders(), ofPackage.then(unnamed), ofAuthor.then(unnamed)];
}

/** The sources of a package as a lender has them; undefined if it has none. The seals bound size and time; the caller checks the hash. */
export async function borrowSource(
  lender: Lender,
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
  return await borrowInto(take, lender, `sources/${sha256}`, bytesMax, ended) ? whole.subarray(0, length) : undefined;
}

/** The peers that may have the sources of a release. The DHT's answer is awaited only after the cluster was asked. */
export async function* sourceHolders(release: PublishedRelease): AsyncGenerator<SourceHolder, void, void> {
  const holderOf = (lender: Lender): SourceHolder => ({
    name: lender.name,
    async fetchSource(sha256) {
      const bytes = await borrowSource(lender, sha256, signedSources(release));
      return bytes && sourceOfBytes(bytes);
    },
  });
  const failing = (error: unknown): SourceHolder[] => [{ name: "peers", fetchSource: () => Promise.reject(error) }];
  const groups = packageLenders(release.authority, release.package);
  for (const group of groups.map((lenders) => lenders.then((all) => all.map(holderOf), failing))) yield* await group;
}

/** A failure to list the lenders becomes a source that fails, and is reported like every other. */
async function sourcesOf(name: string, lenders: Promise<Lender[]>): Promise<HistorySource[]> {
  try {
    return (await lenders).map((lender) => ({
      name: lender.name,
      kind: "peer",
      history: (authority, signal) =>
        borrowWhole(lender, `authors/${authority.slice("ed25519:".length)}`, HISTORY_BYTES_MAX, signal),
    }));
  } catch (error) {
    return [{ name, kind: "peer", history: () => Promise.reject(error) }];
  }
}
