import type { Capture } from "../../data/capture/mod.ts";
import type { OwnerRecord } from "../../data/replication/mod.ts";
import type { DataSettings } from "../../package/mod.ts";

/** A service's data while this node owns it. */
export interface OwnedData extends Pick<OwnerRecord, "dataId" | "epoch"> {
  readonly service: string;
  readonly folder: string;
  readonly capture: Capture;
  readonly ended: AbortSignal;
  settings(): DataSettings;
  /** Whether old generations of the backup may be deleted; see `BackupSource`. */
  mayPrune(): boolean;
  /**
   * Stops the service and runs `work` on its data folder, which then has no SQLite `-wal` files; see
   * `Replica.replaceFiles`. This `OwnedData` is no longer valid afterwards.
   */
  replaceFiles(work: () => Promise<void>): Promise<void>;
}
