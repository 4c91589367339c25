import type { Cluster } from "../../../cluster/mod.ts";
import type { ArtifactManager } from "../../../fleet/artifacts/mod.ts";
import type { Fleet, GrantVersion } from "../../../fleet/mod.ts";
import type { Platform } from "../../../image/format/mod.ts";
import type { ReleaseImage } from "../../../package/mod.ts";
import type { FolderProgress } from "../../../service/agent_api/mod.ts";
import type { StateStore } from "../../../state/mod.ts";

/** The parts of the agent that the writer reads. */
export interface SurveyedNode {
  readonly store: StateStore;
  readonly cluster: Cluster;
  readonly fleet: Fleet;
  readonly artifacts: ArtifactManager;
  /** The newest version of each person's grant. */
  grants(): GrantVersion[];
  /** Whether a service has files of its own on this node. */
  hasData(service: string): boolean;
  /** Whether this node has a copy of a service's `[cell.data]`. */
  hasCopy(service: string): boolean;
  /** How far the backup of each folder of this node has come. */
  progress(): Promise<FolderProgress[]>;
  /** Gets the blobs of an image for these platforms, without unpacking them. */
  downloadImage(image: ReleaseImage, platforms: readonly Platform[]): Promise<void>;
}
