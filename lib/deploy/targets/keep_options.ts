import { UsageError } from "../../base/mod.ts";
import { type ClusterConfig, dataSettings, type ServiceConfig } from "../../package/mod.ts";
import type { DeployOptions, Release } from "../model/mod.ts";
import { sizeOf } from "../packages/mod.ts";

/** Throws UsageError if the cluster cannot keep the release with these options. */
export function assertClusterOptions({ source }: Release, config: ServiceConfig, options: DeployOptions): void {
  if (typeof source !== "string" && source.dismiss !== undefined) {
    throw new UsageError(`${source.name} chooses its members itself, and cannot be kept. Give --instances COUNT`);
  }
  if (options.instances === 0 && dataSettings(config) === undefined) {
    throw new UsageError(
      "--instances 0: a kept service has at least 1 replica. To run none for now: cell stop SERVICE",
    );
  }
  const { keep, replicas } = sizeOf(options, config.cluster);
  assertWithinBounds(
    keep ?? replicas,
    options.minReplicas ?? config.minReplicas,
    options.maxReplicas ?? config.maxReplicas,
  );
}

/**
 * Throws UsageError if `--where` or `--replace-after` is given. They apply only to a service that the cluster manages
 * (`--keep`).
 */
export function assertNoKeepOptions({ where, replaceAfterMs }: ClusterConfig): void {
  const stray = where !== undefined ? "--where" : replaceAfterMs !== undefined ? "--replace-after" : undefined;
  if (stray !== undefined) throw new UsageError(`${stray} is for a service that the cluster keeps: add --keep COUNT`);
}

function assertWithinBounds(keep: ClusterConfig["keep"], min: number | undefined, max: number | undefined): void {
  if (keep === "exactly-one" && Math.max(min ?? 1, max ?? 1) > 1) {
    throw new UsageError("--keep exactly-one allows no minimum or maximum above 1");
  }
  if (typeof keep !== "number") return;
  if (min !== undefined && keep < min) {
    throw new UsageError(
      `--keep ${keep} is less than the minimum, ${min}, of --min or of min_replicas in cell.toml: give --keep ${min}`,
    );
  }
  if (max !== undefined && keep > max) throw new UsageError(`--keep ${keep} is more than the maximum, ${max}`);
}
