import type { Entry } from "./log_entry.ts";
import type { Message } from "./raft_message.ts";
import type { SnapshotPieceRequest } from "./snapshot.ts";
import type { Write } from "./pending_disk_writes.ts";

/** The work that the Raft core hands to its driver. The parts are independent and may run concurrently. */
export interface Output {
  /** Make this durable, after all earlier writes, and call `onDurable`. */
  readonly write: Write | undefined;
  /** Send these now. Losing one is allowed. */
  readonly messages: readonly Message[];
  /**
   * Committed entries. Apply them to the state machine in order, then call `onApplied`; no more are returned until
   * then.
   */
  readonly committed: readonly Entry[];
  /** These reads may be answered from the state machine as it is now. */
  readonly reads: readonly number[];
  /** These reads have to be made again: the leader that was to confirm them is gone. */
  readonly refusedReads: readonly number[];
  /** Read these pieces of snapshots, and call `onSnapshotPiece` for each. */
  readonly pieceRequests: readonly SnapshotPieceRequest[];
}

/** Whether there is anything to do. */
export function hasWork({ write, messages, committed, reads, refusedReads, pieceRequests }: Output): boolean {
  const count = messages.length + committed.length + reads.length + refusedReads.length + pieceRequests.length;
  return write !== undefined || count > 0;
}
