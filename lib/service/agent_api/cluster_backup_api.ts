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
  /** The S3 settings. If there are none, the present place keeps its own. */
  variables: { [name: string]: string };
  /** Null keeps the keys of the present place. */
  keys: WriterKeys | null;
  /** Set if `keys` may replace those of the present place. Otherwise other keys are refused with ABORTED. */
  replacesKey?: boolean;
}

/** How far the backup of one folder has come, according to the node that has it. */
export interface FolderProgress {
  service: string;
  /** Set for a folder of the machine that the service may write. */
  hostPath?: string;
  /** The backup has all its writes from before this time. Null until it has a first state. */
  completeAt: Date | null;
  /** A phrase that follows "its backup". */
  problem: string | null;
  /** Set for an image's folder outside of its volumes, which no backup can hold. `hostPath` is its path in the image. */
  isOutsideVolumes?: boolean;
}

/** The node that goes on with the backup while its writer is away. */
export interface DeputyStatus {
  node: string;
  /** Whether it does so now. */
  isActing: boolean;
  /** Why it could not, as a phrase that follows its name. */
  problem: string | null;
}

/** The state of the cluster's backup. */
export interface ClusterBackupStatus {
  place: string;
  /** The name of the node that writes it. */
  node: string;
  deputy?: DeputyStatus;
  /** The folders of the answering node. Set while neither the writer nor a deputy is reachable. */
  ownFolders?: FolderProgress[];
  /** Null unless that node answers, or its deputy acts. */
  written: {
    /** The backup has all changes of the cluster from before this time, with all data. A fault holds it still. */
    completeAt: Date | null;
    /** A phrase that follows "the cluster's backup". */
    problem: string | null;
    /** The services whose data it covers. */
    services: string[];
    /** One phrase for each thing that it lacks: "the code of web, which has not reached vps". */
    uncovered: string[];
    data?: (FolderProgress & { node: string })[];
    /** The host folders and services that the user has excluded. */
    excluded?: string[];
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
  /** Warns of the settings of the bucket that this node writes, in a phrase that follows "the backup"; null if all is well. */
  bucketWarning(): Promise<string | null>; // @remote @idempotent
  /** Names the deputy, or with null none. A trial only checks that the node could be the deputy of `place`. */
  setBackupDeputy(node: string | null, place: string, isTrial: boolean): Promise<void>; // @remote @idempotent
  /** The host folders that the user has neither included nor excluded, with the services that may write them. */
  undecidedFolders(): Promise<{ path: string; services: string[]; isFile?: boolean }[]>; // @remote @idempotent
  /** Records whether the backup is to have a host folder, or may lack another node's own service. */
  chooseForBackup(pathOrService: string, isIncluded: boolean): Promise<void>; // @remote @idempotent
  /** Leaves the place as it is. */
  stopClusterBackup(): Promise<void>; // @remote @idempotent
}
