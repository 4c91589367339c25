import { join } from "node:path";
import { CellError } from "../../../base/mod.ts";
import { Repository } from "../../../data/backup/mod.ts";
import { openSettingsIn, SealKey } from "../../../fleet/artifacts/mod.ts";
import { dataSettings, verifiedPackage } from "../../../package/mod.ts";
import { stateIn } from "../../backup/mod.ts";

/**
 * Opens the `backup` of a service with the key and credentials among its secrets. `stage` is laid out like a home. Throws
 * FAILED_PRECONDITION if that node did not have them.
 */
export async function ownBackupOf(service: string, stage: string): Promise<Repository> {
  const release = stateIn(stage).find(({ name }) => name === service)?.releases.at(-1);
  const manifest = release && verifiedPackage(join(stage, "packages", release.package), release.package);
  const place = manifest && dataSettings(manifest)?.backup;
  if (release === undefined || place === undefined) {
    throw new CellError("FAILED_PRECONDITION", "only another node had the key of its own backup");
  }
  const { env, marks: { sealed } } = release;
  const opened = sealed && openSettingsIn(join(stage, "sealed"), SealKey.load(join(stage, "keys")), service, sealed);
  return await Repository.open(place, { ...env, ...opened });
}
