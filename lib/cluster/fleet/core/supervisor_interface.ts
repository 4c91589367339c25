import type { Canary } from "./canary.ts";
import type { CopyHint, Release, VersionId } from "./record_types.ts";

/** A service as this node has it. */
export interface LocalState {
  /** The release that is active; `NO_VERSION` for one that was deployed by hand. */
  readonly active: VersionId;
  /** The cluster's number of it; 0 for one that was deployed by hand. */
  readonly number: number;
  /** The kept release that is on trial here. */
  readonly candidate: VersionId | undefined;
  /** The kept releases here that cannot start, because their `before_release` has not succeeded. @default none */
  readonly awaitingBeforeRelease?: readonly VersionId[];
  readonly replicas: number;
  /** Instances that answer calls. */
  readonly up: number;
  /** Whether the active release has all its instances, or sleeps or is stopped as asked. */
  readonly isUp: boolean;
  /** Whether no instance is starting or ending. */
  readonly isSettled: boolean;
  readonly isStopped: boolean;
  /** Whether the agent has not started it since it began, because its release may be an old one. */
  readonly isHeldBack: boolean;
  /** Why the last order has not worked. `isOfNode`: the machine is at fault, not the code. */
  readonly failure: { readonly reason: string; readonly isOfNode: boolean } | undefined;
  /** Whether the node remembers a deployment by hand that a kept release has changed. */
  readonly canGoBack: boolean;
  readonly hasData: boolean;
  /** Whether it is a part of Cell, such as the store. */
  readonly isRole: boolean;
  /** When the node got the service, in milliseconds since 1970. */
  readonly createdAtMs: number;
}

/** How a service shall run on this node. */
export interface Order {
  readonly release: Release;
  /** The old species that run beside it, newest first. */
  readonly beside: readonly Release[];
  /** See `Plan.maySpeciesSleep`. */
  readonly maySpeciesSleep: boolean;
  /** Set if the release is to begin as a canary. */
  readonly canary: Canary | undefined;
  readonly where: readonly string[];
  /** How long a new release is watched beside the old one. */
  readonly observeMs: number;
  readonly replicas: number;
  readonly minReplicas: number | undefined;
  readonly maxReplicas: number | undefined;
  readonly idleMs: number | undefined;
  readonly isStopped: boolean;
  /** Whether its instance needs the lease. */
  readonly isLeased: boolean;
  /** Whether all instances are replaced by fresh ones. */
  readonly isRestart: boolean;
  /** This node runs the `before_release` of the release, or waits for another node, or knows of its success. */
  readonly beforeRelease?: "due" | "awaited" | "done" | undefined;
}

/**
 * Why a kept service ends on a node.
 *
 * - "moved": other nodes run it. A deployment by hand ends too.
 * - "undone": its first release has failed. A deployment by hand goes on, or comes back.
 * - "removed": by `cell rm`. The logs go too; a deployment by hand that still runs goes on.
 */
export type Ending = "moved" | "undone" | "removed";

/** This node's supervisor. `done` is called later, with the reason if the node could not do it. */
export interface SupervisorPort {
  /** Undefined for a name that is not deployed here. */
  view(service: string): LocalState | undefined;
  /** The names that are deployed here, or have a folder in `data/`. */
  names(): string[];
  /** Whether a service has files in `data/`, deployed or not. */
  hasData(service: string): boolean;
  /** Makes the order durable, and begins it. Carrying out an order twice changes nothing but a restart. */
  carryOut(service: string, order: Order, done: (trouble: string | undefined) => void): void;
  /** Ends and forgets a service; its data stays. */
  remove(service: string, ending: Ending, done: (trouble: string | undefined) => void): void;
  /** The take-over of a service is final: its deployment by hand is forgotten. */
  endTakeover(service: string): void;
  /** Starts a service that was held back, as it is. */
  resume(service: string): void;
}

/** The leases of `exactly-one` services. */
export interface FleetLeases {
  /** Tells whether this node is chosen to own the lease. */
  want(service: string, isWanted: boolean): void;
  /** `Fleet.requestReconcile` is to be called when this changes. */
  holds(service: string): boolean;
  /** Why the lease cannot be had, for `cell health --all`. */
  problem(service: string): string | undefined;
  /** This node's copy of a service's data, from the agent's start on. A change needs `Fleet.requestReconcile`. */
  copyOf?(service: string): CopyHint | undefined;
  /** Whether this node still verifies its copy, so that the owner has to keep the lease. A change needs the same. */
  isPreparing?(service: string): boolean;
}
