/** The agent's methods that tell what a deploy would change: part of `AgentMethods`. None of them changes a service. */
import type { CapsidSettings } from "../../host/sandbox/mod.ts";
import type { KeepRequest } from "./fleet_api.ts";
import type { InstallRequest } from "./registry_api.ts";
import type { ScaledDeployRequest } from "./supervision_api.ts";

/** The placeholder in a `DeployChange` for a setting of a package that the agent cannot read. */
export const UNKNOWN_VALUE = "(unknown)";

/** One thing that a deploy changes. */
export interface DeployChange {
  /** "package", "instances", "sandbox", "env.NAME", or a key of cell.toml below `[cell]`, such as "access.allow". */
  key: string;
  /** The old value in cell.toml syntax; null if it is not set. A variable's value is never shown. */
  before: string | null;
  after: string | null;
}

/** The effect that a deploy would have. */
export interface DeployPreview {
  service: string;
  /** Whether it would be the first release of this name. */
  isNew: boolean;
  changes: DeployChange[];
  /** Lines for the user, such as that a secret wins over a variable. */
  warnings?: string[];
  /** The sandbox warnings that the deploy would return. */
  sandboxWarnings?: string[];
  /** For a deploy to one node, whether the service has failed there, so that no instance is up. */
  isDown?: boolean;
  /** The name of the built-in role, if the service is one. */
  role?: string;
  /**
   * For a built-in role, the boolean environment variables that the deploy would loosen: from true to unset or false, or from unset to false.
   */
  turnsOff?: string[];
  /** For a rollback, the earlier species, and the paths of its types that do not fit the present release's callers. */
  breaks?: { species: string; paths: string[] };
  /** If other code replaces a release with workflows, the new `KeyedService.workflows` as JSON. See `RunsApi.runMisfits`. */
  nextWorkflows?: string;
  /** If the agent would confine the release, the hash that its package has with that mark. */
  confinedPackage?: string;
}

/** The settings that restrict a service: its access list and its sandbox. */
export interface ServiceGuards {
  allow?: string[];
  capsid?: CapsidSettings;
}

/**
 * Dry runs of deploys. Each throws the validation errors of the real deploy. The package must be in the node's
 * `packages/`.
 */
export interface PreviewApi {
  previewDeploy(request: ScaledDeployRequest, canaryShare?: number): Promise<DeployPreview>; // @remote @idempotent
  previewKeep(request: KeepRequest): Promise<DeployPreview>; // @remote @idempotent
  previewInstall(requests: InstallRequest[]): Promise<DeployPreview[]>; // @remote @idempotent
  /** The changes of `FleetApi.rollback` to the package's settings and to the variables. Throws NOT_FOUND as that does. */
  previewRollback(service: string, to?: number): Promise<DeployPreview>; // @remote @idempotent
  /**
   * Returns the access list and sandbox settings of a service's newest release. Null unless the service belongs to the
   * cluster, or was deployed to this node from files.
   */
  guards(service: string): Promise<ServiceGuards | null>; // @remote @idempotent
  /** Returns one line for each sandbox setting of a service's newest release that this node cannot enforce. */
  sandboxWarnings(service: string): Promise<string[]>; // @remote @idempotent
}
