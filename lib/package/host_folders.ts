import { hostMountsIn } from "../../base/mod.ts";
import { type PackageManifest, programSettings } from "../../package/mod.ts";

/** The folders of the machine that a release mounts or may write. No backup has them. */
export function hostFoldersOf(manifest: PackageManifest): string[] {
  const mounts = hostMountsIn(programSettings(manifest).image?.mounts ?? {});
  return [...mounts.map(({ path }) => path), ...manifest.capsid?.write ?? []];
}
