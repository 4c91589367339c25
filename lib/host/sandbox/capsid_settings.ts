import { CellError, stageSuffix } from "../../base/mod.ts";

/** The values of `[cell.capsid] sandbox`. */
export const SANDBOX_CHOICES = ["auto", "bubblewrap", "landlock", "off", "required"] as const;
/** The values of `[cell.capsid] network`. */
export const NETWORK_CHOICES = ["all", "cluster", "none"] as const;

/** The sandbox that a service asks for. */
export type SandboxChoice = typeof SANDBOX_CHOICES[number];
/**
 * The network access of a service: every address, the services of the cluster, or only the services of its own node.
 */
export type NetworkChoice = typeof NETWORK_CHOICES[number];

/** The most that one instance may use, its children included. A missing field sets no limit. */
export interface ResourceLimits {
  readonly memoryBytes?: number;
  /** The CPU limit as a fraction of one core: 0.5 for "50%". */
  readonly cpuShare?: number;
  readonly processes?: number;
}

/** A service's sandbox settings, `[cell.capsid]`, as stored in its package's manifest. */
export interface CapsidSettings {
  readonly sandbox: SandboxChoice;
  readonly network: NetworkChoice;
  /** Absolute paths that the service may read, beside its package and its data folder. */
  readonly read: readonly string[];
  /** Absolute paths that the service may read and write. */
  readonly write: readonly string[];
  readonly limits: ResourceLimits;
}

/** The settings of an empty `[cell.capsid]` table. */
export const CAPSID_DEFAULTS: CapsidSettings = { sandbox: "auto", network: "all", read: [], write: [], limits: {} };

/** The table of a cell.toml in which the owner widens a service's sandbox. A stage inherits no such setting. */
export function capsidTable(service: string): string {
  const stage = stageSuffix(service);
  return stage === undefined ? "[cell.capsid]" : `[stage.${stage}.${service.slice(0, -`--${stage}`.length)}.capsid]`;
}

/**
 * Validates the sandbox settings in a manifest. Throws INVALID_ARGUMENT if they are not understood, so that the service
 * does not run without its sandbox.
 */
export function parseCapsidSettings(value: unknown): CapsidSettings {
  const { sandbox, network, read, write, limits } = Object(value) as CapsidSettings;
  const { memoryBytes, cpuShare, processes } = Object(limits) as ResourceLimits;
  const numbers = Object.entries({ memoryBytes, cpuShare, processes }).filter(([, limit]) => limit !== undefined);
  const isWhole = SANDBOX_CHOICES.includes(sandbox) && NETWORK_CHOICES.includes(network) &&
    [read, write].every((paths) => Array.isArray(paths) && paths.every(isPath)) &&
    numbers.every(([, limit]) => typeof limit === "number" && limit > 0 && limit <= Number.MAX_SAFE_INTEGER);
  if (isWhole) return { sandbox, network, read, write, limits: Object.fromEntries(numbers) };
  throw new CellError("INVALID_ARGUMENT", "capsid: expected the settings of a sandbox that this version of cell knows");
}

function isPath(path: unknown): boolean {
  return typeof path === "string" && path.startsWith("/") && !path.includes("\0");
}
