/** The agent's methods that tell what a deploy would change: part of `AgentMethods`. None of them changes a service. */
import type { CapsidSettings } from "../../host/sandbox/mod.ts";
import type { KeepRequest } from "./fleet_api.ts";
import type { InstallRequest } from "./registry_api.ts";
import type { ScaledDeployRequest } from "./supervision_api.ts";

/** Stands in a `DeployChange` for a setting of a package that the agent cannot read. */
export const UNKNOWN_VALUE = "(unknown)";

/** One thing that a deploy changes. */
export interface DeployChange {
  /** "package", "instances", "sandbox", "env.NAME", or a key of cell.toml below `[cell]`, such as "access.allow". */
  key: string;
  /** As cell.toml would have it; null where it is not set. A variable's value is never shown. */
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
  /** As the answer of the deploy would have them. */
  sandboxWarnings?: string[];
  /** Of a deploy to one node: whether a new release would start beside the one that runs. */
  isSwap?: boolean;
  /** Set if the service plays a role. */
  role?: string;
  /** Of a role: the variables that are true now, and would be false or not set. */
  turnsOff?: string[];
}

/** The settings that close a service. */
export interface ServiceGuards {
  allow?: string[];
  capsid?: CapsidSettings;
}

/** Each preview throws what the deploy would throw before it changes anything. The package is in `packages/` of the node. */
export interface PreviewApi {
  previewDeploy(request: ScaledDeployRequest, canaryShare?: number): Promise<DeployPreview>; // @remote @idempotent
  previewKeep(request: KeepRequest): Promise<DeployPreview>; // @remote @idempotent
  previewInstall(requests: InstallRequest[]): Promise<DeployPreview[]>; // @remote @idempotent
  /** The changes of `FleetApi.rollback` to the package's settings and to the variables. Throws NOT_FOUND as that does. */
  previewRollback(service: string, to?: number): Promise<DeployPreview>; // @remote @idempotent
  /** The guards of the newest release of a service that is kept, or deployed here from files; null for any other name. */
  guards(service: string): Promise<ServiceGuards | null>; // @remote @idempotent
  /** The wishes of a service's newest release for its sandbox that this node does not meet, one line each. */
  sandboxWarnings(service: string): Promise<string[]>; // @remote @idempotent
}
