import type { MemberId } from "../membership/mod.ts";
import type { RetransmitTimer } from "./retransmit_timer.ts";
import type { Base, Snapshot, SnapshotChunk, SnapshotPiece, SnapshotPieceRequest } from "./snapshot.ts";

/**
 * Sends one member a snapshot, piece by piece: asks the driver for one, sends it, and goes on where the member says. So
 * a member that has had the beginning from another leader, or before a restart, gets the rest.
 */
export class SnapshotSender {
  #snapshot: Snapshot | undefined;
  #offset = 0;
  /** "due": the next piece has to be read. "reading": the driver reads it. "sent": the member has to answer. */
  #piece: "due" | "reading" | "sent" = "due";
  #indexMin = 0;

  /** `retransmitTimer` is told when an answer is due, and says when it is overdue (`repeat`). */
  constructor(private readonly retransmitTimer: RetransmitTimer) {}

  /** The log has to keep what comes after this index until the snapshot has arrived. */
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
   * The driver has read a piece, or could not. Gives what is to be sent; `describe` gives undefined for an index that
   * the log does not hold.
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
      // It begins anew when the answer is overdue: a driver that has no snapshot now is not asked without a pause.
      this.#snapshot = undefined;
      this.#offset = 0;
      return undefined;
    }
    this.#snapshot = { ...base, id: piece.id };
    return { snapshot: this.#snapshot, offset: piece.offset, data: piece.data, isLast: piece.isLast };
  }

  /** The member wants the snapshot from `offset` on. */
  onReceived(id: string, offset: number): void {
    if (this.#snapshot?.id !== id || this.#piece !== "sent" || offset === this.#offset) return;
    this.#offset = offset;
    this.#piece = "due";
    this.retransmitTimer.end();
  }

  /** The piece or its answer was lost. */
  repeat(): void {
    if (this.#piece === "sent") this.#piece = "due";
  }
}
