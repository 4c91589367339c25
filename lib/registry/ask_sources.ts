import { answerWithin, CellError, SECOND, toCellError } from "../base/mod.ts";
import {
  assertCurrent,
  type History,
  type Judgement,
  judgeOffers,
  type Offer,
  type PublicKey,
  skimHistory,
  type SourceName,
  warningsOf,
} from "./core/mod.ts";
import { ownAuthor } from "./own_signer.ts";
import { registrySettings } from "./registry_settings.ts";
import { storedHistory, storeHistory } from "./stored_histories.ts";
import { trustedAuthors } from "./trusted_authors.ts";

/** A mirror sends all its authors at once, a peer one file. */
const ANSWER_MS_MAX = { mirror: 120 * SECOND, peer: 30 * SECOND } as const;

/** The wait for the others once one source has a history that is as good as the stored one. The DHT names holders that are gone. */
export const PATIENCE_MS = { mirror: 20 * SECOND, peer: 2 * SECOND } as const;

/** A place that may have an author's file: a git mirror, a node of the cluster, a holder from the DHT. None is trusted. */
export interface HistorySource extends SourceName {
  /** The file's bytes, unchecked; undefined if the source has none. Stops reading beyond `HISTORY_BYTES_MAX`. */
  history(authority: PublicKey, signal: AbortSignal): Promise<Uint8Array | undefined>;
}

/** The history to install from. */
export interface CurrentHistory extends Judgement {
  readonly history: History;
  /** One line for each source that lags, is damaged or forked, and for each mirror that is silent. Print them. */
  readonly warnings: readonly string[];
  /** The mirrors whose repository does not exist. */
  readonly lost: readonly string[];
}

/**
 * Asks all sources, stores the best history, and resolves to it. `author` is the name for messages. Throws as `assertCurrent`:
 * DATA_LOSS for damage, a rollback, a fork or a freeze that no other source makes good; UNAVAILABLE if nobody has the history.
 */
export async function currentHistory(
  authority: PublicKey,
  sources: readonly HistorySource[],
  author?: string,
): Promise<CurrentHistory> {
  const offers = await askSources(authority, sources);
  const judgement = await adoptOffers(authority, offers.map((offer) => forReaders(offer, authority)));
  const isOwn = ownAuthor()?.authority === authority;
  const history = assertCurrent(authority, judgement, { ...registrySettings(), nowMs: Date.now(), author, isOwn });
  return {
    ...judgement,
    history,
    warnings: warningsOf(judgement),
    lost: offers.filter(isLost).map(({ source }) => source.name),
  };
}

function isLost({ source, answer }: Offer): boolean {
  return source.kind === "mirror" && answer instanceof CellError && answer.code === "NOT_FOUND";
}

/** Git's error for a missing repository tells a publisher how to make one. A reader can only stop asking it. */
function forReaders(offer: Offer, authority: PublicKey): Offer {
  const { source, answer } = offer;
  if (!(answer instanceof CellError) || !isLost(offer)) return offer;
  const author = trustedAuthors().find((one) => one.authority === authority && one.mirrors.includes(source.name));
  const forget = author &&
    `. To forget it: cell registry trust ${author.name} --remove --mirror ${Bun.$.escape(source.name)}`;
  return {
    source,
    answer: new CellError(answer.code, answer.message.replace(/\. To make one: .*/, "") + (forget ?? "")),
  };
}

/** Asks all sources and stores the best history, but refuses nothing: for an author, whose mirrors may lag or be empty. */
export async function refreshHistory(authority: PublicKey, sources: readonly HistorySource[]): Promise<Judgement> {
  return await adoptOffers(authority, await askSources(authority, sources));
}

/** Checks the offers, and stores a history that is better than the stored one. */
export async function adoptOffers(authority: PublicKey, offers: readonly Offer[]): Promise<Judgement> {
  const stored = storedHistory(authority);
  const judgement = judgeOffers(authority, stored, offers);
  if (judgement.history === undefined || judgement.history === stored) return judgement;
  return { ...judgement, history: await storeHistory(judgement.history) };
}

/** The answers of all sources, which are asked at once. A silent one is given up sooner when another has a good history. */
export function askSources(authority: PublicKey, sources: readonly HistorySource[]): Promise<Offer[]> {
  const arrived: Offer[] = [];
  let verdict = { count: 0, isGood: false };
  const hasGoodOffer = (): boolean => {
    if (verdict.count === arrived.length) return verdict.isGood;
    const { reports } = judgeOffers(authority, storedHistory(authority), arrived, skimHistory);
    verdict = { count: arrived.length, isGood: reports.some(({ state }) => state === "current") };
    return verdict.isGood;
  };
  return Promise.all(sources.map(async (source) => {
    const offer = { source, answer: await answerOf(source, authority, hasGoodOffer).catch(toCellError) };
    arrived.push(offer);
    return offer;
  }));
}

async function answerOf(
  source: HistorySource,
  authority: PublicKey,
  canDoWithout: () => boolean,
): Promise<Offer["answer"]> {
  const asking = new AbortController();
  const answer = source.history(authority, asking.signal);
  for (let waitedMs = PATIENCE_MS[source.kind];; waitedMs += PATIENCE_MS[source.kind]) {
    const bytes = await answerWithin(answer, PATIENCE_MS[source.kind], () => "silent" as const);
    if (bytes !== "silent") return bytes;
    const isLate = waitedMs >= ANSWER_MS_MAX[source.kind];
    if (!isLate && !canDoWithout()) continue;
    // Other authors may still wait for the same fetch of a mirror.
    if (isLate || source.kind === "peer") asking.abort();
    return new CellError("DEADLINE_EXCEEDED", `${waitedMs / SECOND} s have passed`);
  }
}
