import { readFileSync } from "node:fs";
import { join } from "node:path";
import { CellError } from "../../base/mod.ts";
import { conditionsOfPackage } from "../config/mod.ts";
import { MANIFEST_FILE, manifestText, type PackageManifest, sha256Of } from "../format/mod.ts";
import { type DiskSteps, inTurns } from "./disk_steps.ts";
import { BasePackage } from "./earlier_packages.ts";
import { packagePath } from "./open_package.ts";
import { isStoredWhole, PackageDraft } from "./package_draft.ts";

/**
 * Stores a package with the files of the package `base` and the settings of `manifest`, and returns its hash. Throws
 * DATA_LOSS if a file of `base` is damaged, and like `PackageDraft`.
 */
export async function derivePackage(base: string, manifest: PackageManifest): Promise<string> {
  // The parsed `tree` is that of this machine's platform, and the new package has to run on the others too.
  const { tree, parts }: PackageManifest = JSON.parse(readFileSync(join(packagePath(base), MANIFEST_FILE), "utf8"));
  const whole = { ...manifest, ...tree && { tree }, ...parts && { parts } };
  const bytes = new TextEncoder().encode(manifestText(whole, conditionsOfPackage(manifest)));
  const sha256 = sha256Of(bytes);
  if (await isStoredWhole(sha256)) return sha256;
  await using draft = new PackageDraft();
  await inTurns(takeFiles(base, manifest, draft));
  draft.add(MANIFEST_FILE, bytes);
  return (await inTurns(draft.place(sha256))).sha256;
}

function* takeFiles(base: string, manifest: PackageManifest, draft: PackageDraft): DiskSteps<void> {
  const source = new BasePackage(base, manifest);
  for (const name of Object.keys(manifest.files)) {
    if ((yield* source.give(name, draft)) !== undefined) continue;
    const advice = "Deploy the earlier code instead";
    throw new CellError("DATA_LOSS", `copying the package ${base}: ${name} is not what was built. ${advice}`);
  }
}
