import { answerWithin, CellError, SECOND, toCellError } from "../base/mod.ts";
import {
  assertCurrent,
  type History,
  type Judgement,
  judgeOffers,
  type Offer,
  type PublicKey,
  type SourceName,
  warningsOf,
} from "./core/mod.ts";
import { registrySettings } from "./registry_settings.ts";
import { storedHistory, storeHistory } from "./stored_histories.ts";

/** A mirror sends all its authors at once, a peer one file. */
const ANSWER_MS_MAX = { mirror: 120 * SECOND, peer: 30 * SECOND } as const;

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
  const judgement = await refreshHistory(authority, sources);
  const history = assertCurrent(authority, judgement, { ...registrySettings(), nowMs: Date.now(), author });
  return { ...judgement, history, warnings: warningsOf(judgement) };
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

/** The answers of all sources, which are asked at once. */
export function askSources(authority: PublicKey, sources: readonly HistorySource[]): Promise<Offer[]> {
  return Promise.all(sources.map(async (source): Promise<Offer> => {
    const asking = new AbortController();
    const timeoutMs = ANSWER_MS_MAX[source.kind];
    const late = (): Error => {
      asking.abort();
      return new CellError("DEADLINE_EXCEEDED", `${timeoutMs / SECOND} s have passed`);
    };
    try {
      return { source, answer: await answerWithin(source.history(authority, asking.signal), timeoutMs, late) };
    } catch (error) {
      return { source, answer: toCellError(error) };
    }
  }));
}
