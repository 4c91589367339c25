import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { CellError, nameList, orElse } from "../../base/mod.ts";
import { volumeFolder } from "../../host/home/mod.ts";
import { namesIfReadable } from "../../host/sys/mod.ts";
import { packageManifest, programSettings } from "../../package/mod.ts";
import type { LocalServices } from "../services/mod.ts";

/** The volumes of a service's newest release on this node; undefined if it is no image. */
export function imageVolumesOf(local: LocalServices, service: string): readonly string[] | undefined {
  const release = local.supervisor.deployed.get(service)?.releases.at(-1);
  const image = release && orElse(() => programSettings(packageManifest(release.package)).image, undefined);
  return image && (image.volumes ?? []);
}

/** The paths in a data folder of those volumes that are not empty. */
export function filledVolumes(folder: string, volumes: readonly string[]): string[] {
  return volumes.map(volumeFolder).filter((path) => namesIfReadable(join(folder, path)).length > 0);
}

/** Throws if an image with these volumes would see none of the files in a pushed folder, and so would start empty. */
export function assertFillsVolume(folder: string, volumes: readonly string[]): void {
  const paths = volumes.map(volumeFolder);
  if (paths.length === 0 || readdirSync(folder).length === 0) return;
  if (paths.some((path) => existsSync(join(folder, path)))) return;
  throw new CellError(
    "FAILED_PRECONDITION",
    `an image sees only its volumes, and the pushed folder has none of them. Move its files into ${nameList(paths)} ` +
      "within that folder",
  );
}
