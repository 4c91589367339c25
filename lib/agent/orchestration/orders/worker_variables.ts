import {
  CANARY_SPECIES_VARIABLE,
  CANARY_VARIABLE,
  FENCE_VARIABLE,
  INSTALLED_VARIABLE,
  KEPT_RELEASE_VARIABLE,
} from "../../../service/agent_api/mod.ts";
import { CellError, orElse } from "../../../base/mod.ts";
import { type Variables, WITHHELD_KEY_MARK } from "../../../fleet/artifacts/mod.ts";
import { BACKUP_KEY_SECRET, packageManifest, REGISTRY_LOGIN_SECRET } from "../../../package/mod.ts";
import type { ReleaseCode } from "../../../state/mod.ts";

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
  const { [REGISTRY_LOGIN_SECRET]: _, [BACKUP_KEY_SECRET]: backupKey, [WITHHELD_KEY_MARK]: mark, ...ofUser } = {
    ...env,
    ...sealed !== undefined && sources.open(service, sealed),
  };
  // After a failed release, the one before it runs again, and its settings have no mark yet.
  const packages = [release.package, ...sources.packagesOf(service)];
  const opened = {
    ...ofUser,
    ...backupKey !== undefined && mark === undefined && !backsUpSecrets(packages) &&
      { [BACKUP_KEY_SECRET]: backupKey },
    ...origin && { [INSTALLED_VARIABLE]: JSON.stringify(origin) },
    ...kept && { [KEPT_RELEASE_VARIABLE]: String(kept.number) },
    ...canary && { [CANARY_VARIABLE]: [canary.share, ...canary.replaces].join(" ") },
    ...canary?.species !== undefined && { [CANARY_SPECIES_VARIABLE]: canary.species },
  };
  if (!isLeased) return opened;
  const fence = sources.fenceOf(service);
  if (fence === undefined) {
    throw new CellError("FAILED_PRECONDITION", "it is exactly-one, and this node does not have its lease and data yet");
  }
  return { ...opened, [FENCE_VARIABLE]: String(fence) };
}

/**
 * Whether one of these packages writes generated secrets into its backup, including those of other services. A package
 * that this node lacks does not count.
 */
export function backsUpSecrets(packages: readonly string[]): boolean {
  return packages.some((sha256) => orElse(() => packageManifest(sha256).generatedSecrets !== undefined, false));
}
