import type { CopyHint, Release, VersionId } from "./record_types.ts";

/** The state of a service on this node. */
export interface LocalState {
  /** The id of the active release; `NO_VERSION` for a node's own service. */
  readonly active: VersionId;
  /** The cluster-wide number of the active release; 0 for a node's own release. */
  readonly number: number;
  /** The id of the cluster's release that this node has started but not yet promoted. */
  readonly candidate: VersionId | undefined;
  /** The cluster's releases here that cannot start, because their `before_release` has not succeeded. @default none */
  readonly awaitingBeforeRelease?: readonly VersionId[];
  readonly replicas: number;
  /** The number of instances that answer calls. */
  readonly up: number;
  /** Whether the active release has all its instances, or sleeps or is stopped as asked. */
  readonly isUp: boolean;
  /** Whether no instance is starting or ending. */
  readonly isSettled: boolean;
  readonly isStopped: boolean;
  /**
   * Whether the agent has delayed starting the service since its own start, because the local release may be outdated.
   */
  readonly isHeldBack: boolean;
  /**
   * Why the supervisor could not carry out the last `Order`. `isOfNode` is true if the machine is at fault, and not the
   * service's code.
   */
  readonly failure: { readonly reason: string; readonly isOfNode: boolean } | undefined;
  /** Whether the node can still restore the node's own service that a release of the cluster took over. */
  readonly canGoBack: boolean;
  /** See `SupervisorPort.hasData`. */
  readonly hasData: boolean | undefined;
  /** Whether the service is a built-in role of Cell, such as the store. */
  readonly isRole: boolean;
  /** When the node got the service, in milliseconds since 1970. */
  readonly createdAtMs: number;
}

/** The cluster's instruction to this node's supervisor: which release of a service to run, and with which settings. */
export interface Order {
  readonly release: Release;
  /** The releases of earlier API versions (old species) that run beside `release`, newest first. */
  readonly beside: readonly Release[];
  /** Set if the release is to begin as a canary. */
  readonly canary: Canary | undefined;
  readonly where: readonly string[];
  /** Whether the release has `[cell.data]`. */
  readonly hasCopies: boolean;
  /** How long a new release is watched beside the old one. */
  readonly observeMs: number;
  readonly replicas: number;
  readonly minReplicas: number | undefined;
  readonly maxReplicas: number | undefined;
  readonly idleMs: number | undefined;
  readonly isStopped: boolean;
  /** Whether the instance may run only while this node holds the service's `exactly-one` lease. */
  readonly isLeased: boolean;
  /** Whether callers wait for an `exactly-one` service whose lease no node has. False for a release on trial. */
  readonly isFailover?: boolean;
  /** Whether all instances are replaced by fresh ones. */
  readonly isRestart: boolean;
  /** The state of the release's `before_release` hook: "due" on this node, "awaited" from another node, or "done". */
  readonly beforeRelease?: "due" | "awaited" | "done" | undefined;
}

/**
 * Why the cluster removes a service from a node.
 *
 * - "moved": other nodes run it. The node's own service of that name is removed too.
 * - "undone": its first release has failed. A node's own service keeps running, or is restored.
 * - "removed": by `cell rm`. The logs are deleted too; a node's own service that still runs keeps running.
 */
export type Ending = "moved" | "undone" | "removed";

/**
 * The fleet's interface to this node's supervisor. Each `done` callback is called asynchronously, with a reason on
 * failure.
 */
export interface SupervisorPort {
  /** Returns the local state of a service, or undefined if it is not deployed here. */
  view(service: string): LocalState | undefined;
  /** The names that are deployed here, or have a folder in `data/`. */
  names(): string[];
  /** Whether a service has data in `data/`, deployed or not. Undefined until its first search has ended. */
  hasData(service: string): boolean | undefined;
  /** Returns the placement conditions of a release's package; undefined if this node does not have the package. */
  conditionsOf?(release: Release): readonly string[] | undefined;
  /** Persists the order and starts applying it. Idempotent, except for restarts. */
  carryOut(service: string, order: Order, done: (trouble: string | undefined) => void): void;
  /** Ends and forgets a service; its data stays. */
  remove(service: string, ending: Ending, done: (trouble: string | undefined) => void): void;
  /**
   * Discards the node's own service that was saved when the cluster took the service over, so that the node can no
   * longer go back to it.
   */
  endTakeover(service: string): void;
  /**
   * Starts, with its local release, a service whose start the agent had delayed until the cluster's records arrived.
   */
  resume(service: string): void;
  /** Records that this node can run only `replicas` instances of a pinned service, such as for a port they all need. */
  limit?(service: string, replicas: number): void;
}

/** The leases of `exactly-one` services. */
export interface FleetLeases {
  /** Sets whether this node should acquire the service's lease. */
  want(service: string, isWanted: boolean): void;
  /**
   * Reports whether this node owns the lease. The implementation must call `Fleet.requestReconcile` when this changes.
   */
  holds(service: string): boolean;
  /** Why the lease cannot be had, for `cell health --all`. */
  problem(service: string): string | undefined;
  /**
   * Returns the state of this node's copy of a service's data, available from the agent's start. Call
   * `Fleet.requestReconcile` when it changes.
   */
  copyOf?(service: string): CopyHint | undefined;
  /**
   * Reports whether this node is still verifying its copy of the service's data. Until it has finished, the data's
   * current owner has to keep the lease. Call `Fleet.requestReconcile` when this changes.
   */
  isPreparing?(service: string): boolean;
  /** Whether a restore or a push is replacing the service's data on this node. */
  isReplacing?(service: string): boolean;
  /** Whether a command or a long call uses the service's data on this node, so that a move would interrupt it. */
  isInUse?(service: string): boolean;
  /** Whether this node's ownership of the data has ended without a release, so that its files may lack writes. */
  isInterrupted?(service: string): boolean;
  /** Whether the Raft store has confirmed that no other node has owned the data after this one. */
  isLastOwner?(service: string): boolean;
  /** Returns why the release on trial can never start on this node's data, so that it has to be undone. */
  trialFailure?(service: string): string | undefined;
  /**
   * Asks the Raft store whether no node has the lease of a service of which this node has a copy. `done` is called
   * asynchronously, with false if the store does not answer.
   */
  askIsFree?(service: string, done: (isFree: boolean) => void): void;
  /** How long this node's copy of the data has not heard from its owner; 0 unless it was in sync. */
  ownerSilenceMs?(service: string): number;
}

/** A release that gets only a share of the cluster's calls. */
export interface Canary {
  readonly share: number;
  readonly release: Release;
  readonly replaces: Release;
}
