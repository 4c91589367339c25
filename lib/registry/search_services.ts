import { CellError } from "../base/mod.ts";
import {
  askSources,
  knownAuthors,
  ownAuthor,
  registrySettings,
  type SourcesOf,
  storeBestHistory,
  storedHistory,
  storedHistoryBytes,
} from "./authors/mod.ts";
import {
  assertCurrent,
  bestClaim,
  chooseHistory,
  type Claim,
  type History,
  type HistoryChoice,
  matchServices,
  type PublicKey,
  queryWords,
  type ServiceMatch,
  shortKey,
  skimHistory,
  type SourceResponse,
  warningsOf,
} from "./core/mod.ts";
import { GitMirror } from "./mirror/mod.ts";
import { clusterAuthors, clusterHistorySources } from "./peers/mod.ts";

/**
 * The maximum amount of new history, about 200 lines, for which a search verifies every signature and stores the
 * result. That takes 0.1 s.
 */
const THOROUGH_BYTES_MAX = 100_000;

/** A service in a search's result. */
export interface SearchHit extends ServiceMatch {
  /** The author's local name. Undefined for an author whom only other nodes know. */
  readonly author: string | undefined;
}

/** The result of a search. */
export interface SearchResult {
  /** The matches, best first. Those of trusted authors come before all others. */
  readonly hits: readonly SearchHit[];
  /** Whether the limit has cut the list. */
  readonly isCut: boolean;
  readonly warnings: readonly string[];
  /** An error for each trusted author whose history was refused or not found. */
  readonly failures: readonly CellError[];
}

type Ranked = Claim & Pick<SearchHit, "author">;

/** The sources' unverified responses for one author. */
interface AuthorFiles {
  readonly authority: PublicKey;
  readonly name: string | undefined;
  readonly responses: readonly SourceResponse[];
  /** The copies of the author's history file: those from the sources, and the locally stored one. */
  readonly files: readonly Uint8Array[];
  readonly newBytes: number;
}

/** Searches the trusted authors at their mirrors and in the cluster, and the other authors that the cluster holds. */
export async function searchRegistry(query: string, limit: number): Promise<SearchResult> {
  const silent: string[] = [];
  const [nodes, untrustedAuthors] = await Promise.all([
    clusterHistorySources(),
    clusterAuthors((line) => silent.push(line)),
  ]);
  const mirrors = new Map<string, GitMirror>();
  const mirrorAt = (text: string): GitMirror => mirrors.getOrInsertComputed(text, () => new GitMirror(text));
  const inCluster = new Set(untrustedAuthors);
  const sourcesOf: SourcesOf = (author) =>
    Promise.resolve([...author.mirrors.map(mirrorAt), ...inCluster.has(author.authority) ? nodes : []]);
  const result = await searchServices(query, limit, sourcesOf, untrustedAuthors);
  return { ...result, warnings: [...silent, ...result.warnings] };
}

/**
 * Finds services of the trusted authors and of `untrustedAuthors`. A signature takes 0.5 ms, so a large search checks
 * only the authors that it lists, skims their histories, and stores nothing. An installation checks every line.
 */
export async function searchServices(
  query: string,
  limit: number,
  sourcesOf: SourcesOf,
  untrustedAuthors: readonly PublicKey[],
): Promise<SearchResult> {
  const words = queryWords(query);
  const fetched = await fetchAuthorFiles(sourcesOf, untrustedAuthors);
  const isThorough = fetched.reduce((sum, { name, newBytes }) => sum + (name ? newBytes : 0), 0) <= THOROUGH_BYTES_MAX;
  const terms = { ...registrySettings(), nowMs: Date.now() };
  const own = ownAuthor()?.authority;
  let hits: SearchHit[] = [];
  const warnings = new Set<string>();
  const failures: CellError[] = [];
  const queue = fetched.map((authorFiles) => ({ authorFiles, claimed: bestClaimedHit(authorFiles, words) }))
    .sort((a, b) => a.claimed && b.claimed ? byRank(a.claimed, b.claimed) : Number(!a.claimed) - Number(!b.claimed));
  for (const { authorFiles, claimed } of queue) {
    const { authority, name: author, responses } = authorFiles;
    const isStored = isThorough && author !== undefined;
    const mayBeListed = claimed !== undefined && (hits.length <= limit || byRank(claimed, hits[limit - 1]!) < 0);
    const isSilent = author !== undefined && responses.every(({ answer }) => !(answer instanceof Uint8Array));
    if (!isStored && !mayBeListed && !isSilent) continue;
    try {
      const choice = isStored ? await storeBestHistory(authority, responses) : skim(authorFiles);
      const history = assertCurrent(authority, choice, { ...terms, author, isOwn: authority === own });
      for (const warning of warningsOf(choice)) warnings.add(`${author ?? shortKey(authority)}: ${warning}`);
      hits = hits.concat(hitsIn(history, author, words)).sort(byRank).slice(0, limit + 1);
    } catch (error) {
      if (!(error instanceof CellError)) throw error;
      if (author === undefined) warnings.add(error.message);
      else failures.push(error);
    }
  }
  return { hits: hits.slice(0, limit), isCut: hits.length > limit, warnings: [...warnings], failures };
}

function fetchAuthorFiles(sourcesOf: SourcesOf, untrustedAuthors: readonly PublicKey[]): Promise<AuthorFiles[]> {
  const known = knownAuthors();
  const others = new Set(untrustedAuthors).difference(new Set(known.map(({ authority }) => authority)));
  const authors = [...known, ...[...others].map((authority) => ({ authority, name: undefined, mirrors: [] }))];
  return Promise.all(authors.map(async (author): Promise<AuthorFiles> => {
    const responses = await askSources(author.authority, await sourcesOf(author));
    const stored = storedHistoryBytes(author.authority);
    const files = [...responses.map(({ answer }) => answer), stored].filter((file) => file instanceof Uint8Array);
    const newBytes = Math.max(0, ...files.map(({ length }) => length)) - (stored?.length ?? 0);
    return { authority: author.authority, name: author.name, responses, files, newBytes };
  }));
}

/** Returns the best hit in an author's unverified files. It only decides whether the author is worth verifying. */
function bestClaimedHit({ name, files }: AuthorFiles, words: readonly string[]): Ranked | undefined {
  const different = files.filter((file, index) => files.findIndex((one) => Buffer.compare(one, file) === 0) === index);
  const claims = different.flatMap((file) => bestClaim(file, name ?? "", words) ?? []);
  return claims.map((claim) => ({ ...claim, author: name })).sort(byRank)[0];
}

function skim({ authority, responses }: AuthorFiles): HistoryChoice {
  return chooseHistory(authority, storedHistory(authority), responses, skimHistory);
}

function hitsIn(history: History, author: string | undefined, words: readonly string[]): SearchHit[] {
  return matchServices(history, author ?? "", words).map((match) => ({ ...match, author }));
}

function byRank(a: Ranked, b: Ranked): number {
  const byText = (x = "", y = ""): number => x === y ? 0 : x < y ? -1 : 1;
  return Number(a.author === undefined) - Number(b.author === undefined) || a.rank - b.rank ||
    byText(a.service, b.service) || byText(a.author, b.author);
}
