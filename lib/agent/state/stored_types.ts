import type { Origin } from "../../service/agent_api/mod.ts";
import type { ScalingRules } from "../../service/scaling_rules/mod.ts";
import type { SwapMode } from "../core/mod.ts";

/** How a service is to run, whichever release. */
export interface StoredSettings {
  readonly replicas: number;
  readonly minReplicas: number;
  readonly maxReplicas?: number | undefined;
  readonly idleMs: number;
  readonly rules: ScalingRules;
  /** Present while `cell scale` has fixed the number of a service with rules: its `replicas` before that. */
  readonly fixedAfter?: number | undefined;
  /** How its releases replace each other, as cell.toml has said or the supervisor has found out. */
  readonly swap: SwapMode;
  readonly stopped: boolean;
}

/** One service that is deployed. */
export interface StoredService extends StoredSettings {
  readonly name: string;
  readonly createdAt: Date;
  /** Active and candidate, by number. */
  readonly releases: readonly StoredRelease[];
  /** Why the candidate before was given up; undefined once another one is there. */
  readonly failure: string | undefined;
  readonly earlier: EarlierStates;
}

/** The states that a service may go back to. */
export interface EarlierStates {
  /** The settings that hold again if the candidate fails. */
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
  /** Is given up with the release: a wrong one must not outlive it. */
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
  /** Its `before_release` has not succeeded: this node is to run it, another node is, or it has failed. No instance starts. */
  readonly beforeRelease?: "due" | "awaited" | { readonly failure: string } | undefined;
  /** It is kept as `exactly-one`: its worker runs only while the node has the lease. */
  readonly isLeased?: true | undefined;
  /** The number of the release whose code and variables it repeats: after a rollback, or with other secrets. */
  readonly again?: number | undefined;
  /** The order of swapping before this kept release came. It returns if the cluster undoes the release. */
  readonly swapBefore?: SwapMode | undefined;
  /** The hash of its sealed settings. The agent opens them for each worker that it starts. */
  readonly sealed?: string | undefined;
  /** It was installed from a registry. It sees only its own files, and its package cannot widen its sandbox. */
  readonly origin?: Origin | undefined;
  /** The share of calls that it gets as a canary, and the releases that it replaces. A kept one also names their species. */
  readonly canary?:
    | { readonly share: number; readonly replaces: readonly number[]; readonly species?: string }
    | undefined;
  /** It is an old species of a kept service, and sleeps while nobody calls it. */
  readonly maySleep?: true | undefined;
  /** Its service was deployed before Cell had a sandbox. It runs without one until its package has `[cell.capsid]`. */
  readonly predatesSandbox?: true | undefined;
}

/** One version of a service's code. */
export interface StoredRelease extends ReleaseCode {
  /** From 1; it only grows. */
  readonly number: number;
  /** A candidate becomes active when its instances have proved healthy. */
  readonly role: "active" | "candidate";
  /** Of a candidate: all active releases stay beside it. */
  readonly parallel: boolean;
  /** Of a candidate: how long both run side by side. */
  readonly observeMs: number;
  readonly createdAt: Date;
}

/** The code of a first release. */
export interface NewRelease extends ReleaseCode {
  /** The release gets this number unless it has been given out before. @default 1 */
  readonly numberMin?: number;
}

/** The code of a release that is to prove itself. */
export interface NewCandidate extends NewRelease {
  readonly parallel: boolean;
  readonly observeMs: number;
}
