/** Chooses which paths in a program's folder become links into its data folder. */
import { lstatSync, readFileSync, statSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { orElse } from "../../base/mod.ts";
import { isInstalled } from "../bundler/mod.ts";
import { CODE_NAME, isBehindLink, type TreeManifest } from "../format/mod.ts";
import { databasesBeside, databasesNamedIn, isDatabase } from "./database_files.ts";
import { isInside, kindOf } from "./file_patterns.ts";
import type { FolderListing } from "./folder_files.ts";
import type { TreeContent } from "./tree_layout.ts";

/**
 * Matches folders that tools create. A start script may test whether one exists before filling it, so it must not be
 * created empty.
 */
const TOOL_FOLDER = /^(?:node_modules|\.?venv|env|vendor|target|build|dist|\..*cache)$/;
/** Matches folders whose code names databases that the service hardly opens. */
const LIBRARY_FOLDER = /^(?:vendor|site-packages|tests?)$/;
const DATA_NAME = /\.(?:jsonl?|csv|log)$/i;
const KEEP_NAME = /^\.(?:git)?keep$/;
/** Matches code that stores data in Flask's `instance` folder. */
const FLASK_INSTANCE = /\binstance_path\b|sqlite:\/\/\/\w/;

/**
 * The absolute paths in a program's source folder that become links into its writable data folder once it is deployed.
 */
export interface DataPaths {
  readonly folders: string[];
  /** The database files in the package, which are copied into the data folder as its initial content. */
  readonly seeded: string[];
  /** The data files that get no initial copy from the package, because the program creates them itself. */
  readonly unseeded: string[];
  /** The source that names each database beside itself, by the path of the database. These paths may be read-only. */
  readonly named: ReadonlyMap<string, string>;
}

/**
 * Finds the data paths of the program in `root`. `ignored` lists the paths that `.gitignore` excluded from `own`, and
 * `served` lists the static files.
 */
export function dataPaths(
  root: string,
  content: TreeContent,
  { own, ignored, served }: { own: FolderListing; ignored: readonly string[]; served: readonly string[] },
): DataPaths {
  const files = [...content.files].filter((file) => isInside(file, root) && !isInstalled(`/${relative(root, file)}`));
  const sources = files.filter((file) => CODE_NAME.test(file));
  // A folder with code or static files stays in the package: imports resolve from the real path, and the static server follows
  // no link out of its folder.
  const fixed = [...sources, ...served, ...files.filter((file) => !basename(file).includes(".") && isExecutable(file))];
  const marked = files.filter((file) => KEEP_NAME.test(basename(file))).map(dirname)
    .filter((folder) => folder !== root && !fixed.some((file) => isInside(file, folder)));
  const folders = [
    ...own.emptyFolders,
    ...ignored.filter((path) => kindOf(path) === "folder" && !TOOL_FOLDER.test(basename(path))),
  ];
  const unseeded = ignored.filter((path) => kindOf(path) === "file" && (isDatabase(path) || DATA_NAME.test(path)));
  const beside = new Map<string, string>();
  for (const source of sources) {
    const text = readFileSync(source, "utf8");
    const named = databasesNamedIn(text).flatMap((name) => [join(root, name), join(dirname(source), name)]);
    for (const path of named.filter((path) => kindOf(path) !== "folder")) {
      if (kindOf(dirname(path)) === "folder") unseeded.push(path);
      else folders.push(dirname(path));
    }
    for (const name of databasesBeside(text)) beside.set(join(dirname(source), name), source);
    if (source.endsWith(".py") && FLASK_INSTANCE.test(text)) folders.push(join(root, "instance"));
  }
  const isFree = (path: string): boolean => !content.holds(path) && !hasLinkOnTheWay(path, root);
  return {
    folders: [...marked, ...folders.filter(isFree)],
    seeded: files.filter(isDatabase),
    unseeded: unseeded.filter(isFree),
    named: beside,
  };
}

/** Returns a warning for each of the databases in `named` that `tree` leaves read-only. */
export function databaseWarnings(root: string, named: DataPaths["named"], { writable = {} }: TreeManifest): string[] {
  return [...named].flatMap(([path, source]) => {
    const name = relative(root, path);
    const code = relative(root, source);
    const isOfLibrary = code.split("/").some((part) => LIBRARY_FOLDER.test(part));
    if (!isInside(path, root) || isOfLibrary || isBehindLink(name, writable) || hasLinkOnTheWay(path, root)) return [];
    return `${code} names the database ${name} beside its code, where files are read-only. To keep it as data: ` +
      `[cell] writable = [${JSON.stringify(name)}]`;
  });
}

function isExecutable(file: string): boolean {
  return (statSync(file).mode & 0o100) !== 0;
}

/** Whether a path, or a folder between it and `root`, is a symlink. */
export function hasLinkOnTheWay(path: string, root: string): boolean {
  return path !== root &&
    (orElse(() => lstatSync(path).isSymbolicLink(), false) || hasLinkOnTheWay(dirname(path), root));
}
