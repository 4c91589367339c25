/**
 * The agent's methods for the cluster's services: part of `AgentMethods`.
 */
import type { ScaledDeployRequest } from "./supervision_api.ts";
import type { Finding } from "./findings_api.ts";

/** How many replicas the cluster keeps. */
export type Keep = number | "every-node" | "exactly-one";

/** The kind of failure domain that replicas are spread over. */
export type Spread = "region" | "zone" | "node";

/**
 * A request to deploy a service to the cluster. Omitted settings stay unchanged. `replicas: N` means the same as `keep:
 * N`.
 */
export interface KeepRequest extends ScaledDeployRequest {
  /**
   * The id of a node for a service without placement, which stays on its nodes: its first one, or a further one.
   * `replicas` then counts that node's instances.
   */
  node?: string;
  keep?: Keep;
  spread?: Spread;
  /** Conditions on the labels of a node: "key=value" or "key!=value". */
  where?: string[];
  /**
   * How long the cluster waits for an unreachable node before it starts that node's replicas elsewhere; null to wait
   * forever.
   */
  replaceAfterMs?: number | null;
  /** Allows `where` conditions that move the service off a node although its files stay behind there. */
  leaveData?: boolean;
  /** Leaves the service stopped. The release starts, and runs its `before_release`, at the next restart. */
  isStopped?: boolean;
  /**
   * Services of the same application whose HTTP host names this release may also claim. It gets those requests once the
   * other services give the names up.
   */
  takesHostsFrom?: string[];
  /** The share of the cluster's calls that the release gets for `observeMs`, before it rolls out: above 0, at most 1. */
  canary?: number | undefined;
}

/** A change of a pinned service on one of its nodes. A number is the count of its instances there. */
export type NodeChange = number | "stop" | "restart" | "remove";

/** The result of `keep` and `rollback`. */
export interface KeepAnswer {
  service: string;
  release: number;
  /** See `KeptRelease.id`. */
  id: string;
  species: string;
  /**
   * "created": the cluster did not maintain this service before. "swapping": a new release rolls out. "configured":
   * only its replica or placement settings changed.
   */
  action: "created" | "swapping" | "configured" | "unchanged";
  /** The release whose code a rollback brings back. */
  again: number | null;
  /** Lines for the user, such as that too few nodes hold the package. */
  warnings: string[];
}

/** One entry in a service's release history. */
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

/** The state of one node's replicas of a service of the cluster. */
export interface KeptHolder {
  node: string;
  nodeId: string;
  state: HolderState;
  /** Why the node is skipped, has failed, or is waited for. */
  reason: string | null;
  /** The number of replicas assigned to the node. */
  wanted: number;
  /** Instances that answer calls. */
  up: number;
  /** The release that the node runs; null for none, and for one that was deployed directly to that node. */
  release: number | null;
  /** Whether the service has files in the node's `data/`. */
  hasData: boolean;
  /** Whether the service was deployed directly to this node before the cluster took over managing it. */
  isTakenOver: boolean;
  /** For a missing node, the time until its replicas are replaced. Null for never, and in every other state. */
  replacedInMs: number | null;
  /**
   * If the cluster started this replica to be near its callers, describes the calls that caused it. Set only by
   * `FleetApi.fleet`.
   */
  near?: string;
}

/** A node that gets no replica of a service. */
export interface UnfitNode {
  node: string;
  /** The reason, as a phrase that follows the node's name: "is drained", "has capacity 0". */
  reason: string;
}

/** A change to a service that was overridden by a concurrent change. */
export interface LostChange {
  /** The name of the node where it was made. */
  node: string;
  /** Describes the change, such as "release 4" or "keep 5". */
  change: string;
  at: Date;
}

/** This node's view of a service of the cluster. */
export interface KeptService {
  name: string;
  /** The service's stage; absent in production. */
  stage?: string;
  /** Set if the service has no placement, and stays on the nodes where it was deployed. */
  isPinned?: true;
  /** The milliseconds for which its last change left it without an instance on the answering node, if it did. */
  gapMs?: number;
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
  /** The release that should be running; null if the first release failed and was undone. */
  release: number | null;
  isRollingOut: boolean;
  /** The remembered releases, newest first: at most five, plus one that is rolling out. */
  releases: KeptRelease[];
  /** The older schema versions (species) that still run beside `release`, newest first; absent if there are none. */
  oldSpecies?: { species: string; release: number }[];
  /** The share of the calls that `release` gets, while it is a canary. */
  canary?: number;
  /** The last release, if it was undone. */
  undone: UndoneRelease | null;
  /** The nodes that run the service or should, sorted by name. */
  holders: KeptHolder[];
  /**
   * The nodes to which the service was deployed directly instead of by the cluster, sorted. While `release` is null,
   * those deployments keep running.
   */
  byHand: string[];
  unfit: UnfitNode[];
  /** The nodes that may run it, and that get its changes only by bundles; absent if there are none. */
  bundleNodes?: string[];
  conflicts: LostChange[];
  /**
   * For a single replica with local files, the node that has them, if the service would wait indefinitely for that node
   * instead of failing over. It is also set while the node is up.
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
  /** The `problems` with their codes. Absent if there are none. */
  findings?: Finding[];
  /** Notices that are not failures: a conflict, an undone release, a replacement that started without data. */
  notes: string[];
}

/** A cluster member, with the properties that decide which replicas are placed on it. */
export interface FleetNode {
  name: string;
  id: string;
  isLive: boolean;
  /**
   * Whether the cluster can place replicas on the node. Until its settings have arrived, the
   * following fields are empty.
   */
  canKeep: boolean;
  labels: { [key: string]: string };
  capacity: number;
  managers: string[];
  /** The node's gossip preset. */
  preset: string;
  isDrained: boolean;
}

/** The numbers of replicated service and node records that this agent has rejected since it started, by reason. */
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

/** The desired and the actual state of the cluster's services. */
export interface FleetStatus {
  /** The cluster's services, sorted by name. */
  services: KeptService[];
  /** The nodes, sorted by name. */
  nodes: FleetNode[];
  refused: RecordRefusals;
}

/** A progress report while the cluster applies a change to a service, such as a deploy. */
export interface KeptProgress {
  /** True on the last step, when no more progress is expected soon. `service` then shows the result. */
  isSettled: boolean;
  /** The service's state; null once it is removed and no live node runs it. */
  service: KeptService | null;
}

/** The nodes on which a service is deployed or has files, whether the cluster or a user placed it there. */
export interface Whereabouts {
  /** A message that names the unreachable node for which the service is waiting; null if it is not waiting. */
  absence: string | null;
  /** The live nodes on which it is deployed, sorted. */
  deployedOn: string[];
  /**
   * The nodes that have the files which the service used last, sorted; empty if this node is one of them. Files of a
   * node's own service count unless this node has it too.
   */
  filesOn: string[];
  /** Whether it has files in `data/` on this node. */
  hasFilesHere?: boolean;
  /** Set if a deploy can pin the service to this node. Otherwise the name is, or would be, the node's own. */
  canPin?: true;
  /** The service's stage. It is still set after the service is removed, because its processes may still be stopping. */
  stage?: string;
}

/** A progress report while services are moved off a node. */
export interface DrainProgress {
  /** Services with placement that still run on the node. The last step has none. */
  remaining: string[];
  /** Its own services, and those without placement: a drain leaves them alone. */
  byHand: string[];
}

/** How the outside reaches a node. */
export interface NodeExposure {
  node: string;
  /** Whether the node has a public gateway. */
  isPublic: boolean;
  /** A text that is equal for the nodes behind one router; null for a node that is behind none. */
  router: string | null;
}

/**
 * The methods of the service `nucleus` that are about the cluster's services. For such a service, `deploy`, `scale`,
 * `stop`, `restart`, `remove` and `follow` also apply to the whole cluster.
 */
export interface FleetApi {
  /** All services and nodes. */
  fleet(): Promise<FleetStatus>; // @remote @idempotent
  /** Says of each node whether it is public, and behind which router it is. */
  nodeExposures(): Promise<NodeExposure[]>; // @remote @idempotent
  /** Returns the ids of the nodes that come and go: laptops, and nodes that this agent has seen return repeatedly. */
  intermittentNodes(): Promise<string[]>; // @remote @idempotent
  /** Returns the state of a service of the cluster; null for any other name. */
  kept(service: string): Promise<KeptService | null>; // @remote @idempotent
  /** Returns where a service is deployed and has files, according to the nodes' records. */
  whereabouts(service: string): Promise<Whereabouts>; // @remote @idempotent
  /**
   * Returns a failure `reason` that this node has reported for a service, followed by the failed instance's last log
   * lines; null if it has none. The status replicated to all nodes has only the first line, since a log may contain
   * secrets.
   */
  keptFailure(service: string, reason: string): Promise<string | null>; // @remote @idempotent
  /**
   * Deploys a service to the cluster, or changes its replica settings. The package must be in this node's `packages/`.
   * Throws FAILED_PRECONDITION with `data.unfit` when no node can run it, and as `deploy` does when the schema breaks
   * callers.
   */
  keep(request: KeepRequest): Promise<KeepAnswer>; // @remote
  /**
   * Returns the release history of a service that is deployed to this node alone, newest first. Empty for any other
   * service.
   */
  releases(service: string): Promise<KeptRelease[]>; // @remote @idempotent
  /**
   * Brings back the code of an earlier release under a new number, by default of the one before. Also for a service that is
   * deployed on this node alone. Of the present and the earlier protections it keeps the stricter. Throws NOT_FOUND.
   */
  rollback(service: string, to?: number): Promise<KeepAnswer>; // @remote
  /**
   * Brings back exactly the release before the newest one, for a deploy that has found it crashing after its trial.
   * Throws ABORTED unless the newest release has the package `sha256`, and like `rollback`.
   */
  undoRelease(service: string, sha256: string): Promise<KeepAnswer>; // @remote
  /**
   * Changes a pinned service on the node with the id `node`. Only that node's agent can restart running instances.
   * Throws NOT_FOUND unless the service is pinned to the node, and FAILED_PRECONDITION for the removal of its last one.
   */
  changeOn(service: string, node: string, change: NodeChange): Promise<void>; // @remote
  /** Gives the replicas of one node to another. Throws FAILED_PRECONDITION where data would stay behind, or `to` does not fit. */
  move(service: string, from: string, to: string, leaveData: boolean): Promise<void>; // @remote
  /**
   * Streams the progress of a cluster-wide change to a service until it has settled. An undone release and a skipped
   * node are results, not errors.
   */
  followKept(service: string): AsyncGenerator<KeptProgress, void, void>; // @remote
  /**
   * Moves the replicas that the cluster placed on this node to other nodes, and accepts no new ones. Throws
   * FAILED_PRECONDITION if data would stay behind, and with `data.unfit` if no other node has capacity.
   */
  drain(leaveData: boolean): AsyncGenerator<DrainProgress, void, void>; // @remote
  /** Ends a drain, so that the cluster may place replicas on this node again. */
  undrain(): Promise<void>; // @remote @idempotent
}
