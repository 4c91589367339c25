import type { BackupPlace, Pace } from "../../data/backup/mod.ts";
import type { Capture } from "../../data/capture/mod.ts";
import type { OwnerRecord } from "../../data/replication/mod.ts";
import type { DataSettings } from "../../package/mod.ts";

/** A folder that this node backs up. */
export interface BackedUpFolder extends Pick<OwnerRecord, "dataId" | "epoch"> {
  readonly service: string;
  readonly folder: string;
  /** The folder for Cell's own files about it. */
  readonly metaFolder: string;
  readonly capture: Capture;
  readonly pace?: Pace;
  readonly ended: AbortSignal;
  settings(): DataSettings;
  /** Whether old generations of the backup may be deleted; see `BackupSource`. */
  mayPrune(): boolean;
  /** Its part of the cluster's backup; undefined if the cluster has none. */
  clusterPlace(): BackupPlace | undefined;
}

/** A service's data while this node owns it. */
export interface OwnedData extends BackedUpFolder {
  /**
   * Stops the service and runs `work` on its data folder; see `Replica.replaceFiles`.
   * This `OwnedData` is no longer valid afterwards.
   */
  replaceFiles(work: () => Promise<void>): Promise<void>;
}
