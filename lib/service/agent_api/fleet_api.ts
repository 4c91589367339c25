/** The agent's methods for kept services: part of `AgentMethods`. */
import type { ScaledDeployRequest } from "./supervision_api.ts";

/** How many replicas the cluster keeps. */
export type Keep = number | "every-node" | "exactly-one";

/** The kind of failure domain that replicas are spread over. */
export type Spread = "region" | "zone" | "node";

/** A deploy to the cluster. A setting that is not given stays as it is. `replicas` counts as a number in `keep`. */
export interface KeepRequest extends ScaledDeployRequest {
  keep?: Keep;
  spread?: Spread;
  /** Conditions on the labels of a node: "key=value" or "key!=value". */
  where?: string[];
  /** How long a missing node is waited for; null for ever. */
  replaceAfterMs?: number | null;
  /** Allows conditions that take the service off a node with its data. */
  leaveData?: boolean;
  /** Services of the same application whose hosts the release may claim. It gets their requests once they give the hosts up. */
  takesHostsFrom?: string[];
  /** The share of the cluster's calls that the release gets for `observeMs`, before it rolls out: above 0, at most 1. */
  canary?: number | undefined;
}

/** The result of `keep` and `rollback`. */
export interface KeepAnswer {
  service: string;
  release: number;
  /** See `KeptRelease.id`. */
  id: string;
  species: string;
  /** "created": the name was not kept before. "swapping": a new release rolls out. "configured": only its size changed. */
  action: "created" | "swapping" | "configured" | "unchanged";
  /** The release whose code a rollback brings back. */
  again: number | null;
  /** Lines for the user, such as that too few nodes hold the package. */
  warnings: string[];
}

/** One of the releases that the cluster remembers. */
export interface KeptRelease {
  number: number;
  /** Tells apart two releases that were made at the same time, and so have one number. */
  id: string;
  species: string;
  /** SHA-256 of the package. */
  package: string;
  createdAt: Date;
  /** The release whose code a rollback brought back under this number. */
  again: number | null;
}

/** A release that failed on one node and was given up on all. */
export interface UndoneRelease {
  release: number;
  /** The name of the node where it failed. */
  node: string;
  reason: string;
}

/**
 * - "up": the node runs its share of the current release, or lets it sleep.
 * - "waiting": its turn in the roll-out has not come, or the lease is another node's.
 * - "starting": it fetches, starts or observes the current release.
 * - "skipped": the node cannot take the release now, such as with a full disk, or is silent. It tries again.
 * - "failed": the code fails there.
 * - "missing": the node is off, and its replicas are not replaced yet.
 * - "leaving": the node has no share any more, and ends its instances when the others are up.
 */
export type HolderState = "up" | "waiting" | "starting" | "skipped" | "failed" | "missing" | "leaving" | "stopped";

/** A node's part in a kept service. */
export interface KeptHolder {
  node: string;
  nodeId: string;
  state: HolderState;
  /** Why the node is skipped, has failed, or is waited for. */
  reason: string | null;
  /** Its share of the replicas. */
  wanted: number;
  /** Instances that answer calls. */
  up: number;
  /** The release that it runs; null for none, and for one that was deployed by hand. */
  release: number | null;
  /** Whether the service has files in the node's `data/`. */
  hasData: boolean;
  /** Whether the name was deployed there by hand before it was kept. */
  isTakenOver: boolean;
  /** For a missing node, the time until its replicas are replaced. Null for never, and in every other state. */
  replacedInMs: number | null;
  /** For a near replica, describes the calls that it was started for. Set only by `FleetApi.fleet`. */
  near?: string;
}

/** A node that gets no replica of a service. */
export interface UnfitNode {
  node: string;
  /** The reason, as a phrase that follows the node's name: "is drained", "has capacity 0". */
  reason: string;
}

/** A change that lost against another one made at the same time. */
export interface LostChange {
  /** The name of the node where it was made. */
  node: string;
  /** Describes the change, such as "release 4" or "keep 5". */
  change: string;
  at: Date;
}

/** A kept service, as this node knows it. */
export interface KeptService {
  name: string;
  /** The service's stage; absent in production. */
  stage?: string;
  keep: Keep;
  spread: Spread;
  where: string[];
  replaceAfterMs: number | null;
  minReplicas: number | null;
  maxReplicas: number | null;
  isStopped: boolean;
  /** The desired replica count in the whole cluster. */
  wanted: number;
  /** Instances that answer on live nodes, of any release. */
  up: number;
  /** The release that shall run; null when the first one was undone. */
  release: number | null;
  isRollingOut: boolean;
  /** The remembered releases, newest first: at most five, plus one that is rolling out. */
  releases: KeptRelease[];
  /** The species that run beside that of `release`, newest first; absent if there is none. */
  oldSpecies?: { species: string; release: number }[];
  /** The share of the calls that `release` gets, while it is a canary. */
  canary?: number;
  /** The last release, if it was undone. */
  undone: UndoneRelease | null;
  /** The nodes that run the service or should, sorted by name. */
  holders: KeptHolder[];
  /** The nodes on which the name was deployed by hand, sorted. While `release` is null, those deployments go on. */
  byHand: string[];
  unfit: UnfitNode[];
  conflicts: LostChange[];
  /**
   * For a single replica with files, the node that has them, if the service would wait for that node indefinitely. It
   * is also set while the node is up.
   */
  waitsFor?: string;
  /** For a service with `[cell.data]`, the nodes that report a copy, and whether each considers it current. */
  copies?: { node: string; nodeId: string; isLive: boolean; isCurrent: boolean }[];
  /** The `problems` that concern files: the service waits for their node, or two sets of files have diverged. */
  fileProblems?: string[];
  /**
   * One line for each difference from the desired state, without the service's name: "cid is missing, replaced in 12
   * s".
   */
  problems: string[];
  /** Notices that are not failures: a conflict, an undone release, a replacement that started without data. */
  notes: string[];
}

/** A member, as placement sees it. */
export interface FleetNode {
  name: string;
  id: string;
  isLive: boolean;
  /**
   * Whether the node can run kept services. If it is too old and has published no record, the following fields are
   * empty.
   */
  canKeep: boolean;
  labels: { [key: string]: string };
  capacity: number;
  managers: string[];
  /** The node's gossip preset. */
  preset: string;
  isDrained: boolean;
}

/** Records that this agent has dropped since it began, by reason. */
export interface RecordRefusals {
  malformed: number;
  oversized: number;
  forged: number;
  future: number;
  /** The records whose writer was removed or is not a member. */
  stranger: number;
  /** The records that exceeded the table's capacity. */
  surplus: number;
}

/** The desired and the actual state of the cluster's kept services. */
export interface FleetStatus {
  /** The kept services, sorted by name. */
  services: KeptService[];
  /** The nodes, sorted by name. */
  nodes: FleetNode[];
  refused: RecordRefusals;
}

/** One step of a change to a kept service. */
export interface KeptProgress {
  /** True on the last step, when no more progress is expected soon. `service` then shows the result. */
  isSettled: boolean;
  /** The service's state; null once it is removed and no live node runs it. */
  service: KeptService | null;
}

/** Where a name is deployed and has files, kept or not. */
export interface Whereabouts {
  /** A sentence with the node that the service waits for; null unless it waits. */
  absence: string | null;
  /** The live nodes on which it is deployed, sorted. */
  deployedOn: string[];
  /**
   * The nodes with files that it used last, sorted. Files of a deployment by hand count unless this node has such a deployment too.
   * Empty if this node has such files.
   */
  filesOn: string[];
  /** Whether it has files in `data/` on this node. */
  hasFilesHere?: boolean;
  /** Its stage, also after its removal: its processes may still be ending. */
  stage?: string;
}

/** One step of a drain. */
export interface DrainProgress {
  /** Kept services that still run on the node. The last step has none. */
  remaining: string[];
  /** Services that were deployed there by hand: a drain leaves them alone. */
  byHand: string[];
}

/**
 * The methods of the service `nucleus` that are about kept services. For a kept service, `deploy`, `scale`, `stop`,
 * `restart`, `remove` and `follow` also apply to the whole cluster.
 */
export interface FleetApi {
  /** All kept services and nodes. */
  fleet(): Promise<FleetStatus>; // @remote @idempotent
  /** One kept service; null for a name that is not kept. */
  kept(service: string): Promise<KeptService | null>; // @remote @idempotent
  /** Returns where a service is deployed and has files, according to the nodes' records. */
  whereabouts(service: string): Promise<Whereabouts>; // @remote @idempotent
  /**
   * A reason that this node has reported for a kept service, followed by the last lines of the instance; null if it has none.
   * Records go to all nodes and have only the first line, since a log may have secrets.
   */
  keptFailure(service: string, reason: string): Promise<string | null>; // @remote @idempotent
  /**
   * Records a release or a size for the whole cluster; the package is in `packages/` of this node. Throws
   * FAILED_PRECONDITION with `data.unfit` when no node fits, and as `deploy` does when the schema breaks callers.
   */
  keep(request: KeepRequest): Promise<KeepAnswer>; // @remote
  /** The releases that this node remembers of a service that is deployed here and not kept, newest first; else none. */
  releases(service: string): Promise<KeptRelease[]>; // @remote @idempotent
  /**
   * Brings back the code of an earlier release under a new number, by default of the one before. Also for a service that is
   * deployed on this node alone. Throws NOT_FOUND.
   */
  rollback(service: string, to?: number): Promise<KeepAnswer>; // @remote
  /** Gives the replicas of one node to another. Throws FAILED_PRECONDITION where data would stay behind, or `to` does not fit. */
  move(service: string, from: string, to: string, leaveData: boolean): Promise<void>; // @remote
  /** The steps of a kept service until it has settled. An undone release and a skipped node are results, not errors. */
  followKept(service: string): AsyncGenerator<KeptProgress, void, void>; // @remote
  /**
   * Moves the kept services off this node, which takes no more. Throws FAILED_PRECONDITION where data would stay behind, and
   * with `data.unfit` where no other node has room.
   */
  drain(leaveData: boolean): AsyncGenerator<DrainProgress, void, void>; // @remote
  /** Lets this node take kept services again. */
  undrain(): Promise<void>; // @remote @idempotent
}
