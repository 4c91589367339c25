import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join, relative } from "node:path";
import { CellError, counted, formatSize } from "../../base/mod.ts";
import { isInstalled } from "../bundler/mod.ts";
import { configFile, hooksOf, needsProgramFormat, programSettings } from "../config/mod.ts";
import { ownPlatform, platformsOf, runsOn, type TreeManifest, withPaths } from "../format/mod.ts";
import {
  atOnce,
  hashing,
  headOf,
  nativeExcerpt,
  openPackage,
  protectsPackages,
  type SourceFile,
  sourceFile,
  unshareFiles,
} from "../store/mod.ts";
import type { CodeRequest, PackedCode } from "./packed_code.ts";
import type { TrialImport } from "../npm_trial/mod.ts";
import { consistentCopy, isDatabase, readOnlyContent } from "./database_files.ts";
import { SEEDS_FOLDER } from "./declared_paths.ts";
import { NeededFiles } from "./needed_files.ts";
import { npmManifestOf, packageFolderOf, packageNameOf } from "./npm_packages.ts";
import { TreeLayout } from "./tree_layout.ts";
import { assertSize, listed } from "./tree_size.ts";
import { TrialStarts } from "./npm_trial_start.ts";
import { trialPaths } from "./trial_paths.ts";

/** A common npm package that Bun cannot load before its version 13, because the native addon was written against V8. */
const SQLITE = "better-sqlite3";
/** The errors of a write to a stored package, under bubblewrap and under Landlock. */
const READ_ONLY = /\b(?:EROFS|EACCES)\b/;
/** Matches the shared libraries that every Linux which runs Cell has. */
const USUAL_LIBRARY = /^(?:lib(?:c|m|dl|rt|pthread|resolv|util|stdc\+\+|gcc_s)[.-]|ld-)/;

/**
 * Packs a service as a tree of files. Throws INVALID_ARGUMENT for errors in the source, FAILED_PRECONDITION with the
 * name of an npm package that does not load, and RESOURCE_EXHAUSTED with the largest npm packages if the tree is too
 * large.
 */
export async function packTree(request: CodeRequest): Promise<PackedCode> {
  const needed = new NeededFiles(request);
  const { declared } = needed;
  declared.assertNotDeclared(needed.entry);
  await needed.find();
  for (const file of request.opened ?? []) needed.addFile(file);
  const trials = trialsOf(needed);
  const loaded = trials === undefined ? [] : await tryInPlace(needed, trials);
  assertSize(needed.content, request.configFolder);
  const hasFolder = needsProgramFormat(request.config) || hooksOf(request.config).length > 0 ||
    Boolean(request.config.writable?.length);
  const layout = new TreeLayout(needed.content, needed.entry, hasFolder ? [configFile(request.configFolder)] : []);
  const nameOf = (path: string): string =>
    declared.has(path) ? join(SEEDS_FOLDER, relative(request.configFolder, path)) : layout.nameOf(path)!;
  const contents = new Map([...needed.content.files].sort().map((file) => [file, needed.content.describe(file)]));
  const links = [...needed.content.links].filter(([, target]) => layout.nameOf(target) !== undefined);
  const isProgram = ([, content]: [string, SourceFile]): boolean =>
    content.isExecutable === true && (headOf(content, 2) === "#!" || platformsOfFile(content).length > 0);
  const tree: TreeManifest = {
    entry: nameOf(needed.entry),
    ...hasFolder && { folder: nameOf(request.configFolder) },
    options: withPaths(request.options, (path) => layout.nameOf(path)),
    links: Object.fromEntries(links.map(([link, target]) => [nameOf(link), layout.nameOf(target)!])),
    executables: [...contents].filter(isProgram).map(([file]) => nameOf(file)),
    native: nativePlatforms(contents, needed, layout.root),
    shown: Object.fromEntries([...needed.shown].map(([name, path]) => [name, nameOf(path)])),
  };
  return {
    files: new Map(
      contents.keys().map((file) => [
        nameOf(file),
        declared.has(file) && isDatabase(file) ? consistentCopy(file) : readOnlyContent(needed.content.describe(file)),
      ]),
    ),
    services: [...needed.services],
    warnings: [...needed.warnings, ...declared.staticWarnings(programSettings(request.config).http?.static)],
    notes: [noteOn(contents, needed, layout.root)],
    tree: declared.addTo(tree, contents.keys()),
    tryStored: async (sha256) => {
      if (trials === undefined || loaded.length === 0) return;
      const { path, entry, manifest } = await openPackage(sha256);
      const isProtected = protectsPackages(trials.sandbox.level);
      if (!isProtected) await unshareFiles({ path, manifest });
      const there = (file: string): string => join(path, nameOf(file));
      const imports = loaded.map((one) => ({ ...one, importer: there(one.importer), addons: one.addons.map(there) }));
      const { failures } = await trials.run({ source: entry, imports }, [path]);
      if (!isProtected) assertUnchanged([...contents.keys()], there, (file) => manifest.files[nameOf(file)]!);
      const index = failures.findIndex((failure) => failure !== null);
      if (index === -1) return;
      const { message } = failures[index]!;
      const written = READ_ONLY.test(message)
        ? [...contents.keys()].find((file) => message.includes(`${there(file)}'`))
        : undefined;
      if (written !== undefined) throw changesItself(written);
      throw new CellError(
        "FAILED_PRECONDITION",
        `packing ${imports[index]!.specifier}: it loads here, but not from the package: ${message}. ` +
          'Name what it needs in cell.toml: [cell] external = ["PACKAGE"], or files = ["FOLDER/**"]',
      );
    },
  };
}

/**
 * Lists the inputs of an unbundled package: its files, the symbolic links that lead to them, and the services that it
 * imports. `opened` has the files that only a test load of its npm packages found.
 */
export async function listTreeInputs(
  request: CodeRequest,
): Promise<Record<"files" | "links" | "services" | "opened", string[]>> {
  const needed = new NeededFiles(request);
  await needed.find();
  const { files, links } = needed.content;
  const named = files.size;
  const trials = trialsOf(needed);
  if (trials !== undefined) await tryInPlace(needed, trials);
  return {
    files: [...files],
    links: [...links.keys()],
    services: [...needed.services],
    opened: [...files].slice(named),
  };
}

/**
 * Creates the runner that test-loads a service's npm packages. Returns undefined if it imports none, or without
 * `trialCommand`.
 */
function trialsOf({ request, packageImports }: NeededFiles): TrialStarts | undefined {
  const { trialCommand } = request;
  return trialCommand === undefined || packageImports.length === 0 ? undefined : new TrialStarts(trialCommand, request);
}

/**
 * Test-loads the npm packages where they are installed, and includes the files that they open. Returns the imports that
 * succeeded.
 */
async function tryInPlace(needed: NeededFiles, trials: TrialStarts): Promise<TrialImport[]> {
  const edges = [...Map.groupBy(needed.packageImports, ({ file }) => file).values()]
    .map((same) => same.find(({ isLazy }) => !isLazy) ?? same[0]!);
  if (trials.sandbox.isMissing) {
    needed.warnings.push("its npm packages were loaded on trial without a sandbox, because this machine has none");
  }
  const folders = edges.map(({ file }) => packageFolderOf(file)!);
  const imports = edges.map(({ importer, specifier, isRequired }, index) => ({
    importer,
    specifier,
    isRequired,
    addons: addonsOf(folders[index]!, needed),
  }));
  const { failures, opened, libraries } = await trials.run({ source: needed.entry, imports }, trialPaths(needed));
  for (const [index, folder] of folders.entries()) {
    const failure = failures[index];
    if (failure?.isCertain) {
      const { importer, isLazy } = edges[index]!;
      if (!isLazy) throw unloadable(packageNameOf(folder), failure.message);
      needed.warnings.push(`${importer}: ${packageNameOf(folder)} fails when it is loaded: ${failure.message}`);
    }
    // If the npm package failed its test load, include all its files, because the test did not show which of them it
    // opens.
    if (failure !== null) needed.addPackage(folder);
  }
  for (const path of [...opened, ...libraries]) needed.addOpened(path);
  const system = libraries.filter((path) => !needed.content.files.has(path) && !USUAL_LIBRARY.test(basename(path)));
  if (system.length > 0) {
    needed.warnings.push(`native code uses libraries of this machine, which a node needs as well: ${listed(system)}`);
  }
  return imports.filter((_, index) => failures[index] === null);
}

/**
 * Throws if an npm package has modified its stored files, which root can do without a sandbox. Restores the files
 * first.
 */
function assertUnchanged(
  files: readonly string[],
  there: (file: string) => string,
  hashOf: (file: string) => string,
): void {
  const changed = files.filter((file) =>
    !existsSync(there(file)) || atOnce(hashing(sourceFile(there(file)))) !== hashOf(file)
  );
  if (changed.length === 0) return;
  for (const file of changed) writeFileSync(there(file), readFileSync(file));
  throw changesItself(changed[0]!);
}

function platformsOfFile(file: SourceFile): string[] {
  return platformsOf(nativeExcerpt(file));
}

function changesItself(file: string): CellError {
  return new CellError(
    "FAILED_PRECONDITION",
    `packing ${packageNameOf(file)}: loading the npm packages changes ${file}, and deployed files are read-only. ` +
      "Have the package write into the working directory",
  );
}

/**
 * Returns an npm package's native addons for this machine. Throws if better-sqlite3 has none, since it loads its addon
 * lazily.
 */
function addonsOf(folder: string, { content }: NeededFiles): string[] {
  const all = [...content.files].filter((file) => file.endsWith(".node") && packageFolderOf(file) === folder);
  if (all.length === 0 && packageNameOf(folder) === SQLITE) throw unloadable(SQLITE, "it has no native addon");
  return all.filter((file) => runsOn(ownPlatform(), platformsOfFile(sourceFile(file))));
}

function unloadable(name: string, why: string): CellError {
  const advice = name === SQLITE
    ? `Install version 13 or later (npm install ${SQLITE}@latest). ` +
      'To run the program unchanged in Node, set [cell] command = ["node", "FILE"], as cell import does. ' +
      'The runtime has SQLite with the same kind of interface: import { Database } from "bun:sqlite"'
    : `Install it again (npm rebuild ${name}). An addon has to use Node-API, and not the interfaces of V8`;
  return new CellError("FAILED_PRECONDITION", `packing ${name}: it does not load in this runtime: ${why}. ${advice}`);
}

/** The platforms of each npm package that runs native code on this machine. */
function nativePlatforms(
  contents: ReadonlyMap<string, SourceFile>,
  { wholePackages }: NeededFiles,
  root: string,
): TreeManifest["native"] {
  // Attribute a platform-specific package to the package that depends on it.
  const ownerOf = (folder: string): string => {
    const { os, cpu } = npmManifestOf(folder);
    const dependent = wholePackages.get(folder);
    return (os ?? cpu) !== undefined && dependent !== undefined ? ownerOf(dependent) : packageNameOf(folder);
  };
  const found = [...contents].flatMap(([file, content]) =>
    platformsOfFile(content).map((platform) => ({
      owner: isInstalled(file) ? ownerOf(packageFolderOf(file)!) : relative(root, file).split("/")[0]!,
      platform,
    }))
  );
  const owners = [...Map.groupBy(found, ({ owner }) => owner)]
    .map(([owner, files]) => [owner, [...new Set(files.map(({ platform }) => platform))].sort()] as const);
  return Object.fromEntries(owners.filter(([, platforms]) => runsOn(ownPlatform(), platforms)));
}

function noteOn(
  contents: ReadonlyMap<string, SourceFile>,
  { wholePackages, named }: NeededFiles,
  root: string,
): string {
  const bytes = contents.values().reduce((sum, { length }) => sum + length, 0);
  const whole = [...wholePackages].filter(([, dependent]) => dependent === undefined);
  const names = [...[...named].map((path) => relative(root, path)), ...whole.map(([folder]) => packageNameOf(folder))];
  const count = counted(contents.size, "file");
  return `packed as ${count}, ${formatSize(bytes)}${names.length === 0 ? "" : `, with ${listed(names.sort())}`}`;
}
