/** The agent's methods that read or replace a service's data as a whole: part of `AgentMethods`. */

/**
 * One chunk of a data folder in transfer. Only the last chunk has a `mark`, which gives the data's time and checksum.
 */
export interface DataFrame {
  changes: Uint8Array;
  mark: { timeMs: number; checksum: string } | null;
}

/**
 * A step of `pullDataInSteps`.
 * - "read": sends the changes since the last step.
 * - "hold": holds the outputs that follow the service's new writes, for a fraction of a second, and reads the changes.
 * - "release": ends the hold, and sends those changes.
 */
export type PullStep = "read" | "hold" | "release";

/** An item of `pullDataInSteps`. Each step ends with "done". `wasHeld` says that a hold has lasted until its release. */
export type PullItem = { kind: "frame"; frame: DataFrame } | { kind: "done"; wasHeld: boolean };

/** The state of a service's data backup, as seen by the node that owns the data. */
export interface BackupStatus {
  place: string;
  /** The backup has all writes from before this time. Null until this owner has stored a state with all files. */
  completeAt: Date | null;
  /** When this owner last verified the newest state. */
  verifiedAt: Date | null;
  /** The backup's problem, as a phrase that follows "its backup". */
  problem: string | null;
  /** Set if the `problem` is that the place is gone or taken, or has lasted so long that the backup is a minute behind. */
  isDown?: boolean;
  /** The id of the key that opens the backup's newest snapshot. Absent until this owner has seen a snapshot. */
  keyId?: string;
  /**
   * The files that the newest state lacks, if any. It has all writes to the other files from before `othersAt`. With
   * `isOnlyProblem`, `problem` is about these files.
   */
  lacking?: { count: number; paths: string[]; othersAt: Date; isOnlyProblem: boolean };
}

/** The ways in which a state of a backup may differ from the data at the requested time. */
export interface BackupState {
  /** The time of the state. */
  time?: Date;
  /** The files that are absent or outdated, with at most 100 paths. Null if the backup does not tell. */
  lacking: { count: number; paths: string[] } | null;
  /** A period around the requested time in which the data changed, and of which the backup has no state. */
  gap: { from: Date; to: Date } | null;
}

/** The result of replacing a service's data with uploaded files or from its backup. */
export interface ReplacedData {
  node: string;
  /** The point in time that the service's data now reflects. */
  time: Date;
  fileCount: number;
  bytes: number;
  /** The folder on `node` with the files from before; null if there were none. */
  replaced: string | null;
  /** Whether the restored backup came from a different data set. The service then continues that backup from now on. */
  isAdopted: boolean;
}

/** A service's SQLite databases whose schema has changed since an earlier release stopped running. */
export interface SchemaChanges {
  endedAt: Date;
  databases: string[];
}

/**
 * The agent's methods that transfer a service's data. All throw FAILED_PRECONDITION unless this node owns it. Results
 * come as one-item streams, which have no deadline.
 */
export interface DataTransferApi {
  /** The newest format of changes that this agent reads and writes. The commands of Cell 0.4.0 ask. */
  changeFormat(): Promise<number>; // @remote @idempotent
  /** The data as it is now, or as the backup has it for a time, for a caller that reads changes up to `format`. */
  pullDataAs(service: string, format: number, at?: Date): AsyncGenerator<DataFrame, void, void>; // @remote
  /** The data as it is now, in batches whose moments the caller chooses. Throws if a file cannot be copied. */
  pullDataInSteps(service: string, steps: AsyncIterable<PullStep>): AsyncGenerator<PullItem, void, void>; // @remote
  /** Replaces the data. A stage's service gets none of the runs and events that are in it. */
  pushData(service: string, frames: AsyncIterable<DataFrame>): AsyncGenerator<ReplacedData, void, void>; // @remote
  /** Like `pushData` for a stage's service, but deletes the files from before. Throws for a service of production. */
  refillStageData(service: string, frames: AsyncIterable<DataFrame>): AsyncGenerator<ReplacedData, void, void>; // @remote
  /** Restores the data from the backup as of `at`, or else to its newest state. */
  restoreData(service: string, at?: Date): AsyncGenerator<ReplacedData, void, void>; // @remote
  /** Describes the state that `restoreData` would restore. */
  backupState(service: string, at?: Date): AsyncGenerator<BackupState, void, void>; // @remote
  /** Returns the databases whose schema has changed since `release` ended; null if it did not end on this node. */
  schemaChanges(service: string, release: number): Promise<SchemaChanges | null>; // @remote @idempotent
}
