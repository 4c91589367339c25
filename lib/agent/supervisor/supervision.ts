import type { Variables } from "../../fleet/artifacts/mod.ts";
import type { RoleEntry } from "../../service/role/mod.ts";
import type { ScalingOptions } from "../autoscaler/mod.ts";
import type { Effect, Failure, InstanceId, SupervisorCore } from "../core/mod.ts";
import type { DeployedServices } from "../deployed/mod.ts";
import type { ImageWaits, NodeImages } from "../images/mod.ts";
import type { ProcessManager, ReleaseSandboxes } from "../process/mod.ts";
import type { ReleaseCode, StateStore, StoredRelease, StoredService } from "../../state/mod.ts";
import type { BeforeReleaseRuns, TaskLeases, Tasks } from "../tasks/mod.ts";
import type { ListingConflicts } from "./listing_conflicts.ts";
import type { MachineStalls } from "./machine_stalls.ts";
import type { OomGuard } from "./oom_guard.ts";
import type { ProgressFollowers } from "./progress_followers.ts";
import type { RecentCrashes } from "./recent_crashes.ts";
import type { RestartCounts } from "./restart_counts.ts";
import type { ServiceErrors } from "./service_errors.ts";
import type { UsedServiceWaits } from "./used_service_waits.ts";
import { type HostPathWaits } from "./host_path_waits.ts";

/** The dependencies and options of `Supervisor`. */
export interface SupervisorOptions extends ScalingOptions {
  readonly store: StateStore;
  readonly images: NodeImages;
  /** The roles that run inside this process. */
  readonly inProcessRoles: readonly RoleEntry[];
  /** Whether a service is to be ignored, as if it were not deployed. */
  readonly isOff: (service: StoredService) => boolean;
  /** Returns the environment variables for a worker of a release. If it throws, the worker's start fails. */
  environmentOf?(service: string, release: ReleaseCode): Variables;
  /** Returns the variables of a release, without its secrets. Throws if this node cannot read them. */
  readonly variablesOf?: (service: string, release: ReleaseCode) => Variables;
  leases?(): TaskLeases;
  /** The packages of a service's releases in the cluster, the newest first; undefined while they are not known. */
  readonly keptPackages?: (service: string) => readonly string[] | undefined;
  /** Whether another node has an instance of a service that answers. */
  isUpElsewhere?(service: string): boolean;
  /** Called after a service was reloaded from the store. */
  onReloaded(service: string): void;
  /** Called after an event concerning an instance of the service. */
  onEvent?(service: string): void;
  /** Called after a worker has exited, for whatever reason. */
  onExit?(id: InstanceId, pid: number): void;
  /** Called after an instance has ended unasked. */
  onCrash?(id: InstanceId, release: StoredRelease, reason: string): void;
  /** Called after a release has failed its trial. */
  onAborted?(service: string, release: StoredRelease, failure: Failure): void;
  /** Called after effects were applied, when services or instances may have changed. */
  onApplied?(): void;
  readonly workerCommand: readonly string[];
  readonly sandboxes: ReleaseSandboxes | undefined;
}

/** The effect of one kind. */
export type EffectOf<Kind extends Effect["kind"]> = Extract<Effect, { kind: Kind }>;

/** The parts of `Supervisor` that the other files of this folder use to perform effects and to handle exits. */
export interface Supervision {
  readonly options: SupervisorOptions;
  readonly core: SupervisorCore;
  readonly deployed: DeployedServices;
  readonly processes: ProcessManager;
  readonly tasks: Tasks;
  readonly followers: ProgressFollowers;
  readonly imageWaits: ImageWaits;
  readonly hostPathWaits: HostPathWaits;
  readonly errors: ServiceErrors;
  readonly restarts: RestartCounts;
  readonly crashes: RecentCrashes;
  readonly listings: ListingConflicts;
  readonly memory: OomGuard;
  readonly stalls: MachineStalls;
  readonly usedServices: UsedServiceWaits;
  /** Undefined until the supervisor has begun. */
  readonly beforeRelease: BeforeReleaseRuns | undefined;
  readonly isEnding: boolean;
  now(): number;
  apply(effects: readonly Effect[]): void;
  attempt(what: string, work: () => void): void;
  reload(service: string): void;
  passSpec(service: StoredService): void;
  refreshSpec(service: string): void;
  showFiles(service: string, starting?: number): void;
  lacksLease(service: string, release: ReleaseCode | undefined): boolean;
}
