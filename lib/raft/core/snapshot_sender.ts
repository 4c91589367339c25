import type { MemberId } from "../membership/mod.ts";
import type { RetransmitTimer } from "./retransmit_timer.ts";
import type { Base, Snapshot, SnapshotChunk, SnapshotPiece, SnapshotPieceRequest } from "./snapshot.ts";

/**
 * Sends a snapshot to one member, a piece at a time. It continues at the offset that the member reports, so a transfer
 * resumes after a restart or a change of leader.
 */
export class SnapshotSender {
  #snapshot: Snapshot | undefined;
  #offset = 0;
  /** "due": the next piece has to be read. "reading": the driver reads it. "sent": the member has to answer. */
  #piece: "due" | "reading" | "sent" = "due";
  #indexMin = 0;

  /** This class starts and stops `retransmitTimer`. The timer's owner calls `repeat` when it expires. */
  constructor(private readonly retransmitTimer: RetransmitTimer) {}

  /** The index after which the leader must keep its log entries until the member has received the snapshot. */
  get index(): number {
    return this.#snapshot?.index ?? this.#indexMin;
  }

  /** Whether a member with the log up to `index` gets nothing new from this snapshot. */
  isCoveredBy(index: number): boolean {
    return this.#snapshot !== undefined && this.#snapshot.index <= index;
  }

  /** The piece that the driver should read now, if any. `baseIndex` is where the log begins. */
  pieceRequest(member: MemberId, baseIndex: number): SnapshotPieceRequest | undefined {
    if (this.#piece !== "due") return undefined;
    this.#piece = "reading";
    if (this.#snapshot === undefined) this.#indexMin = baseIndex;
    return { for: member, id: this.#snapshot?.id, indexMin: this.#indexMin, offset: this.#offset };
  }

  /**
   * Accepts a piece from the driver, or undefined if reading failed. Returns the chunk to send, if any. `describe`
   * returns undefined for an index that the log no longer has.
   */
  onPiece(
    piece: SnapshotPiece | undefined,
    describe: (index: number) => Base | undefined,
    nowMs: number,
  ): SnapshotChunk | undefined {
    if (this.#piece !== "reading") return undefined;
    this.#piece = "sent";
    this.retransmitTimer.begin(nowMs);
    const base = piece === undefined ? undefined : this.#snapshot ?? describe(piece.index);
    const isRequested = piece !== undefined && piece.offset === this.#offset &&
      (this.#snapshot === undefined || this.#snapshot.id === piece.id);
    if (base === undefined || !isRequested) {
      // Restart the transfer, but only when the retransmit timer expires. Requesting a piece at once would cause a busy
      // loop while no snapshot can be read.
      this.#snapshot = undefined;
      this.#offset = 0;
      return undefined;
    }
    this.#snapshot = { ...base, id: piece.id };
    return { snapshot: this.#snapshot, offset: piece.offset, data: piece.data, isLast: piece.isLast };
  }

  /** Handles the member's request to continue the snapshot at `offset`. */
  onReceived(id: string, offset: number): void {
    if (this.#snapshot?.id !== id || this.#piece !== "sent" || offset === this.#offset) return;
    this.#offset = offset;
    this.#piece = "due";
    this.retransmitTimer.end();
  }

  /** Schedules the current piece to be sent again, because it or its answer was lost. */
  repeat(): void {
    if (this.#piece === "sent") this.#piece = "due";
  }
}
