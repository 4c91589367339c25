import { NOT_REACHABLE } from "../../base/mod.ts";
import type { HistoryQuery, Member } from "../agent_api/mod.ts";
import { ANSWER_MS_MAX, answeringMembers, askNodes } from "../agent_client/mod.ts";
import { selectEntries } from "./entry.ts";
import { mergeHistories, type TimelineEntry } from "./merge.ts";

/** The history of a cluster. */
export interface Timeline {
  /** Oldest first. */
  readonly entries: TimelineEntry[];
  /** The nodes whose own entries are missing. */
  readonly unasked: { readonly node: string; readonly reason: string }[];
}

/** Asks all `members` for their entries, and merges them. Never throws. */
export async function askHistory(members: readonly Member[], query: HistoryQuery): Promise<Timeline> {
  const answering = new Set([...answeringMembers(members), ...members.filter(({ isSelf }) => isSelf)]);
  const answers = await askNodes([...answering], (agent) => agent.history(query), ANSWER_MS_MAX);
  const merged = mergeHistories(
    answers.flatMap(({ member, value }) => value ? { node: member.name, entries: value } : []),
  );
  const away = members.filter((member) => !answering.has(member)).map(({ name, state }) => (
    { node: name, reason: state === "left" ? "it was shut down, or has left" : `it is ${NOT_REACHABLE}` }
  ));
  const silent = answers.flatMap(({ member, error }) => error ? { node: member.name, reason: error.message } : []);
  return { entries: selectEntries(merged, query), unasked: [...away, ...silent] };
}
