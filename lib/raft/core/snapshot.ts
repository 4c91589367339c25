import type { Configuration, MemberId } from "../membership/mod.ts";
import type { Position } from "./log_entry.ts";

/** The position up to which the log has been compacted into the state machine, with the configuration at that point. */
export interface Base extends Position {
  /** The group's members as of the last compacted log entry. */
  readonly configuration: Configuration;
}

/** Identifies a snapshot in transfer. Snapshots with the same id have the same bytes, whichever member sends them. */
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
 * A request to the driver to read a snapshot piece of up to CHUNK_BYTES_MAX for a member. `id` is undefined for the
 * first piece: the driver may then use or create any snapshot at `indexMin` or later.
 */
export interface SnapshotPieceRequest {
  readonly for: MemberId;
  readonly id: string | undefined;
  readonly indexMin: number;
  readonly offset: number;
}

/** A piece of a snapshot that the driver has read in response to a `SnapshotPieceRequest`. */
export interface SnapshotPiece {
  readonly id: string;
  /** The last entry that the state machine had applied when the snapshot was made. */
  readonly index: number;
  readonly offset: number;
  readonly data: Uint8Array;
  readonly isLast: boolean;
}

/** The id of the snapshot that a member is receiving, and the number of bytes received so far. */
export interface PartialSnapshot {
  readonly id: string;
  readonly offset: number;
}
