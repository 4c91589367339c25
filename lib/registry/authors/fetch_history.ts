import { answerWithin, CellError, SECOND, shellText, toCellError } from "../../base/mod.ts";
import { nodeFile } from "../../host/home/mod.ts";
import { ambiguousAmounts } from "../../host/toml/mod.ts";
import {
  assertCurrent,
  chooseHistory,
  type History,
  type HistoryChoice,
  type PublicKey,
  skimHistory,
  type SourceName,
  type SourceResponse,
  warningsOf,
} from "../core/mod.ts";
import { ownAuthor } from "./own_signer.ts";
import { registrySettings } from "./registry_settings.ts";
import { storedHistory, storeHistory } from "./stored_histories.ts";
import { trustedAuthors } from "./trusted_authors.ts";

/**
 * The timeout for fetching an author's signed history, by kind of source. A git mirror sends the histories of all its
 * authors at once, and a peer sends only one.
 */
const ANSWER_MS_MAX = { mirror: 120 * SECOND, peer: 30 * SECOND } as const;

/**
 * How long to wait for the remaining sources once one has a history at least as good as the stored one. The DHT also
 * lists peers that are gone.
 */
export const GRACE_MS = { mirror: 20 * SECOND, peer: 2 * SECOND } as const;

/**
 * A place that may have an author's signed history: a git mirror, a node of the cluster, or a peer from the DHT. None
 * is trusted.
 */
export interface HistorySource extends SourceName {
  /**
   * Returns the author's history file unverified, or undefined if the source has none. Stops reading beyond
   * `HISTORY_BYTES_MAX`.
   */
  history(authority: PublicKey, signal: AbortSignal): Promise<Uint8Array | undefined>;
}

/** An author's verified, up-to-date history of releases, from which services may be installed. */
export interface CurrentHistory extends HistoryChoice {
  readonly history: History;
  /**
   * A warning for each source whose copy of the history is outdated, damaged or forked, and for each mirror that did
   * not answer. The caller should print them.
   */
  readonly warnings: readonly string[];
  /** The mirrors whose repository does not exist. */
  readonly lost: readonly string[];
}

/**
 * Asks all sources for an author's history, and stores and returns the best. `author` is the name for messages. Throws
 * like `assertCurrent`: DATA_LOSS for damage, a rollback, a fork or a stale history that no other source makes up for,
 * and UNAVAILABLE if no source has the history.
 */
export async function currentHistory(
  authority: PublicKey,
  sources: readonly HistorySource[],
  author?: string,
): Promise<CurrentHistory> {
  const responses = await askSources(authority, sources);
  const choice = await storeBestHistory(authority, responses.map((response) => forReaders(response, authority)));
  const isOwn = ownAuthor()?.authority === authority;
  const history = assertCurrent(authority, choice, { ...registrySettings(), nowMs: Date.now(), author, isOwn });
  return {
    ...choice,
    history,
    warnings: [...warningsOf(choice), ...ambiguousAmounts(nodeFile())],
    lost: responses.filter(isLost).map(({ source }) => source.name),
  };
}

function isLost({ source, answer }: SourceResponse): boolean {
  return source.kind === "mirror" && answer instanceof CellError && answer.code === "NOT_FOUND";
}

/**
 * Rewords the error for a missing repository. Git's error tells a publisher how to create it, but a reader can only
 * remove the mirror.
 */
function forReaders(response: SourceResponse, authority: PublicKey): SourceResponse {
  const { source, answer } = response;
  if (!(answer instanceof CellError) || !isLost(response)) return response;
  const author = trustedAuthors().find((one) => one.authority === authority && one.mirrors.includes(source.name));
  const forget = author &&
    `. To forget it: cell registry trust ${author.name} --remove --mirror ${shellText(source.name)}`;
  return {
    source,
    answer: new CellError(answer.code, answer.message.replace(/\. To make one: .*/, "") + (forget ?? "")),
  };
}

/**
 * Asks all sources for an author's history and stores the best. Unlike `currentHistory`, it does not throw for outdated
 * or empty mirrors, so it suits the author's own commands.
 */
export async function refreshHistory(authority: PublicKey, sources: readonly HistorySource[]): Promise<HistoryChoice> {
  return await storeBestHistory(authority, await askSources(authority, sources));
}

/** Checks the responses, and stores a history that is better than the stored one. */
export async function storeBestHistory(
  authority: PublicKey,
  responses: readonly SourceResponse[],
): Promise<HistoryChoice> {
  const stored = storedHistory(authority);
  const choice = chooseHistory(authority, stored, responses);
  if (choice.history === undefined || choice.history === stored) return choice;
  return { ...choice, history: await storeHistory(choice.history) };
}

/**
 * Asks all sources concurrently, and returns their responses. Once one has a good history, the others get a shorter
 * timeout.
 */
export function askSources(authority: PublicKey, sources: readonly HistorySource[]): Promise<SourceResponse[]> {
  const arrived: SourceResponse[] = [];
  let lastCheck = { count: 0, isGood: false };
  const hasGoodResponse = (): boolean => {
    if (lastCheck.count === arrived.length) return lastCheck.isGood;
    const { reports } = chooseHistory(authority, storedHistory(authority), arrived, skimHistory);
    lastCheck = { count: arrived.length, isGood: reports.some(({ state }) => state === "current") };
    return lastCheck.isGood;
  };
  return Promise.all(sources.map(async (source) => {
    const response = { source, answer: await answerOf(source, authority, hasGoodResponse).catch(toCellError) };
    arrived.push(response);
    return response;
  }));
}

async function answerOf(
  source: HistorySource,
  authority: PublicKey,
  canDoWithout: () => boolean,
): Promise<SourceResponse["answer"]> {
  const asking = new AbortController();
  const answer = source.history(authority, asking.signal);
  for (let waitedMs = GRACE_MS[source.kind];; waitedMs += GRACE_MS[source.kind]) {
    const bytes = await answerWithin(answer, GRACE_MS[source.kind], () => "silent" as const);
    if (bytes !== "silent") return bytes;
    const isLate = waitedMs >= ANSWER_MS_MAX[source.kind];
    if (!isLate && !canDoWithout()) continue;
    // Abort a mirror's fetch only at its full timeout, because lookups of other authors may share that fetch.
    if (isLate || source.kind === "peer") asking.abort();
    return new CellError("DEADLINE_EXCEEDED", `${waitedMs / SECOND} s have passed`);
  }
}
