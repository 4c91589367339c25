import type { Origin } from "../../service/agent_api/mod.ts";
import type { ScalingRules } from "../../service/scaling_rules/mod.ts";
import type { SwapMode } from "../core/mod.ts";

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
  /** How its releases replace each other, as cell.toml has said or the supervisor has found out. */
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

/** The states that a service may go back to. */
export interface EarlierStates {
  /** The settings that are restored if the candidate fails. */
  readonly beforeTrial?: StoredSettings | undefined;
  /** The deployment by hand that a first kept release replaces, until that has passed on all nodes. */
  readonly beforeTakeover?: Deployment | undefined;
  /** The releases that `cell rollback` can bring back, the last replaced one first. The cluster remembers kept ones. */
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

/** The package, variables and marks of a release. */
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
   * The cluster's number and id of a kept release. The node's own numbers only grow, so they differ from the cluster's after an
   * undone release and after a take-over.
   */
  readonly kept?: { readonly number: number; readonly id: string } | undefined;
  /**
   * Set until `before_release` has succeeded, and blocks all instances. It is "due" on this node, "awaited" from
   * another, or has failed.
   */
  readonly beforeRelease?: "due" | "awaited" | { readonly failure: string } | undefined;
  /** Set if the service is kept as `exactly-one`: its worker runs only while the node has the lease. */
  readonly isLeased?: true | undefined;
  /** The number of the release whose code and variables it repeats: after a rollback, or with other secrets. */
  readonly again?: number | undefined;
  /** The swap mode from before this kept release. It is restored if the cluster undoes the release. */
  readonly swapBefore?: SwapMode | undefined;
  /** The hash of its sealed settings. The agent opens them for each worker that it starts. */
  readonly sealed?: string | undefined;
  /**
   * The origin of a release that was installed from a registry. It sees only its own files, and its package cannot
   * widen its sandbox.
   */
  readonly origin?: Origin | undefined;
  /** The share of calls that it gets as a canary, and the releases that it replaces. A kept one also names their species. */
  readonly canary?:
    | { readonly share: number; readonly replaces: readonly number[]; readonly species?: string }
    | undefined;
  /** Set for an old species of a kept service that sleeps while it has no calls. */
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
  /** The release gets this number unless it has been given out before. @default 1 */
  readonly numberMin?: number;
}

/** The code and trial settings of a new candidate release. */
export interface NewCandidate extends NewRelease {
  readonly parallel: boolean;
  readonly observeMs: number;
}
