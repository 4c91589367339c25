/** The agent's methods about the copies of a service's data: part of `AgentMethods`. */
import type { BackupStatus } from "./data_transfer_api.ts";

/** A file in a data folder. A database's size includes its log. */
export interface DataFile {
  path: string;
  bytes: number;
}

/** The state of one replica of a service's data, as seen by the owner, the node that writes the data. */
export interface CopyStatus {
  node: string;
  state: "owner" | "in sync" | "catching up" | "unreachable";
  /** How long the data's owner has been waiting for this replica to acknowledge the current batch of writes. */
  lagMs: number;
  error: string | null;
  /** The number of attempts in a row that have failed. Absent without an `error`. */
  failures?: number;
}

/** Whether another node would take over from a lost owner by itself. */
export interface FailoverStatus {
  isAutomatic: boolean;
  /** A phrase that follows "because". */
  reason: string;
}

/** The part of the data status that only the owning node knows. */
export interface OwnedDataStatus {
  wantedCopies: number;
  minCopies: number;
  copies: CopyStatus[];
  fileCount: number;
  bytes: number;
  /** The largest files. */
  files: DataFile[];
  /** Set if there were too many files to list in time. The three fields above then cover only some of them. */
  isPartial?: true;
  /** The files that are not copied while the service runs. */
  unprotected: { path: string; reason: string }[];
  backup: BackupStatus | null;
  /** Present with `stay_up`. */
  failover?: FailoverStatus;
}

/** An owner's summary of a service's data. */
export interface DataSummary {
  service: string;
  epoch: number;
  wantedCopies: number;
  minCopies: number;
  copies: CopyStatus[];
  /** The number of files that are not copied while the service runs. */
  unprotectedCount: number;
  backup: BackupStatus | null;
  /** Set if the service stops without other nodes that could not replace this one, and no setting has chosen that. */
  lacksStayUp?: boolean;
  /** Set for a database server with `open_files` whose files may fail over. */
  server?: { hasImage: boolean };
}

/** One node's role and progress in replicating a service's data. */
export interface NodeDataStatus {
  node: string;
  /**
   * The node's role in replicating the data. A "former owner" has not replicated from a later owner yet; "files" means
   * that its files are not a complete copy.
   */
  role: "owner" | "former owner" | "follower" | "files" | "none";
  /** Set for a service without `[cell.data]`. Each of its nodes is the "owner" of its own folder. */
  isUncopied?: boolean;
  /** Set while the service does not start here, because a restore has not brought all its data back. */
  isUnrestored?: boolean;
  /** The highest ownership epoch and the highest fencing token that the node knows for this data. */
  epoch: number;
  fence: number;
  /** Identifies the data set. The positions of copies with different ids cannot be compared. */
  dataId: string | null;
  /** How far the copy has advanced. Positions are ordered by epoch, then by counter. */
  position: { epoch: number; counter: number; checksum: string } | null;
  /** Why this node does not automatically become the data's owner with its replica. */
  problem: string | null;
  /** The warnings that `cell health` shows about this copy of the data. */
  warnings: string[];
  owned: OwnedDataStatus | null;
  /** Set if the service has a continuous backup. */
  hasBackup?: boolean;
  /** The folders of an image's volumes that have files, such as `volumes/data`. Left out if there are none. */
  filledVolumes?: string[];
}

/** The agent's methods about a service's data and its copies. All throw NOT_FOUND for an unknown service. */
export interface DataApi {
  /** Lists the data that this node owns. Unlike `dataStatus` it reads no folder, so a dashboard may poll it. */
  ownedData(): Promise<DataSummary[]>; // @remote @idempotent
  dataStatus(service: string): Promise<NodeDataStatus>; // @remote @idempotent
  /**
   * Lists, writes and reads at the place of the service's backup, even if the service is stopped. Returns within 10 s:
   * the problem as a phrase that follows "its backup", or null.
   */
  tryBackup(service: string): Promise<string | null>; // @remote @idempotent
  /**
   * Returns when this node's copy last received changes from an owner; null if that is not known. For files from the
   * cluster's backup, it is the time of their state.
   */
  copyReceivedAt(service: string): Promise<Date | null>; // @remote @idempotent
  /**
   * Makes this node the owner of a service's replicated data until the caller ends the stream, even if the service is
   * stopped. The only item says whether the node has become the owner in time.
   */
  holdData(service: string): AsyncGenerator<boolean, void, void>; // @remote
  /**
   * Makes this node's files the authoritative copy of the service's data. `epoch` and `fence` are the highest values
   * that any reachable node reports in `dataStatus`. A service without `[cell.data]` moves here from its lost nodes.
   */
  takeOverData(service: string, epoch: number, fence: number): Promise<void>; // @remote
  /** Lets a service that `isUnrestored` start with the files that it has. */
  acceptUnrestored(service: string): Promise<void>; // @remote @idempotent
}
