import { readFileSync, realpathSync, statSync } from "node:fs";
import { join, relative } from "node:path";
import { CellError, counted, formatSize, hostMountOf, isSecretPlaceholder, MIB, orElse } from "../../base/mod.ts";
import { CONFIG_FILE, missingPasswordAdvice, programSettings, type ServiceConfig } from "../config/mod.ts";
import { foldersOf, usualMode } from "../format/mod.ts";
import { leftOutProblem } from "./left_out_files.ts";
import type { PackedCode } from "./packed_code.ts";
import { readOnlyContent } from "./database_files.ts";
import { exclusionsOf, isInside, kindOf, matcherOf } from "./file_patterns.ts";
import { listStaticFolder } from "./folder_files.ts";
import { addLinks, addNpmPackages, configuredFiles, listOwnFiles } from "./pack_folder.ts";
import { TreeContent, TreeLayout } from "./tree_layout.ts";
import { assertSize } from "./tree_size.ts";

/** An import reads no larger Compose file, so larger files are not searched for its placeholders. */
const IMPORTED_BYTES_MAX = 4 * MIB;

/**
 * Packs the `mounts` and the static files of a service with an image. `folder` must be a real path. The local images at
 * `imagePaths` stay out. Throws like `packFolder`.
 */
export function packMounts(folder: string, config: ServiceConfig, imagePaths: readonly string[]): PackedCode {
  const { image, http } = programSettings(config);
  const { files: patterns = [], exclude = [] } = config;
  const isUnwanted = matcherOf(folder, [...exclusionsOf(patterns), ...exclude]);
  const isExcluded = (path: string): boolean => imagePaths.includes(path) || isUnwanted(path);
  const content = new TreeContent();
  const sources = Object.values(image!.mounts).filter((name) => !isSecretPlaceholder(name) && !hostMountOf(name)).map((
    name,
  ) => sourceOf(content, folder, name));
  const { file: files = [], folder: folders = [] } = Object.groupBy(sources, (path) => kindOf(path)!);
  const ignored: string[] = [];
  const listings = folders.map((path) => listOwnFiles(path, isExcluded, ignored));
  if (http?.static !== undefined) {
    listings.push(listStaticFolder(folder, http.static, config));
    content.follow(join(folder, http.static));
  }
  for (const file of [...files, ...listings.flatMap(({ files }) => files), ...configuredFiles(folder, patterns)]) {
    if (!isExcluded(file)) content.add(file);
  }
  const ownFiles = [...content.files];
  const warnings = [
    ...folders.flatMap((path) => addNpmPackages(content, path, matcherOf(folder, exclude))),
    ...addLinks(content, folder, listings.flatMap(({ links }) => links).filter((link) => !isExcluded(link))),
  ];
  const leftOut = leftOutProblem(content, folder, { mounted: folders, ignored, isExcluded });
  const empty = sources.find((path) => !content.holds(path));
  if (empty !== undefined) {
    throw refused(
      [`${empty} has no files to pack. A folder for data belongs in volumes`, leftOut ?? []].flat().join("; "),
    );
  }
  if (leftOut !== undefined) throw refused(leftOut);
  assertSize(content, folder);
  // An imported Dockerfile is not packed, but the build has put its text into the image.
  const ofBuild = [config.build ?? []].flat(2).map((word) => join(folder, word));
  for (const path of [...ownFiles, ...imagePaths, ...ofBuild]) assertNoMissingPassword(path);

  const layout = new TreeLayout(content, join(folder, CONFIG_FILE));
  const nameOf = (path: string): string => layout.nameOf(path)!;
  const paths = [...content.files].sort();
  const packed = new Map(paths.map((path) => [nameOf(path), readOnlyContent(content.describe(path))]));
  const bytes = packed.values().reduce((sum, { length }) => sum + length, 0);
  return {
    files: packed,
    services: [],
    warnings,
    notes: packed.size === 0 ? [] : [`packed ${counted(packed.size, "file")} beside the image, ${formatSize(bytes)}`],
    tree: {
      folder: nameOf(folder),
      options: {},
      links: Object.fromEntries([...content.links].map((ends) => ends.map(nameOf))),
      executables: paths.filter((path) => content.describe(path).isExecutable).map(nameOf),
      native: {},
      shown: {},
      ...sources.length > 0 && { modes: unusualModes(content, folder, sources) },
    },
  };
}

/** Returns `TreeManifest.modes`. It leaves out the folders above the mounts, which the image does not see. */
function unusualModes(content: TreeContent, folder: string, sources: readonly string[]): Record<string, number> {
  const inner = (paths: Iterable<string>): string[] =>
    [...paths].filter((path) => isInside(path, folder)).map((path) => relative(folder, path));
  const files = inner(content.files).sort();
  const names = [...foldersOf([...files, ...inner(content.links.keys())]), ...files];
  const mounted = names.filter((name) => sources.some((source) => isInside(join(folder, name), source)));
  return Object.fromEntries(mounted.flatMap((name) => {
    const stats = statSync(join(folder, name));
    const mode = stats.mode & 0o777;
    return mode === usualMode(stats.isDirectory() || (mode & 0o100) !== 0) ? [] : [[name, mode]];
  }));
}

/** Returns the real path of a mount's source, and adds the links on the way to it. */
function sourceOf(content: TreeContent, folder: string, name: string): string {
  const path = join(folder, name);
  if (kindOf(path) === undefined) throw refused(`there is no file or folder ${path}`);
  if (!isInside(realpathSync(path), folder)) throw refused(`the link ${path} leads out of ${folder}`);
  return content.follow(path);
}

function assertNoMissingPassword(path: string): void {
  if (kindOf(path) !== "file" || statSync(path).size > IMPORTED_BYTES_MAX) return;
  const advice = missingPasswordAdvice(orElse(() => readFileSync(path, "latin1"), ""));
  if (advice !== undefined) throw new CellError("INVALID_ARGUMENT", `${path}: ${advice}`);
}

function refused(why: string): CellError {
  return new CellError("INVALID_ARGUMENT", `[cell] mounts: ${why}`);
}
