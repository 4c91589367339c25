/** The agent's methods that read or replace a service's data as a whole: part of `AgentMethods`. */

/** A piece of a folder. The last one has a mark. */
export interface DataFrame {
  changes: Uint8Array;
  mark: { timeMs: number; checksum: string } | null;
}

/** The backup as the owner of the data sees it. */
export interface BackupStatus {
  place: string;
  /** The backup has all writes from before this time. Null until this owner has stored a snapshot. */
  completeAt: Date | null;
  /** The last trial restore of this owner that has succeeded. */
  verifiedAt: Date | null;
  /** In words that follow "its backup". */
  problem: string | null;
}

/** The outcome of a push or a restore. */
export interface ReplacedData {
  node: string;
  /** The time of the state that the service has now. */
  time: Date;
  fileCount: number;
  bytes: number;
  /** The folder on `node` with the files from before; null if there were none. */
  replaced: string | null;
  /** Whether the backup was that of other data, and this data continues it from now on. */
  isAdopted: boolean;
}

/** The databases whose schema has changed since a release ended. */
export interface SchemaChanges {
  endedAt: Date;
  databases: string[];
}

/** All throw FAILED_PRECONDITION unless this node owns the data. An outcome comes as a stream of one item, which has no deadline. */
export interface DataTransferApi {
  /** The data as it is now, or as the backup has it for a time. */
  pullData(service: string, at?: Date): AsyncGenerator<DataFrame, void, void>; // @remote
  pushData(service: string, frames: AsyncIterable<DataFrame>): AsyncGenerator<ReplacedData, void, void>; // @remote
  /** Without `at`, the newest state of the backup. */
  restoreData(service: string, at?: Date): AsyncGenerator<ReplacedData, void, void>; // @remote
  /** Null if the release did not end on this node. */
  schemaChanges(service: string, release: number): Promise<SchemaChanges | null>; // @remote @idempotent
}
