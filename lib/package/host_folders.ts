import { hostMountsIn, shellText } from "../base/mod.ts";
import { programSettings } from "./config/mod.ts";
import type { PackageManifest } from "./format/mod.ts";

/** The folders of the machine that a release may write. */
export function hostFoldersOf(manifest: Pick<PackageManifest, "settings" | "capsid">): string[] {
  const mounts = hostMountsIn(programSettings(manifest).image?.mounts ?? {}).filter(({ isReadOnly }) => !isReadOnly);
  return [...new Set([...mounts.map(({ path }) => path), ...manifest.capsid?.write ?? []])];
}

/** The folders of the machine that a release mounts or may write. */
export function usedHostFoldersOf(manifest: Pick<PackageManifest, "settings" | "capsid">): string[] {
  const mounts = hostMountsIn(programSettings(manifest).image?.mounts ?? {});
  return [...mounts.map(({ path }) => path), ...hostFoldersOf(manifest)];
}

/** Says what to do about a path among `hostFoldersOf` that is no folder. */
export function singleFileAdvice(path: string): string {
  return `${path} is a single file, and the backup takes only folders. Move it into a folder, and give the service ` +
    `that folder instead. Or go without it: cell backup --exclude ${shellText(path)}`;
}
