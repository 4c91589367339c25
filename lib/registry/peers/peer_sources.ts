import { KIB, MIB, publicKeyIn, toCellError } from "../../base/mod.ts";
import type { HistorySource } from "../ask_sources.ts";
import { sourceOfBytes } from "../build/package_source.ts";
import { HISTORY_BYTES_MAX, type PublicKey, type PublishedRelease } from "../core/mod.ts";
import { authorityOf } from "../trusted_authors.ts";
import type { SourceHolder } from "../verify_release.ts";
import { clusterLenders } from "./cluster_lenders.ts";
import { borrowWhole, type Lender } from "./lender.ts";
import { strangerLenders } from "./stranger_lenders.ts";

/** The sources of one package as one file. */
const SOURCE_BYTES_MAX = 256 * MIB;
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
      return await borrowWhole(lender, "authors", AUTHORS_BYTES_MAX, new AbortController().signal);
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

/** The sources of a package as a lender has them; undefined if it has none. Only a build can check them. */
export function borrowSource(lender: Lender, sha256: string, signal: AbortSignal): Promise<Uint8Array | undefined> {
  return borrowWhole(lender, `sources/${sha256}`, SOURCE_BYTES_MAX, signal);
}

/** The peers that may have the sources of a release. The DHT's answer is awaited only after the cluster was asked. */
export async function* sourceHolders(release: PublishedRelease): AsyncGenerator<SourceHolder, void, void> {
  const holderOf = (lender: Lender): SourceHolder => ({
    name: lender.name,
    async fetchSource(sha256) {
      const bytes = await borrowSource(lender, sha256, new AbortController().signal);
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
