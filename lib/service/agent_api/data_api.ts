/** The agent's methods about the copies of a service's data: part of `AgentMethods`. */
import type { BackupStatus } from "./data_transfer_api.ts";

/** A file of a data folder. A database counts with its log. */
export interface DataFile {
  path: string;
  bytes: number;
}

/** A copy as the owner sees it. */
export interface CopyStatus {
  node: string;
  state: "owner" | "in sync" | "catching up" | "unreachable";
  /** How long it has kept the owner waiting for the current batch. */
  lagMs: number;
  error: string | null;
}

/** What only the owner knows. */
export interface OwnedDataStatus {
  wantedCopies: number;
  minCopies: number;
  copies: CopyStatus[];
  fileCount: number;
  bytes: number;
  /** The largest ones. */
  files: DataFile[];
  /** The files that are not copied while the service runs. */
  unprotected: { path: string; reason: string }[];
  backup: BackupStatus | null;
}

/** One node's part in a service's data. */
export interface NodeDataStatus {
  node: string;
  /** "former owner": it has owned the data, and has not followed since. "files": it has files that are no whole copy. */
  role: "owner" | "former owner" | "follower" | "files" | "none";
  /** The highest epoch and fence that the node knows. */
  epoch: number;
  fence: number;
  /** Copies with different ids are of different data, and their positions cannot be compared. */
  dataId: string | null;
  /** Of two copies, the one with the greater epoch is further, and then the one with the greater counter. */
  position: { epoch: number; counter: number; checksum: string } | null;
  /** Why its copy does not take over by itself. */
  problem: string | null;
  /** The lines of `cell health`. */
  warnings: string[];
  owned: OwnedDataStatus | null;
}

/** All throw NOT_FOUND for a service without `[cell.data]`. */
export interface DataApi {
  dataStatus(service: string): Promise<NodeDataStatus>; // @remote @idempotent
  /**
   * Makes this node the owner until the caller ends the stream, even if the service is stopped. The only item says whether
   * the node has become the owner in time.
   */
  holdData(service: string): AsyncGenerator<boolean, void, void>; // @remote
  /** Makes this node's files the service's data. `epoch` and `fence` are the highest of all nodes that answer. */
  takeOverData(service: string, epoch: number, fence: number): Promise<void>; // @remote
}
