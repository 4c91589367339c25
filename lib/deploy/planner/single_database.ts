import { CellError } from "../../base/mod.ts";
import {
  type BuiltPackage,
  type ClusterConfig,
  hasFixedPort,
  ownsDataFolder,
  packageManifest,
  programSettings,
} from "../../package/mod.ts";
import type { DeployOptions } from "../model/mod.ts";

/**
 * Throws FAILED_PRECONDITION if the command line asks for several replicas of a service that may be a database server,
 * and cell.toml does not.
 */
export function assertOneDatabase(
  { service, sha256, config }: BuiltPackage,
  { keep, instances, maxReplicas }: DeployOptions,
): void {
  if (![keep, instances, maxReplicas].some(isSeveral) || isSeveral(config.cluster?.keep)) return;
  if (!packageManifest(sha256).isSingle) return;
  // A fixed port limits only the instances on one node.
  if (hasFixedPort(config) && !ownsDataFolder(config)) return;
  const kind = programSettings(config).image?.volumes.length
    ? "an image with volumes"
    : "a service with [cell.tcp], or with {data} in its command,";
  throw new CellError(
    "FAILED_PRECONDITION",
    `deploying several replicas of ${service}: ${kind} has one replica, ` +
      "because each node has its own data folder. If the replicas may have different data, set keep below [cell.cluster] " +
      "in cell.toml",
  );
}

function isSeveral(count: ClusterConfig["keep"]): boolean {
  return count === "every-node" || (typeof count === "number" && count > 1);
}
