import { CellError } from "../../base/mod.ts";
import { databaseOf, POSTGRES } from "../../package/databases/mod.ts";
import { keepsData, packageManifest } from "../../package/mod.ts";
import { leftDatabase } from "../consequences/mod.ts";
import { type Context, report } from "../model/mod.ts";
import type { Draft } from "./draft.ts";

/**
 * Refuses a release that starts PostgreSQL on other data, or only warns with `force`. A question would not do: a CI with
 * an older checkout answers it with `--yes`.
 */
export function checkDatabaseFolder(context: Context, { services, options }: Draft): void {
  // Both replace the data on purpose.
  if (options.movesDatabase || options.dataFrom) return;
  for (const { built: { service, config, sha256 }, preview } of services) {
    const text = databaseOf(config) === POSTGRES && keepsData(packageManifest(sha256)) && leftDatabase(preview);
    if (!text) continue;
    if (!options.force) {
      throw new CellError(
        "FAILED_PRECONDITION",
        `${text}. Nothing was changed\nIf it was upgraded, deploy the cell.toml that the upgrade has written. ` +
          "Otherwise run that command, or finish it. --force deploys it anyway",
      );
    }
    report(context, "database-left", service, text);
  }
}
