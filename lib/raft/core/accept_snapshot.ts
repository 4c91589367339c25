import type { MemberState } from "./member_state.ts";
import type { SnapshotSent } from "./raft_message.ts";
import type { Snapshot } from "./snapshot.ts";

/**
 * Accepts a chunk of a snapshot. The answer gives the offset to continue from: after this chunk, or the member's own
 * offset if that differs. The last chunk replaces the state machine and the log.
 */
export function acceptSnapshot(state: MemberState, { from: leader, chunk }: SnapshotSent): void {
  const { id: from, term, outbox } = state;
  const { snapshot, offset, data, isLast } = chunk;
  const matchIndex = matchWithout(state, snapshot);
  if (matchIndex !== undefined) {
    state.partialSnapshot = undefined;
    state.commitTo(matchIndex);
    return outbox.sendWhenDurable({ kind: "appended", from, to: leader, term, matchIndex });
  }
  if (state.partialSnapshot?.id !== snapshot.id) state.partialSnapshot = { id: snapshot.id, offset: 0 };
  if (offset === state.partialSnapshot.offset) {
    state.writes.addChunk(chunk);
    state.partialSnapshot = { id: snapshot.id, offset: offset + data.length };
    if (isLast) {
      state.partialSnapshot = undefined;
      state.install(snapshot);
      return outbox.sendWhenDurable({ kind: "appended", from, to: leader, term, matchIndex: snapshot.index });
    }
  }
  const next = state.partialSnapshot.offset;
  outbox.sendWhenDurable({ kind: "snapshot_received", from, to: leader, term, id: snapshot.id, offset: next });
}

/** Returns the match index if the log already covers the snapshot; undefined if the snapshot is needed. */
function matchWithout({ commitIndex, log }: MemberState, { index, term }: Snapshot): number | undefined {
  if (index <= commitIndex) return commitIndex;
  return log.termAt(index) === term ? index : undefined;
}
