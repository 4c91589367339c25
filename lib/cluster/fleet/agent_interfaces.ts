/** The parts of the agent that the fleet uses and does not contain. */
import type { KeepRequest } from "../../service/agent_api/mod.ts";
import type { FleetLeases, ListedName, Release, SecretChange } from "./core/mod.ts";
import type { RuleCheck } from "./deploy_scaling_rules.ts";

/** A release, as far as its package and settings go. */
export interface ReleaseArtifacts extends Pick<Release, "package" | "settings"> {
  readonly service: string;
  /** The conditions of the service: settings are sealed for nodes that meet them. */
  readonly where: readonly string[];
  /** Whether this release comes back if the one on trial fails. */
  readonly isFallback?: boolean;
}

/** The settings of a release that is ready to be published. */
export interface PreparedSettings {
  /** Their hash: the same one as before if nothing has changed. */
  readonly settings: string | undefined;
  /** For the user, such as that too few nodes hold the package. */
  readonly warnings: readonly string[];
}

/** Brings packages and sealed settings to the nodes that need them. */
export interface ArtifactsPort {
  /**
   * Runs on the writer before it publishes a release: stores the package on enough nodes, and seals the settings.
   * `release.settings` are those that the release continues. `current` is the cluster's release: undefined for a first
   * release, and with other settings in a rollback. `env` replaces the environment.
   */
  prepare(
    release: ReleaseArtifacts,
    change: { readonly env: Readonly<Record<string, string>> | undefined; readonly current: Release | undefined },
  ): Promise<PreparedSettings>;
  /** The secrets of a release. Throws UNAVAILABLE if no node that answers has its settings. */
  listedSecrets(release: ReleaseArtifacts): Promise<readonly ListedName[]>;
  /** As `prepare`, for the settings of a release with these changes of secrets. */
  merge(release: ReleaseArtifacts, changes: readonly SecretChange[]): Promise<PreparedSettings>;
  /** Whether a release has other secrets than the one before it. */
  changesSecrets(service: string, release: Release, before: Release | undefined): Promise<boolean>;
  /** Ends the wait of the secrets for a new service: its first release has this id, or without one the service was removed. */
  endWaiting(service: string, release?: string): void;
  /** Fetches the package and the settings before this node starts a release. An error skips the node, which tries again later. */
  obtain(release: ReleaseArtifacts): Promise<void>;
  /** Tells all releases that the cluster remembers, whenever they or the nodes have changed. */
  retain(releases: readonly ReleaseArtifacts[]): void;
}

/** Decides whether this node may run the instance of an `exactly-one` service. */
export interface LeasePort extends FleetLeases {
  /** Throws FAILED_PRECONDITION where the cluster has no Raft store. */
  assertPossible(service: string): Promise<void>;
}

/** The checks of a deploy, and the services of this node. */
export interface DeployPort {
  /** Checks a request as a deploy to one node does. Returns the species of its package. */
  inspect(request: KeepRequest): Promise<string>;
  /** The conditions that a node has to meet to run a release, with `env` in place of its variables. Fetches the package. */
  conditionsOf(release: Omit<ReleaseArtifacts, "where">, env?: KeepRequest["env"]): Promise<string[]>;
  /** Throws ALREADY_EXISTS if a package claims a host and path of another service than those of `takesFrom`. */
  assertHostsFree(service: string, sha256: string, takesFrom: readonly string[] | "siblings"): Promise<void>;
  /** The check of scaling rules against the code of a package. */
  ruleCheck(service: string, sha256: string): Promise<RuleCheck>;
  /**
   * Throws FAILED_PRECONDITION if the package breaks the callers of one of the releases `running`, which come newest first. If
   * that list is empty, it checks the callers of the deployment by hand that the package takes over.
   */
  assertCompatible(request: KeepRequest, running: readonly Release[]): Promise<void>;
  /** The variables of a service that was deployed here by hand; undefined if it has none beside its sealed settings. */
  environmentOf(service: string): Readonly<Record<string, string>> | undefined;
  /** The sealed settings of the release that runs here, and whether the fleet has started it. */
  sealedOf(service: string): { readonly settings: string; readonly isMarked: boolean } | undefined;
  /** Whether a service has files in `data/`. */
  hasData(service: string): boolean;
  /** All services that are deployed here. */
  names(): string[];
}
