/** The parts that `Ownership` joins. They are declared by their shape, so that this folder imports no code with I/O. */
import type { CopyHint, Exemption, LeaseState, PlacementView } from "../../fleet/core/mod.ts";
import type { WriteCoverage } from "../../service/agent_api/mod.ts";

/** The argument of `Replica.place`. */
export type Placement = "chosen" | "elsewhere" | "unused";

/** This node's leases; see `LeaseManager`. */
export interface ServiceLeases {
  want(service: string, isWanted: boolean): void;
  exempt(service: string, exemption: Exemption | undefined): void;
  leaseState(service: string): LeaseState;
  fenceOf(service: string): number | undefined;
  isIdle(service: string): boolean;
  problem(service: string): string | undefined;
}

/** This node's copy of a service's data. */
export interface Copy {
  /** The path of the data folder, for messages. */
  readonly folder: string;
  /** See `Replica`. */
  readonly replica: {
    readonly owner: object | undefined;
    readonly follower: { readonly ownerSilenceMs: number };
    readonly wantsLease: boolean;
    readonly mayRun: boolean;
    readonly mustStay: boolean;
    readonly mustAskStore: boolean;
    readonly isOvertaken: boolean;
    readonly exemption: Exemption | undefined;
    readonly isPreparing: boolean;
    readonly isLastOwner: boolean;
    readonly problem: string | undefined;
    readonly hint: CopyHint | undefined;
    place(placement: Placement): void;
    wake(): void;
    sync(fence: number): Promise<WriteCoverage>;
    leave(timeoutMs: number): Promise<void>;
  };
  /** See `FolderCopy`. */
  readonly disk: {
    readonly state: {
      readonly role: "follower" | "owner" | "released" | "detached";
      readonly reservation?: object | undefined;
    } | undefined;
    isIntact(): boolean;
    detach(): void;
  };
  /** Whether the folder has files of the service. */
  hasFiles(): boolean;
  /** Whether the last restore has filled the folder, and neither the folder nor the home has traces of a copy. */
  isRestored(): boolean;
  /** Whether a command is replacing the files. */
  isReplacing(): boolean;
}

/** The durable fences of the services that `LoneNode` has exempted from their leases. */
export interface LoneFences {
  readonly all: ReadonlyMap<string, number>;
  /** Stores or deletes a fence. If the disk fails, the service has none. */
  set(service: string, fence: number | undefined): void;
}

/** The dependencies of `Ownership`. */
export interface OwnershipPorts {
  /** Call `Ownership.onLeaseChange` when a lease changes. */
  readonly leases: ServiceLeases;
  readonly loneFences: LoneFences;
  /** See `Cluster.isAlone`. Call `Ownership.review` when it changes. */
  isAlone(): boolean | undefined;
  /** Whether this node has left its cluster, or was removed. Call `Ownership.review` when it changes. */
  hasDeparted(): boolean;
  /** Undefined while the cluster's records are not loaded. Call `Ownership.review` when they change. */
  placement(): PlacementView | undefined;
  /** The copies by service. Call `Ownership.review` after adding or dropping one. */
  copies(): ReadonlyMap<string, Copy>;
  /** Whether a `cell exec` or a `before_release` of the service runs on this node. */
  hasTask(service: string): boolean;
  /** Asks for a copy to be added. That may happen later. */
  addCopy(service: string): void;
  /** See `FleetCore.requestReconcile`. */
  requestReconcile(service: string): void;
}
