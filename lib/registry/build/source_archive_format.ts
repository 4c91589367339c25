import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { attempting, MIB } from "../../base/mod.ts";
import { type GitFiles, isGitPath } from "../git/mod.ts";
import { isServiceName } from "../../host/home/mod.ts";

/**
 * The maximum size of a release's source. It exceeds the package limit, because a source includes the declarations of
 * npm packages.
 */
export const SOURCE_BYTES_MAX = 384 * MIB;
const SOURCE_FORMAT = 1;
/** The name of the build recipe, which is stored beside the folder of source files in git. */
const RECIPE_FILE = "source.json";
const FILES_FOLDER = "files/";

/** The settings needed to rebuild a package from its source files. */
export interface Recipe {
  readonly service: string;
  /** The path that `cell deploy` would be given: the service's file, or "." where cell.toml names it. */
  readonly start: string;
  /** The files that may be executed. */
  readonly executables: readonly string[];
  /**
   * The files that npm packages open when they are loaded. They are listed so that a machine that verifies the build
   * need not run those packages to find them.
   */
  readonly opened: readonly string[];
}

/** Exactly the files that a package was built from, by their path below the service's folder. */
export interface PackageSource extends Recipe {
  readonly files: GitFiles;
}

/** A place that may have the source of a package. None is trusted. */
export interface SourceProvider {
  /** The provider's name in messages. */
  readonly name: string;
  /** Fetches a package's source. Returns undefined if the provider does not have it. */
  fetchSource(sha256: string): Promise<PackageSource | undefined>;
}

/**
 * Returns the files under which a release's source is committed to `refs/cell/source/` of a mirror: `source.json` with
 * the build recipe, and the sources below `files/`.
 */
export function sourceTree({ service, start, executables, opened, files }: PackageSource): GitFiles {
  const recipe = `${JSON.stringify({ format: SOURCE_FORMAT, service, start, executables, opened }, null, 2)}\n`;
  return new Map([
    [RECIPE_FILE, Buffer.from(recipe)],
    ...[...files].map(([path, bytes]) => [FILES_FOLDER + path, bytes] as const),
  ]);
}

/** Decodes the output of `sourceTree`. Throws DATA_LOSS, also for a path that leads out of the folder. */
export function sourceOfTree(tree: GitFiles): PackageSource {
  return damagedUnless(() => {
    const { format, service, start, executables, opened } = JSON.parse(new TextDecoder().decode(tree.get(RECIPE_FILE)));
    if (format !== SOURCE_FORMAT) throw new Error(`expected format ${SOURCE_FORMAT}, found ${format}`);
    const below = [...tree].filter(([path]) => path.startsWith(FILES_FOLDER));
    const files = new Map(below.map(([path, bytes]) => [path.slice(FILES_FOLDER.length), bytes]));
    const wrong = files.keys().find((path) => !isGitPath(path));
    if (wrong !== undefined) throw new Error(`expected paths inside of its folder, found ${JSON.stringify(wrong)}`);
    if (typeof service !== "string" || !isServiceName(service)) throw new Error("expected the name of a service");
    if (start !== "." && !files.has(start)) throw new Error("expected its start among its files");
    if (![executables, opened].every((list) => Array.isArray(list) && list.every((path) => files.has(path)))) {
      throw new Error("expected executables and opened to list some of its files");
    }
    return { service, start, executables, opened, files };
  });
}

/**
 * Encodes a source as one file for sending and signing: a JSON line with the sorted paths and sizes of `sourceTree`,
 * followed by the contents.
 */
export function sourceBytes(source: PackageSource): Uint8Array {
  const tree = new Map([...sourceTree(source)].sort(([a], [b]) => a < b ? -1 : 1));
  const index = JSON.stringify([...tree].map(([path, { length }]) => [path, length]));
  return Buffer.concat([Buffer.from(`${index}\n`), ...tree.values()]);
}

/** Decodes the output of `sourceBytes`. Throws like `sourceOfTree`. */
export function sourceOfBytes(bytes: Uint8Array): PackageSource {
  return sourceOfTree(damagedUnless(() => {
    let at = bytes.indexOf(10) + 1;
    const tree = new Map<string, Uint8Array>();
    for (const [path, size] of JSON.parse(new TextDecoder().decode(bytes.subarray(0, at)))) {
      if (!Number.isSafeInteger(size) || size < 0) throw new Error("expected the size of each file");
      tree.set(String(path), bytes.subarray(at, at += size));
    }
    if (at !== bytes.length) throw new Error(`expected ${at} bytes, found ${bytes.length}`);
    return tree;
  }));
}

/** Writes the files of a source into a new folder. */
export function layOut({ files, executables }: PackageSource, folder: string): void {
  const isExecutable = new Set(executables);
  for (const [name, bytes] of files) {
    const path = join(folder, name);
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    writeFileSync(path, bytes, { flag: "wx", mode: isExecutable.has(name) ? 0o700 : 0o600 });
  }
}

function damagedUnless<T>(read: () => T): T {
  return attempting("the source is damaged", "DATA_LOSS", read);
}
