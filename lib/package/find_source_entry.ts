import { existsSync, lstatSync, readdirSync, readFileSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, extname, isAbsolute, join, relative, resolve } from "node:path";
import { CellError, orElse } from "../base/mod.ts";
import { serviceNameOf } from "../host/home/mod.ts";
import { resolveSourceFile } from "../service/mod.ts";
import { inspectPath, usersThatCount } from "../host/file_trust/mod.ts";
import {
  type BuildStage,
  CONFIG_FILE,
  configFile,
  hooksOf,
  isAppFolder,
  NO_CONFIG,
  programSettings,
  readServiceConfig,
  type ServiceConfig,
  stagedServiceName,
  withStaticRoot,
} from "./config/mod.ts";
import { serverFileIn } from "./format/mod.ts";

/** A service's name, configuration and folder, which are known before its `[cell] build` runs. */
export interface ServiceIdentity {
  readonly name: string;
  readonly config: ServiceConfig;
  /** The absolute path of the folder that may hold the `cell.toml`. See also `sourceFolder`. */
  readonly folder: string;
}

/** A service together with its entry file. */
export interface SourceEntry extends ServiceIdentity {
  /** The absolute path of the entry file. */
  readonly file: string;
}

/** A TypeScript entry, the folder of a foreign program, or a folder of static files. */
export type ServiceSource =
  & (SourceEntry & { readonly kind: "typescript" } | ServiceIdentity & { readonly kind: "program" | "site" })
  & { /** Whether a `cell.toml` counts. A site without one has settings all the same. */ readonly hasConfig: boolean };

const SOURCE_EXTENSIONS: readonly string[] = [".ts", ".tsx", ".mts", ".js", ".mjs"];
const ENTRY_NAMES: readonly string[] = ["index", "main", "mod"];
/** Matches the settings of build tools, which are often a project's only source at the top. */
const TOOL_CONFIG = /^(?:vite|vitest|next|nuxt|svelte|astro|eslint|postcss|tailwind|webpack|rollup|jest)\.config\./;
/** The maximum number of files that an error lists. */
const FILES_LISTED_MAX = 5;

/** The name and the configuration of a file or a folder, in production or a stage. A folder's service is named like the folder. */
export function serviceIdentity(fileOrFolder: string, name: string | undefined, stage?: BuildStage): ServiceIdentity {
  const identity = productionIdentity(fileOrFolder, name);
  if (stage === undefined) return identity;
  const { folder } = identity;
  const config = identity.config === NO_CONFIG ? NO_CONFIG : readServiceConfig(folder, stage);
  return { name: stagedServiceName(identity.name, stage), config, folder };
}

function productionIdentity(fileOrFolder: string, name: string | undefined): ServiceIdentity {
  const path = resolve(fileOrFolder);
  if (isFolder(path)) {
    if (isAppFolder(path)) {
      const advice = "Name the folder of one service. cell dev, deploy, check and rollback take them all";
      throw new CellError("INVALID_ARGUMENT", `${path} is an application. ${advice}`);
    }
    const config = countedConfig(path, path);
    return { name: name ?? config.name ?? serviceNameOf(join(path, "index.ts")), config, folder: path };
  }
  const folder = dirname(path);
  if (
    existsSync(path) &&
    programSettings(countedConfig(folder, path)).command?.some((word) => resolve(folder, word) === path)
  ) {
    throw new CellError(
      "INVALID_ARGUMENT",
      `reading ${fileOrFolder}: the command in ${
        configFile(folder)
      } runs this file. Name the folder instead: ${folder}`,
    );
  }
  const file = resolveSourceFile(fileOrFolder);
  const config = configOf(file);
  return { name: name ?? config.name ?? serviceNameOf(file), config, folder: dirname(file) };
}

/**
 * Determines what to build. A file is built with the `cell.toml` beside it, unless that names another entry. For a
 * folder, the first match wins:
 *
 * 1. the command or entry in its `cell.toml`;
 * 2. a file named index, main or mod;
 * 3. the file that is named like the folder;
 * 4. the only source file, unless it configures a build tool;
 * 5. `main` or `bin` of its package.json;
 * 6. its static files.
 *
 * Throws INVALID_ARGUMENT if the choice is ambiguous or nothing matches.
 */
export function serviceSource(fileOrFolder: string, name: string | undefined, stage?: BuildStage): ServiceSource {
  const identity = serviceIdentity(fileOrFolder, name, stage);
  const { config } = identity;
  const folder = sourceFolder(identity);
  const found = { ...identity, hasConfig: config !== NO_CONFIG };
  if (!isFolder(resolve(fileOrFolder))) return { ...found, kind: "typescript", file: resolveSourceFile(fileOrFolder) };
  const { command, http } = programSettings(config);
  if (command !== undefined) return { ...found, kind: "program" };
  if (config.entry !== undefined) {
    return { ...found, kind: "typescript", file: configuredEntry(identity, config.entry) };
  }
  const mayBeEntry = (file: string): boolean =>
    !config.exclude?.includes(file) && (http?.static === undefined || !isPartOfSite(folder, http.static, file));
  const scripts = hooksOf(config).map(({ script = "" }) => join(script));
  const sources = sourcesIn(folder).filter((file) => !scripts.includes(file) && mayBeEntry(file));
  const entry = obviousEntry(folder, sources) ?? npmEntries(folder).find(mayBeEntry);
  const mayBeSite = (http !== undefined || !existsSync(configFile(identity.folder))) &&
    existsSync(join(folder, "index.html"));
  const isForPage = (file: string): boolean => mayBeSite && isPageScript(folder, file);
  if (entry !== undefined && !isForPage(entry)) return { ...found, kind: "typescript", file: join(folder, entry) };
  const others = sources.filter((file) => !isForPage(file));
  if (others.length > 0) throw entry === undefined ? unclearEntry(folder, sources) : unclearSite(folder, others[0]!);
  if (http?.static !== undefined) return { ...found, kind: "site" };
  if (!mayBeSite) throw unclearEntry(folder, sources);
  const ofServer = serverFileIn(folder);
  if (ofServer !== undefined) throw unclearSite(folder, ofServer);
  return { ...found, kind: "site", config: { ...config, settings: withStaticRoot(config.settings) } };
}

/** `serviceSource` for a command that needs a TypeScript entry. Throws INVALID_ARGUMENT for a foreign program and a site. */
export function sourceEntry(fileOrFolder: string, name: string | undefined): SourceEntry {
  const source = serviceSource(fileOrFolder, name);
  const { folder, config } = source;
  if (source.kind === "typescript") return { file: source.file, name: source.name, config, folder };
  const key = programSettings(config).image === undefined ? "a command" : "an image";
  const what = source.kind === "site" ? "is a site of static files" : `has ${key} in its ${CONFIG_FILE}`;
  throw new CellError(
    "INVALID_ARGUMENT",
    `reading the folder ${folder}: this needs a TypeScript entry, and the folder ${what}. cell run and cell deploy take it`,
  );
}

/**
 * Reads the `cell.toml` beside a file, whose path must be absolute. Returns an empty configuration if it names another
 * entry or a command. Throws like `readServiceConfig`.
 */
export function configOf(file: string): ServiceConfig {
  const folder = dirname(file);
  const config = countedConfig(folder, file);
  if (programSettings(config).command !== undefined) return NO_CONFIG;
  return config.entry === undefined || resolve(folder, config.source ?? ".", config.entry) === file
    ? config
    : NO_CONFIG;
}

/** The configuration in a folder (absolute path), whichever file it is for. Throws like `readServiceConfig`. */
export function configIn(folder: string): ServiceConfig {
  return countedConfig(folder, folder);
}

/**
 * Reads a folder's `cell.toml`, or returns an empty configuration if other users could have written it. Throws
 * FAILED_PRECONDITION if such a file is the user's own and has an access list, since ignoring it would open the
 * service. `source` is the file or folder that the user named.
 */
function countedConfig(folder: string, source: string): ServiceConfig {
  const path = configFile(folder);
  const { objection, isOwn = true } = inspectPath(path, usersThatCount(source)) ?? {};
  // Ignore an application's cell.toml, because it does not apply to a script that happens to be in the application's
  // folder.
  if ((objection === undefined || isOwn) && isAppFolder(folder)) return NO_CONFIG;
  if (objection === undefined) return readServiceConfig(folder);
  if (isOwn && readServiceConfig(folder).allow !== undefined) {
    throw new CellError(
      "FAILED_PRECONDITION",
      `reading ${path}: it says who may call the service, and ${objection.why}. ` +
        (objection.remedy === undefined
          ? "Move the service to a folder of your own."
          : `Close it to others: ${objection.remedy}`),
    );
  }
  return NO_CONFIG;
}

function configuredEntry(identity: ServiceIdentity, entry: string): string {
  const folder = sourceFolder(identity);
  const path = resolveSourceFile(join(folder, entry));
  const inside = relative(realpathSync(folder), realpathSync(path));
  if (inside.startsWith("..") || isAbsolute(inside)) {
    throw new CellError(
      "INVALID_ARGUMENT",
      `reading ${configFile(identity.folder)}: entry: expected a file in this folder, and ${entry} leads out of it`,
    );
  }
  return path;
}

function obviousEntry(folder: string, sources: readonly string[]): string | undefined {
  for (const name of [...ENTRY_NAMES, basename(folder)]) {
    const found = sources.find((source) => basename(source, extname(source)) === name);
    if (found !== undefined) return found;
  }
  return sources.length === 1 && !TOOL_CONFIG.test(sources[0]!) ? sources[0] : undefined;
}

/** The files in the folder that `main` and a single `bin` of its package.json name, relative to the folder. */
function npmEntries(folder: string): string[] {
  const path = join(folder, "package.json");
  if (inspectPath(path, usersThatCount(folder))?.objection !== undefined) return [];
  const { main, bin } = orElse(() => Object(Bun.JSONC.parse(readFileSync(path, "utf8"))), {});
  const commands: unknown[] = typeof bin === "object" && bin !== null ? Object.values(bin) : [bin];
  return [main, ...commands.length === 1 ? commands : []]
    .flatMap((name) => typeof name === "string" ? [name, `${name}.js`, `${name}/index.js`] : [])
    .map((name) => relative(folder, resolve(folder, name)))
    .filter((name) => !name.startsWith("../") && orElse(() => statSync(join(folder, name)).isFile(), false));
}

/** Whether a file is for browsers or for a site's build: it is served, or a tool's configuration, or a script of index.html. */
function isPartOfSite(folder: string, staticFolder: string, file: string): boolean {
  const isServed = staticFolder === "." ? /\.m?js$/.test(file) : file.startsWith(`${staticFolder}/`);
  return isServed || /\.config\.[a-z]+$/.test(file) || scriptsOfPage(folder).includes(file);
}

/** Whether index.html loads a JavaScript file that exports nothing. */
function isPageScript(folder: string, file: string): boolean {
  return /\.m?js$/.test(file) && scriptsOfPage(folder).includes(file) &&
    !/^\s*export\b|\bexports\s*[.=[]/m.test(readFileSync(join(folder, file), "utf8"));
}

function scriptsOfPage(folder: string): string[] {
  const page = orElse(() => readFileSync(join(folder, "index.html"), "utf8"), "");
  return [...page.matchAll(/\bsrc=["']?(?:\.?\/)?([^"'\s>?]+)/g)].map(([, name]) => name!);
}

function unclearSite(folder: string, file: string): CellError {
  return new CellError(
    "INVALID_ARGUMENT",
    `reading the folder ${folder}: it has index.html, and ${file}, which may not be for browsers. Write into ${CONFIG_FILE} ` +
      'what runs, [cell] command = ["python3", "app.py"] or entry = "FILE", or publish its files: [cell.http] static = "."',
  );
}

function unclearEntry(folder: string, sources: readonly string[]): CellError {
  const found = sources.length === 0
    ? "no TypeScript file"
    : `${sources.slice(0, FILES_LISTED_MAX).join(", ")}${sources.length > FILES_LISTED_MAX ? ", ..." : ""}`;
  return new CellError(
    "INVALID_ARGUMENT",
    `reading the folder ${folder}: which file is the service? Expected index.ts, main.ts, mod.ts, ` +
      `${
        basename(folder)
      }.ts or a single file, found ${found}. Name the file, or write its name into ${CONFIG_FILE}: ` +
      '[cell] entry = "FILE", or for another program command = ["python3", "app.py"]',
  );
}

/** Lists the source files in a folder, except those of untrusted users. */
function sourcesIn(folder: string): string[] {
  const users = usersThatCount(folder);
  const isOwn = (name: string) => users.has(lstatSync(join(folder, name)).uid);
  const isSource = (name: string) =>
    SOURCE_EXTENSIONS.includes(extname(name)) && !/\.(?:d|test|spec)\.[a-z]+$/.test(name);
  const names = readdirSync(folder, { withFileTypes: true });
  const order = (name: string) => SOURCE_EXTENSIONS.indexOf(extname(name));
  return names.filter((entry) => !entry.isDirectory() && isSource(entry.name) && isOwn(entry.name)).map(({ name }) =>
    name
  )
    .sort((a, b) => order(a) - order(b) || (a < b ? -1 : 1));
}

/** Whether a path is a folder. False if it cannot be inspected; reading it as a file then reports why. */
function isFolder(path: string): boolean {
  return orElse(() => statSync(path).isDirectory(), false);
}

/**
 * Returns the folder that is built and packed, and to which the paths of the `cell.toml` are relative. Throws
 * INVALID_ARGUMENT if `[cell] source` names no folder.
 */
export function sourceFolder({ folder, config: { source } }: { folder: string; config: ServiceConfig }): string {
  if (source === undefined) return folder;
  const path = resolve(realpathSync(folder), source);
  if (orElse(() => statSync(path).isDirectory(), false)) return realpathSync(path);
  throw new CellError("INVALID_ARGUMENT", `${configFile(folder)}: [cell] source: there is no folder ${path}`);
}
