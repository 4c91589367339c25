import { readdirSync } from "node:fs";
import { join } from "node:path";
import { orElse } from "../../base/mod.ts";
import { UntrustedPackageFilter } from "../../host/file_trust/mod.ts";
import { kindOf } from "./file_patterns.ts";
import { listFolder } from "./folder_files.ts";
import {
  dependenciesOf,
  filesOfPackage,
  findPackage,
  generatedFolderOf,
  npmManifestOf,
  packageFolderOf,
} from "./npm_packages.ts";
import type { TreeContent } from "./tree_layout.ts";

/**
 * Adds the npm packages that the package.json of a folder needs in production, each with all its files, and their commands in
 * `node_modules/.bin`. `tools` are the devDependencies that count too. Returns the names of its dependencies that are not installed.
 */
export function addProductionPackages(
  content: TreeContent,
  project: string,
  isExcluded: (path: string) => boolean,
  tools: readonly string[],
): string[] {
  // An exclusion names a package where npm puts it. pnpm and workspaces put it elsewhere.
  const isWanted = (name: string): boolean => !isExcluded(join(project, "node_modules", name, "package.json"));
  const hidden = new UntrustedPackageFilter(project);
  const manifest = npmManifestOf(project);
  const taken = new Set<string>();
  const commandFolders = new Set<string>();
  const addDependencies = (dependent: string): void => {
    for (const name of [...dependenciesOf(dependent, manifest), ...dependent === project ? tools : []]) {
      if (!isWanted(name)) continue;
      const found = findPackage(name, dependent, hidden);
      if (found === undefined) continue;
      commandFolders.add(join(found.slice(0, -name.length), ".bin"));
      addPackage(content.follow(found));
    }
  };
  const addPackage = (folder: string): void => {
    if (taken.has(folder)) return;
    taken.add(folder);
    for (const file of filesOf(folder)) if (!isExcluded(file)) content.add(file);
    const generated = generatedFolderOf(folder);
    if (generated !== undefined) addPackage(generated);
    addDependencies(folder);
  };
  addDependencies(project);
  for (const folder of commandFolders) {
    for (const entry of orElse(() => readdirSync(folder, { withFileTypes: true }), [])) {
      const path = join(folder, entry.name);
      if (isExcluded(path)) continue;
      // The commands in `node_modules/.bin` are script files under pnpm, and symbolic links under npm.
      if (entry.isFile()) content.add(path);
      else content.addLinkToContent(path);
    }
  }
  return [...Object.keys(manifest.dependencies ?? {}), ...tools]
    .filter((name) => name !== "cell" && isWanted(name) && findPackage(name, project, hidden) === undefined);
}

/**
 * Lists an npm package's files. An installed package keeps its declarations and docs, because a program may serve them,
 * as Node-RED's editor does.
 */
function filesOf(folder: string): string[] {
  if (packageFolderOf(folder) === undefined) return filesOfPackage(folder);
  const { files, links } = listFolder(folder, (path) => path === join(folder, "node_modules"));
  return [...files, ...links.filter((link) => kindOf(link) === "file")];
}
