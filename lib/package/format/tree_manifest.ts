import { dirname, join } from "node:path";
import { CellError } from "../../base/mod.ts";
import type { BunTsconfigOptions } from "../../schema/typescript/mod.ts";

/** The folder of a package that holds the project. */
export const PROJECT_FOLDER = "app";
/** The folder in a package that holds the `node_modules` folders from outside the project. */
export const LINKED_FOLDER = "linked";
/** The folder in a package that holds the trees of its further platforms. */
export const PLATFORMS_FOLDER = "platforms";
/** The maximum length of a path in a package, so that it still fits after the home's path. */
const NAME_LENGTH_MAX = 1024;
const TOP_FOLDER = new RegExp(`^(?:${PROJECT_FOLDER}|${LINKED_FOLDER}|${PLATFORMS_FOLDER})(?:/|$)`);
/** Matches a path with a zero byte, or with a part that is empty, "." or "..". */
const ODD_PART = /\0|(?:^|\/)\.{0,2}(?:\/|$)/;

/** The manifest's description of an unbundled package. All paths are relative to the package. */
export interface TreeManifest {
  /** The source file that is run. A foreign program and a site have none. */
  entry?: string;
  /** The folder of the service's `cell.toml`. Only packages of `PROGRAM_FORMAT` have it. */
  folder?: string;
  /** The options of the project's tsconfig.json. */
  options: BunTsconfigOptions;
  /** The target of each symbolic link. */
  links: { [name: string]: string };
  /** The files that may be executed. */
  executables: string[];
  /** For each program, npm package or Python module with native files: their platforms, such as "linux-x64-glibc". */
  native: { [npmPackage: string]: string[] };
  /** The package's files that appear in the service's working directory, by their path there. */
  shown: { [name: string]: string };
  /**
   * The paths beside the code that link into the data folder, relative to `folder`. The value gives the initial
   * content: a file of the package to copy, "" for no file, or null for a folder.
   */
  writable?: { [name: string]: string | null };
  /** The keys of `writable` that `[cell] writable` names. Cell has guessed the keys outside of these paths. */
  declared?: string[];
  /**
   * The modes that differ from `usualMode`, by their paths relative to `folder`. Only the mounts of an image have this
   * table. The files of other packages are read-only, and closed to other users.
   */
  modes?: { [name: string]: number };
}

/** The mode of a mounted file or folder that `modes` does not list. */
export function usualMode(isFolderOrExecutable: boolean): number {
  return isFolderOrExecutable ? 0o755 : 0o644;
}

/** The mode of each file and folder in a tree's `folder`, by its name in the package. Empty for a tree without `modes`. */
export function modesOf(
  tree: TreeManifest | undefined,
  files: { readonly [name: string]: string },
): Map<string, number> {
  if (tree?.modes === undefined) return new Map();
  const { folder = PROJECT_FOLDER, links, modes } = tree;
  const inner = (names: readonly string[]): string[] =>
    names.filter((name) => name.startsWith(`${folder}/`)).map((name) => name.slice(folder.length + 1));
  const names = inner(Object.keys(files));
  const executables = new Set(inner(tree.executables));
  const folders = foldersOf([...names, ...inner(Object.keys(links))]);
  return new Map([...folders, ...names].map((name) => {
    const mode = Object.hasOwn(modes, name) ? modes[name]! : usualMode(folders.has(name) || executables.has(name));
    // The agent has to verify every file, and to prune every folder.
    return [join(folder, name), mode | (folders.has(name) ? 0o700 : 0o400)];
  }));
}

/** Whether a relative path stays inside its folder, and is written in its shortest form. */
export function isInnerName(name: string): boolean {
  return !ODD_PART.test(name);
}

/** Whether a path stays inside the tree of a package. */
export function isTreeName(name: string): boolean {
  return name.length <= NAME_LENGTH_MAX && TOP_FOLDER.test(name) && !ODD_PART.test(name);
}

/** Reads the `tree` of a manifest with these files. Throws INVALID_ARGUMENT when a path of it leads out of the package. */
export function parseTree(value: unknown, files: readonly string[]): TreeManifest {
  const { entry, folder, options, links, executables, native, shown, writable, declared, modes } =
    (value ?? {}) as Partial<
      TreeManifest
    >;
  const known = new Set(files);
  if (folder !== undefined && !isPath(folder)) throw wrong("folder", "a path in the package");
  if (entry === undefined ? folder === undefined : !isPath(entry) || !known.has(entry)) {
    throw wrong("entry", "one of the files");
  }
  if (!isTable(options)) throw wrong("options", "an object");
  const isPaths = (list: unknown): boolean => Array.isArray(list) && list.every(isPath);
  if (!isPath(options.baseUrl ?? PROJECT_FOLDER) || !Object.values(options.paths ?? {}).every(isPaths)) {
    throw wrong("options", "paths in the package");
  }
  if (!isTable(links) || !Object.entries(links).flat().every(isPath)) throw wrong("links", "paths in the package");
  const behindLink = firstBehindLink([...files, ...Object.keys(links).map(dirname)], links);
  if (behindLink !== undefined) throw wrong("links", `no link on the way to ${behindLink}`);
  if (!Array.isArray(executables) || !executables.every((name) => known.has(name))) {
    throw wrong("executables", "some of the files");
  }
  const isTexts = (list: unknown): boolean => Array.isArray(list) && list.every((text) => typeof text === "string");
  if (!isTable(native) || !Object.values(native).every(isTexts)) throw wrong("native", "lists of platforms");
  if (!isTable(shown) || !Object.keys(shown).every(isInnerName) || !Object.values(shown).every(isPath)) {
    throw wrong("shown", "names of paths in the package");
  }
  const isFree = (name: string): boolean => isPath(`${folder}/${name}`) && !isBehindLink(`${folder}/${name}`, links);
  if (
    !Object.entries(writable ?? {}).every(([name, seed]) =>
      isFree(name) && (seed === null || seed === "" || known.has(seed))
    )
  ) {
    throw wrong("writable", "paths in the service's folder");
  }
  if (declared !== undefined && !(isTexts(declared) && declared.every((name) => Object.hasOwn(writable ?? {}, name)))) {
    throw wrong("declared", "some of the writable paths");
  }
  // A mode above 0o777 would put a setuid program on the node.
  const isMode = (mode: number): boolean => Number.isInteger(mode) && mode >= 0 && mode <= 0o777;
  if (modes !== undefined && !(isTable(modes) && Object.values(modes).every(isMode))) {
    throw wrong("modes", "permissions");
  }
  const toData = Object.fromEntries(Object.keys(writable ?? {}).map((name) => [`${folder}/${name}`, ""]));
  const inData = firstBehindLink([...files, ...Object.keys(links)], toData);
  if (inData !== undefined) throw wrong("writable", `no path on the way to ${inData}`);
  return {
    ...entry !== undefined && { entry },
    ...folder !== undefined && { folder },
    options,
    links,
    executables,
    native,
    shown,
    ...writable && { writable },
    ...declared && { declared },
    ...modes && { modes },
  };
}

/** Applies `change` to every path in the options. Paths for which it returns undefined are dropped. */
export function withPaths(
  options: BunTsconfigOptions,
  change: (path: string) => string | undefined,
): BunTsconfigOptions {
  const { baseUrl, paths, ...others } = options;
  const base = baseUrl === undefined ? undefined : change(baseUrl);
  const changed = Object.entries(paths ?? {}).map(([name, list]) => [name, list.flatMap((path) => change(path) ?? [])]);
  return {
    ...others,
    ...(base === undefined ? {} : { baseUrl: base }),
    ...(paths === undefined ? {} : { paths: Object.fromEntries(changed.filter(([, list]) => list!.length > 0)) }),
  };
}

/** Whether a path, or a folder above it, is one of the keys of `links`. */
export function isBehindLink(name: string, links: object): boolean {
  for (let path = name; path !== "."; path = dirname(path)) if (Object.hasOwn(links, path)) return true;
  return false;
}

/** Finds the first path that `isBehindLink`. The paths are sorted, so most share the folder of the one before. */
function firstBehindLink(names: readonly string[], links: object): string | undefined {
  let freeFolder = ".";
  for (const name of names) {
    const folder = dirname(name);
    if (folder === freeFolder ? Object.hasOwn(links, name) : isBehindLink(name, links)) return name;
    freeFolder = folder;
  }
  return undefined;
}

function isPath(value: unknown): boolean {
  return typeof value === "string" && isTreeName(value);
}

function isTable<T>(value: T): value is NonNullable<T> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function wrong(field: string, expected: string): CellError {
  return new CellError("INVALID_ARGUMENT", `tree.${field}: expected ${expected}`);
}

/** The folders above these relative names, including ".", each before the folders in it. */
export function foldersOf(names: readonly string[]): Set<string> {
  const folders = new Set(["."]);
  for (let name of names) while (!folders.has(name = dirname(name))) folders.add(name);
  return new Set([".", ...[...folders].sort()]);
}
