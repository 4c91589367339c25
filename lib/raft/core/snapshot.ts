import type { Configuration, MemberId } from "../membership/mod.ts";
import type { Position } from "./log_entry.ts";

/** Everything that the log said up to a position, in another form. */
export interface Base extends Position {
  /** The members at that position. */
  readonly configuration: Configuration;
}

/** A snapshot that is sent. Two with one id have the same bytes, whoever sends them. */
export interface Snapshot extends Base {
  readonly id: string;
}

/** A piece of a snapshot. */
export interface SnapshotChunk {
  readonly snapshot: Snapshot;
  readonly offset: number;
  readonly data: Uint8Array;
  readonly isLast: boolean;
}

/**
 * The core asks for a piece of a snapshot for a member, CHUNK_BYTES_MAX at most. `id` is undefined at the beginning:
 * any snapshot of this member's state machine at `indexMin` or later will do, one that is there or one that is made
 * now.
 */
export interface SnapshotPieceRequest {
  readonly for: MemberId;
  readonly id: string | undefined;
  readonly indexMin: number;
  readonly offset: number;
}

/** A piece that the driver has read. */
export interface SnapshotPiece {
  readonly id: string;
  /** The last entry that the state machine had applied when the snapshot was made. */
  readonly index: number;
  readonly offset: number;
  readonly data: Uint8Array;
  readonly isLast: boolean;
}
