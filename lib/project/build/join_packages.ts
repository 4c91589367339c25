import { join } from "node:path";
import { CellError } from "../../base/mod.ts";
import {
  type BuiltPackage,
  type PackageManifest,
  packageManifest,
  type PlatformPart,
  PLATFORMS_FOLDER,
  PROJECT_FOLDER,
  sourceFile,
  type TreeManifest,
  withPaths,
  writePackage,
} from "../../package/mod.ts";
import type { BuildTarget } from "./build_target.ts";

/** The package that a build for one target has led to. */
export interface TargetPackage {
  readonly target: BuildTarget;
  readonly built: BuiltPackage;
}

/**
 * Stores one package with a part for each target. `images` replace those of the packages. Throws INVALID_ARGUMENT
 * if they differ in more than their trees and images.
 */
export function joinPackages(
  packages: readonly TargetPackage[],
  images?: Pick<PackageManifest, "image" | "sidecarImages">,
): BuiltPackage {
  const builds = packages.map(({ built }) => built);
  const first = builds[0]!;
  // Equal packages without native code also run on a platform that joins later.
  if (builds.every(({ sha256, nativeCode }) => sha256 === first.sha256 && !nativeCode?.length)) return first;
  const base = packageManifest(first.sha256);
  const files = new Map(Object.keys(base.files).map((name) => [name, sourceFile(join(first.path, name))]));
  const parts = packages.map(({ target, built }): PlatformPart => {
    const { tree, files: hashes, species, settings } = packageManifest(built.sha256);
    if (tree === undefined || species !== base.species || !Bun.deepEquals(settings, base.settings)) {
      const why = "its bundled code, its methods, or the ports and volumes of its image differ between the platforms";
      throw new CellError("INVALID_ARGUMENT", `packing ${first.service}: ${why}`);
    }
    const platform = images === undefined ? target.platform : target.platform.split("-", 2).join("-");
    const program = target.python?.versionedName;
    const part = { platform, ...program && { program } };
    if (Bun.deepEquals([tree, hashes], [base.tree, base.files])) return part;
    const moved = (name: string): string => join(PLATFORMS_FOLDER, platform, name);
    for (const name of Object.keys(hashes)) {
      if (name.includes("/")) files.set(moved(name), sourceFile(join(built.path, name)));
    }
    return { ...part, tree: movedTree(tree, moved) };
  });
  const sizes = builds.flatMap(({ sha256 }) => packageManifest(sha256).largeBytes ?? []);
  const large = sizes.length > 0 && { largeBytes: Math.max(...sizes) };
  const stored = writePackage({ ...base, ...images, ...large, parts }, files);
  // Each part has been compared with its own nodes.
  return { ...first, ...stored, nativeCode: [], warnings: [...new Set(builds.flatMap(({ warnings }) => warnings))] };
}

function movedTree(tree: TreeManifest, moved: (name: string) => string): TreeManifest {
  const { entry, folder = PROJECT_FOLDER, options, links, executables, shown, writable } = tree;
  return {
    ...tree,
    ...entry && { entry: moved(entry) },
    folder: moved(folder),
    options: withPaths(options, moved),
    links: Object.fromEntries(Object.entries(links).map((ends) => ends.map(moved))),
    executables: executables.map(moved),
    shown: Object.fromEntries(Object.entries(shown).map(([name, path]) => [name, moved(path)])),
    ...writable &&
      { writable: Object.fromEntries(Object.entries(writable).map(([name, seed]) => [name, seed && moved(seed)])) },
  };
}
