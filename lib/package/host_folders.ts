import { hostMountsIn } from "../base/mod.ts";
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
