import { join } from "node:path";
import { CellError } from "../../../base/mod.ts";
import { Repository } from "../../../data/backup/mod.ts";
import { openSettingsIn, SealKey } from "../../../fleet/artifacts/mod.ts";
import { dataSettings, verifiedPackage } from "../../../package/mod.ts";
import { stateIn } from "../../home/mod.ts";
import type { SavedService } from "../place/mod.ts";

/**
 * Opens the `backup` of a service with the key and credentials among its secrets. `stage` is laid out like a home. Throws
 * FAILED_PRECONDITION if it lacks them.
 */
export async function ownBackupOf({ name, release }: SavedService, stage: string): Promise<Repository> {
  const manifest = release && verifiedPackage(join(stage, "packages", release.package), release.package);
  const place = manifest && dataSettings(manifest)?.backup;
  if (release === undefined || place === undefined) {
    throw new CellError("FAILED_PRECONDITION", "the backup lacks its release, which names the place of its own backup");
  }
  const env = stateIn(stage).find((deployed) => deployed.name === name)?.releases.at(-1)?.env;
  const key = SealKey.load(join(stage, "keys"));
  const opened = release.settings === null ? {} : openSettingsIn(join(stage, "sealed"), key, name, release.settings);
  return await Repository.open(place, { ...env, ...opened });
}
