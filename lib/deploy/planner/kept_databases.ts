import { keptDatabaseError, packageManifest, seededDatabases } from "../../package/mod.ts";
import { type Context, report } from "../model/mod.ts";
import { askOfDeployed, storedFiles } from "../packages/mod.ts";
import type { Draft } from "./draft.ts";

/**
 * Refuses a packed database that has changed. It only fills an empty data folder, so the service would keep the old one.
 * That is the meaning of `[cell] writable`, whose databases get a warning.
 */
export async function checkKeptDatabases(context: Context, { packages }: Draft): Promise<void> {
  for (const { service, sha256, folder } of packages) {
    if (folder === undefined) continue;
    const manifest = packageManifest(sha256);
    const seeds = seededDatabases(manifest);
    if (seeds.length === 0) continue;
    const before = await askOfDeployed(
      context.agent,
      service,
      // The deployed package may be large although the new one is not.
      (deployed) => storedFiles(context.agent, deployed, true),
    );
    for (const { name, seed, isDeclared } of seeds) {
      if (before?.[seed] === undefined || before[seed] === manifest.files[seed]) continue;
      if (!isDeclared) throw keptDatabaseError(service, name);
      const text = `${name} has changed here, but stays as it is on the node, where it is data of ${service}. ` +
        "To use the new file, give it a new name";
      report(context, "database-kept", service, text);
    }
  }
}
