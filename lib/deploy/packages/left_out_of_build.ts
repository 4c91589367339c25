import { realpathSync } from "node:fs";
import { join } from "node:path";
import { type BuiltPackage, packageManifest, programSettings, serviceSource } from "../../package/mod.ts";
import type { Build } from "../../project/build/mod.ts";
import { scanImports } from "../../service/mod.ts";
import type { Release } from "../model/mod.ts";

/** Returns a warning if a service's build has made files that its code may need, and its package lacks. */
export async function leftOutOfBuild(build: Build, built: BuiltPackage, release: Release): Promise<string[]> {
  const { config } = built;
  const path = typeof release.source === "string" ? release.source : built.folder!;
  const source = serviceSource(path, release.name, release.stage);
  const { image, http } = programSettings(config);
  // A site has only its static folder, and the mounts of an image have a warning of their own.
  if (source.kind === "site" || image !== undefined) return [];
  const folder = realpathSync(build.folder);
  const { shown = {}, writable = {} } = packageManifest(built.sha256).tree ?? {};
  const seeded = Object.keys(writable).filter((path) => writable[path]);
  const packed = [
    ...[...Object.keys(shown), ...seeded, http?.static ?? []].flat().map((path) => join(folder, path)),
    ...source.kind === "typescript" ? scanImports(source.file).files : [],
  ];
  const { leftOutOutputWarnings } = await import("../../package/unbundled/mod.ts");
  return leftOutOutputWarnings({ folder, config, packed, beganAt: new Date(performance.timeOrigin) });
}
