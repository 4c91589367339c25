import { fstatSync, readdirSync, statSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { orElse } from "../../lib/base/mod.ts";
import { parseImageReference } from "../../lib/image/format/mod.ts";
import {
  configFile,
  programSettings,
  type ServiceIdentity,
  sidecarReferences,
  sourceFolder,
} from "../../lib/package/mod.ts";
import { filesMatching, gitignoreFilter } from "../../lib/package/unbundled/mod.ts";
import { scanImports } from "../../lib/service/loader/mod.ts";
import type { ImageSettings } from "../../lib/service/proxy_protocol/mod.ts";
import { fileState } from "../../lib/service/watch/mod.ts";
import { STDERR, STDOUT } from "../terminal/tty.ts";

/**
 * Matches files that are not sources: hidden files, installed packages, editors' temporary files, logs and databases.
 */
const NO_SOURCE = /^[.#]|^(?:node_modules|__pycache__|4913)$|(?:~|___|\.(?:tmp|log|db|sqlite3?)|-(?:wal|shm|journal))$/;
const SCRIPT = /\.(?:[cm]?[jt]sx?|vue|svelte)$/;
/** The files that show that an npm package was installed: at least one of them changes. */
const PACKAGE_FILES = ["package.json", "node_modules/.package-lock.json", "bun.lock", "pnpm-lock.yaml", "yarn.lock"];
/** The number of files after which the directory walk stops. */
const FILES_MAX = 20_000;

/** The files and folders in `root` that a developer may edit. `root` is the first folder. */
export function listSources(root: string, skipped: readonly string[]): { files: string[]; folders: string[] } {
  const isIgnored = gitignoreFilter(root);
  const files: string[] = [];
  const folders: string[] = [root];
  for (const folder of folders) {
    if (files.length >= FILES_MAX) break;
    // The folder may have been removed a moment ago.
    for (const entry of orElse(() => readdirSync(folder, { withFileTypes: true }), [])) {
      const path = join(folder, entry.name);
      if (NO_SOURCE.test(basename(path)) || skipped.includes(path) || isIgnored(path, entry.isDirectory())) continue;
      (entry.isDirectory() ? folders : files).push(path);
    }
  }
  return { files, folders };
}

/** Finds the files that a service's package is made from. */
export class ServiceInputs {
  /** The folders in which a new file would be an input. */
  folders: readonly string[] = [];
  /**
   * The input files that only the compiler can find, such as imports that resolve through `paths` in a tsconfig.json.
   */
  compiled: readonly string[] = [];
  #imported = new Set<string>();
  #states = new Map<string, string>();

  constructor(private readonly root: string) {}

  get files(): Iterable<string> {
    return this.#states.keys();
  }

  /** Scans the disk, and returns the files that were changed, added or deleted since the last call. */
  changes(service: ServiceIdentity): string[] {
    const before = this.#states;
    const own = this.#ownFiles(service);
    const states = new Map([...own, ...this.#imported].map((path) => [path, fileState(path)]));
    const isDifferent = (path: string): boolean => states.get(path) !== before.get(path);
    for (const path of this.compiled) if (before.has(path)) states.set(path, states.get(path) ?? fileState(path));
    const gone = [...before.keys()].filter((path) => !states.has(path) && fileState(path) !== before.get(path));
    const changed = [...states.keys().filter(isDifferent), ...gone].filter((path) => !isOwnOutput(path));
    if (changed.length > 0) this.#imported = importedBy(own);
    for (const path of [...this.#imported, ...this.compiled]) states.set(path, states.get(path) ?? fileState(path));
    this.#states = states;
    return changed;
  }

  #ownFiles(service: ServiceIdentity): string[] {
    const folder = sourceFolder(service);
    const { config } = service;
    const { command = [], http, image } = programSettings(config);
    const site = http?.static === undefined ? [] : [join(folder, http.static)];
    const isBuilt = config.build !== undefined;
    const listings = [listSources(folder, site), ...isBuilt ? [] : site.map((path) => listSources(path, []))];
    this.folders = listings.flatMap(({ folders }) => folders);
    // Without a build command, the files that cell.toml names are inputs even if git ignores them, because another tool
    // writes them.
    const patterns = isBuilt ? [] : [
      ...config.files ?? [],
      ...image ? imageInputs(image, config) : command.slice(0, 1),
      ...config.entry ? [config.entry] : [],
    ];
    const named = patterns.flatMap((pattern) => orElse(() => filesMatching(resolve(folder, pattern)), []));
    return [
      configFile(service.folder),
      ...listings.flatMap(({ files }) => files),
      ...named.filter((path) => !NO_SOURCE.test(basename(path))),
      ...PACKAGE_FILES.flatMap((name) => [join(this.root, name), join(folder, name)]),
      join(this.root, "tsconfig.json"),
    ];
  }
}

/** Returns the mounted paths, and the files that change with local images. The whole folder is listed anyway. */
function imageInputs(image: ImageSettings, config: ServiceIdentity["config"]): string[] {
  const ofImages = [image, ...sidecarReferences(config)].flatMap(({ reference }) => {
    // The build reports a malformed reference.
    const parsed = orElse(() => parseImageReference(reference), undefined);
    if (parsed === undefined || parsed.kind === "registry") return [];
    return parsed.kind === "oci" ? join(parsed.path, "index.json") : parsed.path;
  });
  return [...Object.values(image.mounts).filter((path) => path !== "."), ...ofImages];
}

/** Returns the other files that the scripts import by relative paths, including the paths of unresolved imports. */
function importedBy(own: readonly string[]): Set<string> {
  const imported = new Set<string>();
  for (const script of own) {
    if (!SCRIPT.test(script) || imported.has(script)) continue;
    // Ignore an unreadable import here. The build reports it.
    const found = orElse(() => scanImports(script), undefined);
    for (const path of [...found?.files ?? [], ...found?.missing ?? []]) imported.add(path);
  }
  return imported.difference(new Set(own));
}

/** Whether this command prints into the file, as after `cell dev > out.txt`. */
function isOwnOutput(path: string): boolean {
  const file = orElse(() => statSync(path), undefined);
  return [STDOUT, STDERR].map((fd) => fstatSync(fd)).some(({ dev, ino }) => dev === file?.dev && ino === file.ino);
}
