import { packageManifest } from "../../package/mod.ts";
import { type Context, report } from "../model/mod.ts";
import { askOfDeployed, storedFiles } from "../packages/mod.ts";
import type { Draft } from "./draft.ts";

/** Warns of each packed database that has changed. It only fills an empty data folder, so the service keeps the old one. */
export async function checkKeptDatabases(context: Context, { packages }: Draft): Promise<void> {
  for (const { service, sha256, folder } of packages) {
    if (folder === undefined) continue;
    const { tree, files } = packageManifest(sha256);
    if (tree?.writable === undefined) continue;
    const { isDatabase } = await import("../../package/unbundled/mod.ts");
    const seeds = Object.entries(tree.writable).filter(([name, seed]) => seed && isDatabase(name));
    if (seeds.length === 0) continue;
    const before = await askOfDeployed(
      context.agent,
      service,
      // The deployed package may be large although the new one is not. An older agent has no pages, and no large package.
      (deployed) => storedFiles(context.agent, deployed, true).catch(() => storedFiles(context.agent, deployed, false)),
    );
    for (const [name, seed] of seeds) {
      if (before?.[seed!] === undefined || before[seed!] === files[seed!]) continue;
      const text = `${name} has changed here, but stays as it is on the node, where it is data of ${service}. ` +
        "To use the new file, give it a new name";
      report(context, "database-kept", service, text);
    }
  }
}
