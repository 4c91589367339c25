import type { ClusterPlaces } from "../../backup/cluster/mod.ts";
import type { Cluster } from "../../cluster/mod.ts";
import type { Fleet } from "../../fleet/mod.ts";
import type { LocalServices } from "../services/mod.ts";
import type { SecretsSource } from "./backups.ts";

/** The parts of the agent that data replication uses. */
export interface DataOptions {
  readonly local: LocalServices;
  readonly cluster: Cluster;
  fleet(): Fleet;
  /** Decrypts the variables and secrets of a release. `sealed` is the hash of the encrypted settings. */
  openSettings(service: string, sealed: string): Readonly<Record<string, string>>;
  /** See `BackedUpSecrets`. */
  generatedSecrets(service: string): SecretsSource;
  /** See `KeptImages.delaysMove`. */
  awaitsImage(service: string): boolean;
  readonly places: () => ClusterPlaces;
  /** See `ServiceFiles.hasData`. */
  hasData(service: string): boolean | undefined;
  /** See `DesiredStateEditor.takeOver`. */
  moveHere(service: string): Promise<void>;
  /** See `RestoredNode.startWait`. */
  restoreWait(service: string, sha256: string): Promise<void> | undefined;
  /** The time of the backup's state that the last restore has put into a service's folder. */
  restoredDataAt(service: string): Date | undefined;
  log(line: string): void;
}
