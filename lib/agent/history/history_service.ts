import { MINUTE } from "../../base/mod.ts";
import type { HistoryApi, HistoryEntry, HistoryQuery, ReleaseAuthor } from "../../service/agent_api/mod.ts";
import { type HistoryKind, type Journal, selectEntries } from "../../service/history/mod.ts";

/** A command names the author right after its request. An older entry belongs to another command. */
const ATTRIBUTION_MS_MAX = 1 * MINUTE;
const AUTHORED: readonly string[] = ["deploy", "rollback", "secret"] satisfies HistoryKind[];

/** Answers the agent's methods for the history. */
export class HistoryService implements HistoryApi {
  constructor(private readonly journal: Journal) {}

  history(query: HistoryQuery): Promise<HistoryEntry[]> {
    return Promise.resolve(selectEntries(this.journal.read(), query));
  }

  attributeRelease(service: string, release: number, author: ReleaseAuthor): Promise<void> {
    const recent = selectEntries(this.journal.read(), { service, since: new Date(Date.now() - ATTRIBUTION_MS_MAX) });
    const entry = recent.findLast((one) => one.release === release && !one.isObserved && AUTHORED.includes(one.kind));
    if (entry !== undefined && entry.user === undefined) this.journal.add([{ ...author, ...entry }]);
    return Promise.resolve();
  }
}
