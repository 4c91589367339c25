import { CellError } from "../../base/mod.ts";
import type { Entry } from "./log_entry.ts";
import type { MemberState } from "./member_state.ts";
import type { Append } from "./raft_message.ts";

/**
 * Appends the leader's entries to the log (section 3.5 of the Raft thesis), and acknowledges them once they are
 * durable. If the logs differ before those entries, refuses at once, with a hint of where they diverge.
 */
export function acceptAppend(state: MemberState, message: Append): void {
  const { previous, entries, commitIndex } = message;
  if (!isSharedPosition(state, previous)) return refuse(state, message);
  storeNew(state, entries);
  const matchIndex = previous.index + entries.length;
  state.commitTo(Math.min(commitIndex, matchIndex));
  const { id: from, term, outbox } = state;
  outbox.sendWhenDurable({ kind: "appended", from, to: message.from, term, matchIndex });
}

/**
 * Reports whether this log matches the leader's at a position. Committed entries always match, even if they have been
 * compacted.
 */
function isSharedPosition(state: MemberState, { index, term }: Append["previous"]): boolean {
  return index <= state.commitIndex || state.log.termAt(index) === term;
}

/**
 * Appends the entries that are missing. A conflicting entry of another term was never committed, so it and all later
 * entries are removed. Matching entries and their successors are kept, since the message may be stale.
 */
function storeNew(state: MemberState, entries: readonly Entry[]): void {
  const { log } = state;
  const start = log.firstDifference(entries);
  if (start === -1) return;
  const { index } = entries[start]!;
  if (index <= state.commitIndex) throw divergence(index, state.commitIndex);
  if (index <= log.lastIndex) state.truncate(index);
  for (const entry of start === 0 ? entries : entries.slice(start)) state.append(entry);
}

function refuse(state: MemberState, { from: to, previous }: Append): void {
  const { id: from, term, log, commitIndex, outbox } = state;
  const index = Math.max(commitIndex, log.lastIndexUpTo(previous.index, previous.term));
  const hint = { index, term: log.termAt(index)! };
  outbox.send({ kind: "append_refused", from, to, term, previousIndex: previous.index, hint });
}

function divergence(index: number, commitIndex: number): CellError {
  const found = `entry ${index} of the leader is another one than here, and entries up to ${commitIndex} are committed`;
  const advice = "Two groups were mixed up, or a log was damaged: compare the members before you remove one.";
  return new CellError("DATA_LOSS", `following the leader: ${found}. ${advice}`);
}
