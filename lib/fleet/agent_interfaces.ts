/** The interfaces through which the fleet, the cluster's service scheduler, uses the rest of the agent. */
import type { KeepRequest } from "../service/agent_api/mod.ts";
import type { FleetLeases, ListedName, Release, SecretChange, Sizing } from "./core/mod.ts";
import type { RuleCheck } from "./deploy_scaling_rules.ts";

/** Identifies the package and the sealed settings of a release. */
export interface ReleaseArtifacts extends Pick<Release, "package" | "settings"> {
  readonly service: string;
  /** The service's placement conditions. Settings are encrypted for the nodes that meet them. */
  readonly where: readonly string[];
  /** Whether this release is restored if the release on trial fails. */
  readonly isFallback?: boolean;
}

/** The settings of a release that is ready to be published. */
export interface PreparedSettings {
  /** The hash of the settings. It stays the same if the settings are unchanged. */
  readonly settings: string | undefined;
  /** Warnings for the user, such as that too few nodes have the package. */
  readonly warnings: readonly string[];
}

/** A service that a node has run as its own, in the cluster's terms. */
export interface Adoption {
  /** Its releases, newest first, with their settings sealed for this node. */
  readonly releases: readonly Omit<Release, "id">[];
  /** The numbers of the releases that run beside the newest one, newest first. */
  readonly beside: readonly number[];
  readonly sizing: Pick<Sizing, "minReplicas" | "maxReplicas" | "idleMs" | "policy" | "isFixed">;
}

/** Transfers the packages and encrypted settings of releases to the nodes that need them. */
export interface ArtifactsPort {
  /**
   * Stores the package on enough nodes and seals the settings. The writing node calls this before it publishes a
   * release. `release.settings` are the settings that the new release starts from. `current` is the cluster's current
   * release: undefined for a first release, and with different settings in a rollback. `env` replaces the environment.
   */
  prepare(
    release: ReleaseArtifacts,
    change: { readonly env: Readonly<Record<string, string>> | undefined; readonly current: Release | undefined },
  ): Promise<PreparedSettings>;
  /** Lists the secrets of a release. Throws UNAVAILABLE if no reachable node has its settings. */
  listedSecrets(release: ReleaseArtifacts): Promise<readonly ListedName[]>;
  /** Like `prepare`, but applies `changes` to the release's secrets. */
  merge(release: ReleaseArtifacts, changes: readonly SecretChange[]): Promise<PreparedSettings>;
  /** Reports whether the secrets of `release` differ from those of `before`. */
  changesSecrets(service: string, release: Release, before: Release | undefined): Promise<boolean>;
  /**
   * Ends the pending state of secrets that were set before a service's first deploy. `release` is the id of the first
   * release, which has used them; undefined means that the service was removed.
   */
  endWaiting(service: string, release?: string): void;
  /** Fetches the package and the settings before this node starts a release. An error skips the node, which tries again later. */
  obtain(release: ReleaseArtifacts): Promise<void>;
  /** Sets the releases whose artifacts must be kept. Called whenever the releases or the nodes change. */
  retain(releases: readonly ReleaseArtifacts[]): void;
}

/** Decides whether this node may run the instance of an `exactly-one` service. */
export interface LeasePort extends FleetLeases {
  /** Throws FAILED_PRECONDITION where the cluster has no Raft store. */
  assertPossible(service: string): Promise<void>;
}

/** Gives the fleet the agent's deploy checks, and information about locally deployed services. */
export interface DeployPort {
  /**
   * Returns the request with the confined form of its package, if a limited person makes it, the service is confined,
   * or a first release would get such a person's secrets or files. Throws PERMISSION_DENIED for what such a release may not have.
   */
  confine(request: KeepRequest): Promise<KeepRequest>;
  /** Throws PERMISSION_DENIED if a limited person releases an image that may be another application's. */
  assertOwnImages(sha256: string): Promise<void>;
  /** Returns the confined form of an earlier release's package. Fetches the package. Throws like `confine`. */
  confineEarlier(service: string, sha256: string): Promise<string>;
  /** Whether the first release of a name would get a limited person's secrets or files. */
  hasLeftovers(service: string): boolean;
  /** See `markLeftFiles`. */
  markLeftFiles(service: string, before: "release" | "removal"): void;
  /** Whether a package has the mark of `confine`. Fetches the package. */
  isConfined(service: string, sha256: string): Promise<boolean>;
  /**
   * Validates a cluster-wide deploy like that of a node's own service. Returns the package's species, the hash of its
   * API.
   */
  inspect(request: KeepRequest): Promise<string>;
  /**
   * Throws unless this node can run the release of a service that is pinned to it, with the variables `env` if they
   * change. Returns warnings.
   */
  checkHere(request: KeepRequest, env: KeepRequest["env"]): Promise<string[]>;
  /**
   * Returns all variables of a request's release, or undefined if they stay, and lines for the user. `tried` is the
   * release that it continues; without one, it continues this node's own service.
   */
  variablesOf(
    request: KeepRequest,
    tried: Release | undefined,
  ): Promise<{ readonly env: KeepRequest["env"]; readonly warnings: readonly string[] }>;
  /** The conditions that a node has to meet to run a release, with `env` in place of its variables. Fetches the package. */
  conditionsOf(release: Omit<ReleaseArtifacts, "where">, env?: KeepRequest["env"]): Promise<string[]>;
  /**
   * Returns the package `earlier` with the stricter protections of the `present` packages, and lines that name them.
   * Fetches the packages.
   */
  protect(
    service: string,
    earlier: string,
    present: readonly string[],
  ): Promise<{ package: string; warnings: string[] }>;
  /**
   * Throws ALREADY_EXISTS if the package claims an HTTP host and path that belong to a service outside `takesFrom`, and
   * PERMISSION_DENIED if a limited person would get a part of somebody else's host.
   */
  assertHostsFree(service: string, sha256: string, takesFrom: readonly string[] | "siblings"): Promise<void>;
  /** Returns a function that checks scaling rules against the package's code. */
  ruleCheck(service: string, sha256: string): Promise<RuleCheck>;
  /**
   * Throws FAILED_PRECONDITION if the package would break the callers of a release in `running` (newest first). If
   * `running` is empty, checks against the node's own service that the package takes over.
   */
  assertCompatible(request: KeepRequest, running: readonly Release[]): Promise<void>;
  /**
   * Returns the hash of the local release's encrypted settings. `isMarked` is true if the cluster placed that release
   * here.
   */
  sealedOf(service: string): { readonly settings: string; readonly isMarked: boolean } | undefined;
  /**
   * Searches a service's folder on another node, or else on this one, and returns the path of a data file in it, or
   * null. With `sha256`, the files that this package declares disposable do not count.
   */
  dataFile(service: string, node?: string, sha256?: string): Promise<string | null>;
  /** Whether a service has data here. Unlike `dataFile`, it does not search a large folder again. */
  hasData(service: string): Promise<boolean>;
  /** All services that are deployed here. */
  names(): string[];
}
