import { existsSync } from "node:fs";
import { join, relative } from "node:path";
import { CellError } from "../../base/mod.ts";
import { volumeFolder } from "../../host/home/mod.ts";
import { jsonIfReadable } from "../../host/sys/mod.ts";
import { UPGRADE_ROOT } from "./postgres_upgrade.ts";

/**
 * Throws FAILED_PRECONDITION if `cell db upgrade` has yet to fill the folder `pgdata` of a service's image. The image
 * would make an empty database there, and take writes that the earlier data lacks.
 */
export function assertUpgradeLoaded(service: string, dataFolder: string, pgdata: string): void {
  const root = join(dataFolder, volumeFolder(UPGRADE_ROOT));
  if (!existsSync(root) || existsSync(join(dataFolder, volumeFolder(pgdata), "PG_VERSION"))) return;
  for (const path of new Bun.Glob("**/cell-upgrade/journal").scanSync({ cwd: root, absolute: true })) {
    if (jsonIfReadable(path, ({ newFolder }: { newFolder: string }) => newFolder) !== pgdata) continue;
    const [major] = relative(UPGRADE_ROOT, pgdata).split("/");
    throw new CellError(
      "FAILED_PRECONDITION",
      `its upgrade is unfinished, so it would start empty. Finish it: cell db upgrade ${service} --to ${major}`,
    );
  }
}
