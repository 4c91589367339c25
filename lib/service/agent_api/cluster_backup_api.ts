/** The agent's methods for `cell backup --to`: part of `AgentMethods`. No answer contains a key or a credential. */

/** The keys of the node that writes the cluster's backup, in hexadecimal. They follow from the user's key. */
export interface WriterKeys {
  publicKey: string;
  /** The keys of the services' data follow from it. It does not open the node's files. */
  secret: string;
}

/** The place of the cluster's backup. */
export interface ClusterBackupRequest {
  /** `s3://BUCKET/PREFIX`, or the absolute path of a folder on the node. */
  place: string;
  /** The S3 settings. */
  variables: { [name: string]: string };
  /** Null keeps the keys of the present place. */
  keys: WriterKeys | null;
}

/** The state of the cluster's backup. */
export interface ClusterBackupStatus {
  place: string;
  /** The name of the node that writes it. */
  node: string;
  /** Null unless that node answers. */
  written: {
    /** The backup has all changes of that node from before this time. Each service's data has a time of its own. */
    completeAt: Date | null;
    /** A phrase that follows "the cluster's backup". */
    problem: string | null;
    /** The services whose data it covers. */
    services: string[];
    /** One phrase for each thing that it lacks: "the files of web, which has no [cell.data]". */
    uncovered: string[];
  } | null;
}

/** Starts, stops and describes the cluster's backup. */
export interface ClusterBackupApi {
  /** Null if the cluster has none. */
  clusterBackup(): Promise<ClusterBackupStatus | null>; // @remote @idempotent
  /**
   * Makes this node the writer, or changes its credentials. A trial only checks the place. Throws ALREADY_EXISTS for the
   * place of another backup, and FAILED_PRECONDITION on a node that is no authority.
   */
  startClusterBackup(request: ClusterBackupRequest, isTrial: boolean): Promise<void>; // @remote
  /** Leaves the place as it is. */
  stopClusterBackup(): Promise<void>; // @remote @idempotent
}
