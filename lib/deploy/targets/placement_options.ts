import { COPIES_TEXT, UsageError } from "../../base/mod.ts";
import { type ClusterConfig, dataSettings, type ServiceConfig } from "../../package/mod.ts";
import type { DeployOptions, Release } from "../model/mod.ts";
import { sizeOf } from "../packages/mod.ts";

/**
 * Whether a deploy lets the cluster choose the service's nodes. Otherwise the service stays as it is placed, and a new
 * one stays on its first node. Throws UsageError for options that contradict that.
 */
export function hasPlacement({ source, stage }: Release, config: ServiceConfig, options: DeployOptions): boolean {
  const { on, keep, where, replaceAfterMs, spread, instances } = options;
  const hasCopies = dataSettings(config) !== undefined;
  // With `--spread` alone, each node of a role has instances of its own.
  const isAsked = (keep ?? where ?? replaceAfterMs ?? (typeof source === "string" ? spread : undefined)) !== undefined;
  if (on !== undefined) {
    if (hasCopies) {
      throw new UsageError(
        `--on: ${COPIES_TEXT}. --where chooses the nodes of its copies, and cell move the one that runs it`,
      );
    }
    if (!isAsked && stage === undefined && spread === undefined) return false;
    const what = isAsked || spread ? "a service with placement" : "a stage";
    throw new UsageError(
      `--on names a node, but the cluster chooses those of ${what}. To run it there: --where node=${on}`,
    );
  }
  const isInConfig = config.cluster !== undefined || config.scaling?.nearMs !== undefined;
  if (!isAsked && !isInConfig && !hasCopies && stage === undefined) return false;
  if (typeof source !== "string" && source.dismiss !== undefined) {
    throw new UsageError(`${source.name} chooses its members itself, and takes no placement. Give --instances COUNT`);
  }
  if (instances === 0 && !hasCopies) {
    throw new UsageError(
      "--instances 0: a service with placement has at least 1 replica. To run none for now: cell stop SERVICE",
    );
  }
  const size = sizeOf(options, config.cluster);
  const { minReplicas = config.minReplicas, maxReplicas = config.maxReplicas } = options;
  assertWithinBounds(size.keep ?? size.replicas, minReplicas, maxReplicas);
  return true;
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
