/**
 * Limits a package with `isSingle` in its manifest to one instance per node, because two database processes must never
 * share a data folder.
 */
import { type CellError, notStartedError, ONE_PER_NODE_TEXT, orElse } from "../../base/mod.ts";
import { packageManifest } from "../../package/mod.ts";
import { isScaling } from "../../service/scaling_rules/mod.ts";
import type { Settings } from "../deployed/mod.ts";
import type { ReleaseCode } from "../../state/mod.ts";

/** Whether one of these releases allows only one instance. */
export function hasSingleRelease(releases: readonly Pick<ReleaseCode, "package">[]): boolean {
  return releases.some((release) => orElse(() => packageManifest(release.package).isSingle === true, false));
}

/** Throws FAILED_PRECONDITION if these settings can lead to a second instance. */
export function assertSingle(what: string, settings: Pick<Settings, "replicas" | "maxReplicas" | "rules">): void {
  const { replicas, maxReplicas = 1, rules } = settings;
  if (replicas > 1) throw singleInstanceError(`${what} with ${replicas} instances`);
  if (maxReplicas > 1) throw singleInstanceError(`${what} with a maximum of ${maxReplicas} instances`);
  if (isScaling(rules)) throw singleInstanceError(`${what} with a target for its load`);
}

/** The refusal of `what`, because it would start a second instance. */
export function singleInstanceError(what: string): CellError {
  return notStartedError("FAILED_PRECONDITION", `${what}: ${ONE_PER_NODE_TEXT}`);
}
