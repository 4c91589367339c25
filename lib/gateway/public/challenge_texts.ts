import { holdsWithin } from "../../base/mod.ts";
import type { AgentFeed } from "../feed/mod.ts";
import { CHALLENGE_WAIT_MS } from "./certificate_feed.ts";

/** The maximum number of TXT queries that wait for the agent. Forged senders get around the limit for each network. */
export const QUERIES_WAITING_MAX = 256;

/**
 * Returns a function that gives the TXT values of the open DNS-01 challenges. While the agent restarts or catches up,
 * they may lack that of another node's order. The answer then waits, so that the authority's resolver asks the next
 * name server.
 */
export function challengeTexts(feed: AgentFeed, stopping: AbortSignal): () => Promise<readonly string[]> {
  const values = (): string[] | undefined => feed.state.certificates?.dnsChallenges;
  let waiting = 0;
  return async () => {
    if (waiting >= QUERIES_WAITING_MAX) return values() ?? [];
    const askedAtMs = performance.now();
    const isCurrent = (): boolean => (feed.state.answersMs ?? -Infinity) > askedAtMs && values() !== undefined;
    waiting++;
    await Promise.all([
      feed.confirm(0, CHALLENGE_WAIT_MS),
      holdsWithin(CHALLENGE_WAIT_MS, isCurrent, { changed: feed.changed, signal: stopping }),
    ]);
    waiting--;
    return values() ?? [];
  };
}
