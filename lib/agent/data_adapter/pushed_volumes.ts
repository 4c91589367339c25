import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { CellError, nameList } from "../../base/mod.ts";
import { volumeFolder } from "../../host/home/mod.ts";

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
