/** The parts of the agent that the fleet uses and does not contain. */
import type { KeepRequest } from "../agent_api/mod.ts";
import type { FleetLeases, Release } from "./core/mod.ts";
import type { RuleCheck } from "./kept_scaling.ts";

/** A release, as far as its package and settings go. */
export interface Shipment extends Pick<Release, "package" | "settings"> {
  readonly service: string;
  /** The conditions of the service: settings are sealed for nodes that meet them. */
  readonly where: readonly string[];
}

/** Brings packages and sealed settings to the nodes that need them. */
export interface CargoSeam {
  /**
   * Runs on the writer before it publishes a release: stores the package on enough nodes, and seals the settings.
   * `shipment.settings` are those that the release continues, `current` those of the release that runs; they differ in a
   * rollback. `env` replaces the environment. Returns the hash of the new settings, the same one if nothing has changed.
   */
  prepare(
    shipment: Shipment,
    change: { readonly env: Readonly<Record<string, string>> | undefined; readonly current: string | undefined },
  ): Promise<string | undefined>;
  /**
   * Runs on a holder before it starts a release: fetches the package and the settings. Returns the variables to store with
   * the local release. An error skips the node, which tries again later.
   */
  obtain(shipment: Shipment): Promise<Readonly<Record<string, string>>>;
  /** Tells all releases that the cluster remembers, whenever they or the nodes have changed. */
  retain(shipments: readonly Shipment[]): void;
}

/** Decides whether this node may run the instance of an `exactly-one` service. */
export interface LeaseSeam extends FleetLeases {
  /** Throws FAILED_PRECONDITION where the cluster has no Raft store. */
  assertPossible(service: string): Promise<void>;
}

/** The checks of a deploy, and the services of this node. */
export interface DeploySeam {
  /** Checks a request as a deploy to one node does. Returns the species of its package. */
  inspect(request: KeepRequest): Promise<string>;
  /** The check of scaling rules against the code of a package. */
  ruleCheck(service: string, sha256: string): Promise<RuleCheck>;
  /** Throws FAILED_PRECONDITION when the package breaks the callers of `current`, or of a deployment that it takes over. */
  assertCompatible(request: KeepRequest, current: Release | undefined): Promise<void>;
  /** The variables of a service that was deployed here by hand. */
  environmentOf(service: string): Readonly<Record<string, string>> | undefined;
  /** Whether a service has files in `data/`. */
  hasData(service: string): boolean;
  /** All services that are deployed here. */
  names(): string[];
}
