import {
  CANARY_SPECIES_VARIABLE,
  CANARY_VARIABLE,
  FENCE_VARIABLE,
  INSTALLED_VARIABLE,
  KEPT_RELEASE_VARIABLE,
} from "../../../service/agent_api/mod.ts";
import { CellError, orElse } from "../../../base/mod.ts";
import type { Variables } from "../../../cluster/fleet/artifacts/mod.ts";
import { BACKUP_KEY_SECRET, packageManifest, REGISTRY_LOGIN_SECRET } from "../../../project/package/mod.ts";
import type { ReleaseCode } from "../../state/mod.ts";

/** Supplies the worker variables that are not in `state.db`: decrypted settings, and the lease's fencing token. */
export interface KeptSources {
  open(service: string, settings: string): Variables;
  fenceOf(service: string): number | undefined;
  /** The packages of the releases that the cluster remembers. */
  packagesOf(service: string): string[];
}

/**
 * Returns the environment variables for a worker that is about to start. Throws FAILED_PRECONDITION if the release's
 * settings cannot be decrypted, or if the release needs a lease that this node does not have.
 */
export function workerVariables(service: string, release: ReleaseCode, sources: KeptSources): Variables {
  const { env, marks } = release;
  const { sealed, origin, canary, kept, isLeased } = marks;
  const { [REGISTRY_LOGIN_SECRET]: _, [BACKUP_KEY_SECRET]: backupKey, ...ofUser } = {
    ...env,
    ...sealed !== undefined && sources.open(service, sealed),
  };
  const opened = {
    ...ofUser,
    ...backupKey !== undefined && mayReadBackup(release, sources.packagesOf(service)) &&
      { [BACKUP_KEY_SECRET]: backupKey },
    ...origin && { [INSTALLED_VARIABLE]: JSON.stringify(origin) },
    ...kept && { [KEPT_RELEASE_VARIABLE]: String(kept.number) },
    ...canary && { [CANARY_VARIABLE]: [canary.share, ...canary.replaces].join(" ") },
    ...canary?.species !== undefined && { [CANARY_SPECIES_VARIABLE]: canary.species },
  };
  if (!isLeased) return opened;
  const fence = sources.fenceOf(service);
  if (fence === undefined) {
    throw new CellError("FAILED_PRECONDITION", "it is kept as exactly-one, and this node has no lease");
  }
  return { ...opened, [FENCE_VARIABLE]: String(fence) };
}

/**
 * A backup with generated secrets has those of other services too, and keeps them after a rollback. The worker of a
 * damaged package reports the damage, and this node may lack a package of `history`.
 */
function mayReadBackup(release: ReleaseCode, history: readonly string[]): boolean {
  const hasNone = (sha256: string): boolean => packageManifest(sha256).generatedSecrets === undefined;
  return orElse(() => hasNone(release.package), false) && history.every((one) => orElse(() => hasNone(one), true));
}
