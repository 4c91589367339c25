import type { Origin } from "../service/agent_api/mod.ts";
import type { ScalingRules, SwapMode } from "../service/scaling_rules/mod.ts";

/** The settings of a service that apply to all its releases. */
export interface StoredSettings {
  readonly replicas: number;
  readonly minReplicas: number;
  readonly maxReplicas?: number | undefined;
  readonly idleMs: number;
  readonly rules: ScalingRules;
  /**
   * The `replicas` from before `cell scale` fixed the count of an autoscaled service; undefined unless the count is
   * fixed.
   */
  readonly fixedAfter?: number | undefined;
  /**
   * Whether new instances start beside the old ones or after them, as set in cell.toml or learned from a resource
   * conflict.
   */
  readonly swap: SwapMode;
  readonly stopped: boolean;
}

/** One service that is deployed. */
export interface StoredService extends StoredSettings {
  readonly name: string;
  readonly createdAt: Date;
  /** The active releases and the candidate, ordered by number. */
  readonly releases: readonly StoredRelease[];
  /** Why the last candidate was aborted. A new candidate clears it. */
  readonly failure: string | undefined;
  readonly earlier: EarlierStates;
}

/** A service's earlier settings and releases, which are kept so that a failed deploy or a rollback can restore them. */
export interface EarlierStates {
  /** The settings that are restored if the candidate fails. */
  readonly beforeTrial?: StoredSettings | undefined;
  /**
   * The node's own service that the first cluster-wide release replaces. Stored until that release has passed on
   * all nodes.
   */
  readonly beforeTakeover?: Deployment | undefined;
  /**
   * The releases that `cell rollback` can restore, most recently replaced first. The history of the cluster's service
   * is in the cluster's records instead.
   */
  readonly replaced?: readonly RememberedRelease[] | undefined;
}

/** A release, and the settings that a rollback brings back with it. */
export interface RememberedRelease extends ReleaseCode, Pick<StoredSettings, "rules" | "swap"> {
  readonly number: number;
  readonly createdAtMs: number;
}

/** Releases, and the settings under which they ran. */
export interface Deployment {
  readonly settings: StoredSettings;
  readonly releases: readonly (ReleaseCode & { readonly number: number })[];
}

/** The package, environment variables and other stored facts (`ReleaseMarks`) of a release. */
export interface ReleaseCode {
  /** The SHA-256 of the package. */
  readonly package: string;
  readonly species: string;
  /** The environment variables. They belong to the release, so a wrong value is rolled back with it. */
  readonly env: { readonly [name: string]: string };
  readonly marks: ReleaseMarks;
}

/** The facts that the agent stores with a release, beside its code and its variables. */
export interface ReleaseMarks {
  /**
   * The cluster-wide number and id of a release that the cluster placed here. Local release numbers only grow, so they
   * differ from the cluster's after a rollback or a takeover.
   */
  readonly kept?: { readonly number: number; readonly id: string } | undefined;
  /**
   * Set until `before_release` has succeeded, and blocks all instances. It is "due" on this node, "awaited" from
   * another, or has failed.
   */
  readonly beforeRelease?: "due" | "awaited" | { readonly failure: string } | undefined;
  /** Set once `before_release` has succeeded on this node. The backup has the data from before it at `restoreAtMs`. */
  readonly migrated?: { readonly restoreAtMs?: number | undefined } | undefined;
  /** Set if the service is `exactly-one`: its worker runs only while the node has the lease. */
  readonly isLeased?: true | undefined;
  /**
   * The number of the earlier release whose code and variables this one reuses, after a rollback or a change of
   * secrets.
   */
  readonly again?: number | undefined;
  /**
   * The service's swap mode before this cluster-wide release was deployed. It is restored if the cluster undoes the
   * release.
   */
  readonly swapBefore?: SwapMode | undefined;
  /**
   * The hash of the release's encrypted variables and secrets. The agent decrypts them for each worker that it starts.
   */
  readonly sealed?: string | undefined;
  /**
   * The origin of a release that was installed from a registry. It sees only its own files, and its package cannot
   * widen its sandbox.
   */
  readonly origin?: Origin | undefined;
  /**
   * Set for a canary: its share of the calls, and the releases that it replaces. In a cluster-wide deploy, `species` is
   * the API version of those releases.
   */
  readonly canary?:
    | { readonly share: number; readonly replaces: readonly number[]; readonly species?: string }
    | undefined;
  /** Set for a release of an earlier API version (an old species) whose instances stop while it has no calls. */
  readonly maySleep?: true | undefined;
  /**
   * Set if the service was deployed before Cell had a sandbox. It runs without one until its package has
   * `[cell.capsid]`.
   */
  readonly predatesSandbox?: true | undefined;
}

/** One version of a service's code. */
export interface StoredRelease extends ReleaseCode {
  /** The release number, which starts at 1 and only grows. */
  readonly number: number;
  /** A candidate becomes active when its instances have proved healthy. */
  readonly role: "active" | "candidate";
  /** For a candidate, whether all active releases keep running after its promotion. */
  readonly parallel: boolean;
  /** For a candidate, how long it runs side by side with the old release. */
  readonly observeMs: number;
  readonly createdAt: Date;
}

/** The code of a first release. */
export interface NewRelease extends ReleaseCode {
  /** The lowest number that the new release may get. It gets a higher one if this number was used before. @default 1 */
  readonly numberMin?: number;
}

/** The code and trial settings of a new candidate release. */
export interface NewCandidate extends NewRelease {
  readonly parallel: boolean;
  readonly observeMs: number;
}

/** A service with the highest number that one of its releases has ever had. */
export type NumberedService = StoredService & { readonly lastRelease: number };
