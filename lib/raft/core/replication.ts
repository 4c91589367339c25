import type { MemberId } from "../membership/mod.ts";
import { type Entry, sizeOf } from "./log_entry.ts";
import type { MemberState } from "./member_state.ts";
import type { PeerProgress } from "./peer_progress.ts";

/**
 * Sends a member as many of its missing log entries as flow control allows. If the leader's log no longer reaches back
 * that far, it marks the member as needing a snapshot.
 */
export function replicate(state: MemberState, to: MemberId, progress: PeerProgress, nowMs: number): void {
  const { log } = state;
  if (progress.mode !== "snapshot" && log.termAt(progress.nextIndex - 1) === undefined) progress.sendSnapshot();
  while (progress.isReady && (progress.nextIndex <= log.lastIndex || progress.mode === "probe")) {
    sendEntries(state, to, progress, nowMs);
  }
  // An empty append acts as a probe: a member that has missed entries refuses it.
  if (progress.isInDoubt) {
    progress.isInDoubt = false;
    sendAppend(state, to, progress, []);
  }
}

function sendEntries(state: MemberState, to: MemberId, progress: PeerProgress, nowMs: number): void {
  const { log, options } = state;
  const entries = log.slice(progress.nextIndex, log.lastIndex, options.appendBytesMax);
  sendAppend(state, to, progress, entries);
  const bytes = entries.reduce((sum, entry) => sum + sizeOf(entry), 0);
  progress.onSent(progress.nextIndex - 1 + entries.length, bytes, nowMs);
}

function sendAppend(state: MemberState, to: MemberId, progress: PeerProgress, entries: readonly Entry[]): void {
  const { id: from, term, log, commitIndex, outbox } = state;
  const index = progress.nextIndex - 1;
  const previous = { index, term: log.termAt(index)! };
  outbox.send({ kind: "append", from, to, term, previous, commitIndex, entries });
  progress.commitIndexSent = Math.min(commitIndex, index + entries.length);
}
