import { orElse } from "../../base/mod.ts";
import { packageManifest } from "../../package/mod.ts";
import type { DeployRequest } from "../../service/agent_api/mod.ts";
import { overlapWarnings } from "../process/mod.ts";

/** Warns if a deploy asks for an overlap with the package `running`, although the two list a folder that differs. */
export function forcedOverlapWarnings(
  running: string | undefined,
  request: Pick<DeployRequest, "package"> & { readonly parallel?: boolean; readonly canary?: number | undefined },
): string[] {
  const isForced = request.parallel || request.canary !== undefined ||
    packageManifest(request.package).swap === "beside";
  // The running package may be damaged, or lie on nodes that are off.
  return isForced && running !== undefined ? orElse(() => overlapWarnings(running, request.package), []) : [];
}
