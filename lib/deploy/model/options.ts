import type { ClusterConfig, ServiceConfig } from "../../package/mod.ts";

/** The settings and the manner of a release. They have the names of the options of `cell deploy`. */
export interface ReleaseOptions extends Pick<ServiceConfig, "minReplicas" | "maxReplicas" | "idleMs"> {
  instances?: number;
  parallel?: true;
  force?: true;
  /** Takes the image that a tag names now, also for a service with volumes. */
  pull?: true;
  observe?: number;
  canary?: number;
  dryRun?: true;
  detach?: true;
  on?: string | undefined;
}

/** All options of a deploy. */
export interface DeployOptions extends ReleaseOptions, ClusterConfig {
  /** The environment variables that the user gives besides those of cell.toml, if any. */
  variables?: Record<string, string> | undefined;
  /** The variables that lose the value of an earlier deploy. */
  unsetEnv?: string[];
  leaveData?: true;
  /** Set by `cell db upgrade`, which fills the new folder of PostgreSQL itself. */
  movesDatabase?: true;
  /** Removes the services that have left the application. */
  prune?: true;
  /** Allows changes that break only the application's own callers. */
  breaking?: true;
  /** Gives a stage the data of production: as it is now, or as the backups have it for `at`. */
  dataFrom?: "production";
  at?: Date;
  /** The milliseconds after which the nodes remove a stage with its data. */
  expire?: number;
}

/** Where a change is made, and whether to wait for it. */
export interface SettleOptions {
  readonly detach?: true | undefined;
  readonly on?: string | undefined;
}
