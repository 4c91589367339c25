import { type AppNames, assertStageName, CellError, GUARDS, type Stage, toCellError } from "../../base/mod.ts";
import { type CapsidSettings, parseCapsidSettings } from "../../host/sandbox/mod.ts";
import { assertServiceName } from "../../host/home/mod.ts";
import {
  type KeyedService,
  parseKeyedService,
  parseSchema,
  parseServiceEvents,
  type Schema,
  type ServiceEvents,
  sortedByName,
} from "../../schema/mod.ts";
import type { MethodOrigin, RemoteImports } from "../../schema/typescript/mod.ts";
import { isOpenName, type ServiceRouting, usableServiceRouting } from "../../service/mod.ts";
import type { WrittenSettings } from "../../host/toml/mod.ts";
import { ownPart } from "./native_platform.ts";
import { PACKAGE_BYTES_MAX, PACKAGE_FILES_MAX, SMALL_PACKAGE } from "./package_limits.ts";
import { parsePinnedImage, type PinnedImage } from "./pinned_image.ts";
import { parseParts, PARTS_MAX, type PlatformPart } from "./platform_parts.ts";
import { isTreeName, parseTree, type TreeManifest } from "./tree_manifest.ts";

/** The format number of a package with a bundle. */
export const PACKAGE_FORMAT = 1;
/** The format number of a package with a tree of files. A Cell that reads only bundles refuses this number. */
export const TREE_FORMAT = 2;
/**
 * The format number of a bundle or tree with `command`, `uses`, `[cell.http]` or `[cell.tcp]`. A Cell that would ignore
 * those keys refuses this number.
 */
export const PROGRAM_FORMAT = 3;
/** The key among the written settings which records that `[cell.data]` is present, even if it is empty. */
export const DATA_TABLE = "cell.data";
/** The name of the file with a package's bundled code. */
export const CODE_FILE = "service.js";
/** The name of the file with a package's schema. */
export const SCHEMA_FILE = "schema.json";
/** The name of a package's manifest. The SHA-256 of this file identifies the package. */
export const MANIFEST_FILE = "manifest.json";

/** The contents of `manifest.json`. */
export interface PackageManifest {
  format: typeof PACKAGE_FORMAT | typeof TREE_FORMAT | typeof PROGRAM_FORMAT;
  /** The service's name, which the code was built for. */
  service: string;
  /**
   * The stage that the package was built for; absent in production. `service`, `allow` and `events` then have the
   * staged names.
   */
  stage?: Stage;
  /** The application whose folder had the source. Absent outside of one, and in packages of Cell 0.2.0. */
  app?: AppNames;
  /**
   * The base name of the source file. For a foreign program it is the command's first word, for an image its reference, and for a
   * site it is empty.
   */
  entry: string;
  /** The fingerprint of the schema. */
  species: string;
  /** Whether the service is an instance of the default-exported class. */
  defaultClass: boolean;
  /** Where the runtime finds the function of each method. */
  origins: { [method: string]: MethodOrigin };
  /**
   * The names that the code imports from each other service. A list with `*` also has the methods that the service had
   * at build time.
   */
  remoteImports: RemoteImports;
  /** The recorded schemas of other services that the code was compiled against. */
  imports: { [service: string]: Schema };
  /** Maps each imported service of the open network to `ed25519:KEY/SERVICE`. A nickname means nothing on other nodes. */
  openImports?: { [imported: string]: string };
  /** The services that may call this one. If absent, all may. */
  allow?: string[];
  /** Whether other clusters can discover the service. */
  isPublic?: true;
  /** The routing options for calls to the service and from it. */
  routing?: ServiceRouting;
  /** The service's sandbox settings. If absent, the agent decides. */
  capsid?: CapsidSettings;
  /** Set by the agent on what a limited person deploys. The code then reaches only its realm (`realmOf`). */
  isConfined?: true;
  /** The events that the service handles and publishes. Absent if there are none. */
  events?: ServiceEvents;
  /** The service's keyed methods and workflows. Absent if there are none. */
  keyed?: KeyedService;
  /** Whether a release starts beside the previous one, or after it has stopped. If absent, the agent decides. */
  swap?: "beside" | "after";
  /** Set if a node may run at most one instance, because the service stores its data in its folder. */
  isSingle?: true;
  /** The names in `[cell] secrets`. Among `settings`, they would make each worker load the parser of those. */
  secrets?: string[];
  /** Set if `[cell.env]` has a template, which Cell 0.2.0 would not fill in. */
  hasTemplates?: true;
  /** Set if `[cell.env]` has `{port}` or `{host}`, which Cell 0.4.0 could not fill in. */
  hasPortTemplate?: true;
  /** The fingerprints of the lines of `[cell.env]`, by name. Absent without a `cell.toml`. See `variablesAfter`. */
  variables?: { [name: string]: string };
  /** The generated secrets that the service lists. With a backup, these are all of its application's. */
  generatedSecrets?: string[];
  /** The remaining keys of the `cell.toml`, which `releaseSettings` reads. Absent if there are none. */
  settings?: WrittenSettings;
  /** The image that `[cell] image` named when the package was built. */
  image?: PinnedImage;
  /** The images of `sidecars`, by the name of the sidecar. */
  sidecarImages?: { [name: string]: PinnedImage };
  /** The layout of an unbundled package, which holds the original files. With `parts`, it is this machine's. */
  tree?: TreeManifest;
  /** The only platforms that the package runs on, if it was built for its nodes. */
  parts?: PlatformPart[];
  /** The size of the files in bytes, if they exceed `SMALL_PACKAGE`. With `parts`, that of the largest part. */
  largeBytes?: number;
  /** The SHA-256 of every other file of the package, by name. */
  files: { [name: string]: string };
}

/**
 * Serializes a manifest deterministically, with its tables sorted by name. If a feature among the package's `conditions`
 * has a format, the newest such format replaces the manifest's own, which moves to `layout`. A Cell that would run the
 * package wrongly then refuses it.
 */
export function manifestText(manifest: PackageManifest, conditions: readonly string[]): string {
  const { origins, remoteImports, imports, allow, swap, tree, files } = manifest;
  const ordered: PackageManifest = {
    format: manifest.format,
    service: manifest.service,
    ...manifest.stage && { stage: manifest.stage },
    ...manifest.app && { app: { name: manifest.app.name, prefixed: manifest.app.prefixed } },
    entry: manifest.entry,
    species: manifest.species,
    defaultClass: manifest.defaultClass,
    origins: sortedByName(origins),
    remoteImports: sortedByName(remoteImports),
    imports: sortedByName(imports),
    ...manifest.openImports && { openImports: sortedByName(manifest.openImports) },
    ...(allow === undefined ? {} : { allow }),
    ...(manifest.isPublic && { isPublic: true }),
    ...(manifest.routing === undefined ? {} : { routing: manifest.routing }),
    ...(manifest.events === undefined ? {} : { events: manifest.events }),
    ...manifest.keyed && { keyed: manifest.keyed },
    ...(swap === undefined ? {} : { swap }),
    ...(manifest.isSingle && { isSingle: true }),
    ...(manifest.capsid === undefined ? {} : { capsid: manifest.capsid }),
    ...(manifest.isConfined && { isConfined: true }),
    ...(manifest.secrets === undefined ? {} : { secrets: manifest.secrets }),
    ...(manifest.hasTemplates && { hasTemplates: true }),
    ...(manifest.hasPortTemplate && { hasPortTemplate: true }),
    ...manifest.variables && { variables: sortedByName(manifest.variables) },
    ...manifest.generatedSecrets && { generatedSecrets: manifest.generatedSecrets },
    ...(manifest.settings === undefined ? {} : { settings: sortedByName(manifest.settings) }),
    ...manifest.image && { image: manifest.image },
    ...manifest.sidecarImages && { sidecarImages: sortedByName(manifest.sidecarImages) },
    ...(tree === undefined ? {} : {
      tree: {
        ...tree,
        links: sortedByName(tree.links),
        native: sortedByName(tree.native),
        shown: sortedByName(tree.shown),
      },
    }),
    ...manifest.parts && { parts: manifest.parts },
    ...manifest.largeBytes !== undefined && { largeBytes: manifest.largeBytes },
    files: sortedByName(files),
  };
  const format = GUARDS.findLast(({ condition }) => conditions.includes(condition))?.format;
  const guard = format !== undefined && { format, layout: manifest.format };
  return `${JSON.stringify({ ...ordered, ...guard }, null, 2)}\n`;
}

/**
 * Parses a manifest whose hash was verified. Throws FAILED_PRECONDITION if its format is unsupported or its shape is
 * invalid.
 */
export function parseManifest(text: string, path: string): PackageManifest {
  try {
    return checked(JSON.parse(text), path);
  } catch (error) {
    if (error instanceof CellError && error.code === "FAILED_PRECONDITION") throw error;
    throw new CellError("FAILED_PRECONDITION", `reading ${path}: it is no manifest: ${toCellError(error).message}`, {
      cause: error,
    });
  }
}

/** Whether a name is a plain file name, which cannot lead out of the package's folder. */
export function isFileName(name: string): boolean {
  return /^[A-Za-z0-9_][A-Za-z0-9._-]{0,200}$/.test(name);
}

function checked(value: unknown, path: string): PackageManifest {
  const fields = record(value, "manifest");
  const format = GUARDS.some((guard) => guard.format === fields["format"]) ? fields["layout"] : fields["format"];
  if (format !== PACKAGE_FORMAT && format !== TREE_FORMAT && format !== PROGRAM_FORMAT) {
    throw new CellError(
      "FAILED_PRECONDITION",
      `reading ${path}: its format is ${JSON.stringify(format)}, and this version of cell reads ` +
        `${PACKAGE_FORMAT} to ${GUARDS.at(-1)!.format}. Use the cell that built it, or deploy it again.`,
    );
  }
  const isTree = format === TREE_FORMAT || (format === PROGRAM_FORMAT && fields["tree"] !== undefined);
  const service = text(fields["service"], "service");
  assertServiceName(service);
  // The loop below checks the hashes in place, because a copy of a large list takes many megabytes.
  const files = record(fields["files"], "files") as PackageManifest["files"];
  const names = Object.keys(files);
  const largeBytes = fields["largeBytes"] === undefined ? undefined : size(fields["largeBytes"]);
  const filesMax = (largeBytes === undefined ? SMALL_PACKAGE.filesMax : PACKAGE_FILES_MAX) *
    (fields["parts"] === undefined ? 1 : PARTS_MAX);
  if (names.length > filesMax) throw wrong("files", `at most ${filesMax}`, names.length);
  for (const name of names) {
    const hash: unknown = files[name];
    const isInside = isFileName(name) || (isTree && isTreeName(name));
    if (!isInside || name === MANIFEST_FILE) throw wrong("files", "names of files in the package", name);
    if (typeof hash !== "string" || !/^[0-9a-f]{64}$/.test(hash)) throw wrong(`files.${name}`, "a SHA-256", hash);
  }
  for (const name of isTree ? [SCHEMA_FILE] : [CODE_FILE, SCHEMA_FILE]) {
    if (!Object.hasOwn(files, name)) throw wrong("files", `${name} among them`, names);
  }
  if (typeof fields["defaultClass"] !== "boolean") throw wrong("defaultClass", "true or false", fields["defaultClass"]);
  const tree = isTree ? parseTree(fields["tree"], names) : undefined;
  const parts = fields["parts"] === undefined ? undefined : parseParts(fields["parts"], names);
  return {
    format,
    service,
    ...(fields["stage"] === undefined ? {} : { stage: stage(fields["stage"]) }),
    ...(fields["app"] === undefined ? {} : { app: app(fields["app"]) }),
    entry: text(fields["entry"], "entry"),
    species: text(fields["species"], "species"),
    defaultClass: fields["defaultClass"],
    origins: table(fields["origins"], "origins", origin),
    remoteImports: table(fields["remoteImports"], "remoteImports", nameList),
    imports: table(fields["imports"], "imports", parseSchema),
    ...(fields["openImports"] !== undefined && { openImports: table(fields["openImports"], "openImports", openName) }),
    ...(fields["allow"] === undefined ? {} : { allow: nameList(fields["allow"], "allow") }),
    ...(fields["isPublic"] === true && { isPublic: true }),
    ...(fields["routing"] === undefined ? {} : { routing: usableServiceRouting(fields["routing"]) }),
    ...(fields["capsid"] === undefined ? {} : { capsid: parseCapsidSettings(fields["capsid"]) }),
    ...(fields["isConfined"] === true && { isConfined: true }),
    ...(fields["events"] === undefined ? {} : { events: parseServiceEvents(fields["events"]) }),
    ...(fields["keyed"] !== undefined && { keyed: parseKeyedService(fields["keyed"]) }),
    // Ignore a value of `swap` that only a later version knows, so that the agent chooses how to replace the instances.
    ...(fields["swap"] === "beside" || fields["swap"] === "after" ? { swap: fields["swap"] } : {}),
    ...(fields["isSingle"] === true && { isSingle: true }),
    ...(fields["secrets"] === undefined ? {} : { secrets: nameList(fields["secrets"], "secrets") }),
    ...(fields["hasTemplates"] === true && { hasTemplates: true }),
    ...(fields["hasPortTemplate"] === true && { hasPortTemplate: true }),
    ...(fields["variables"] !== undefined && { variables: table(fields["variables"], "variables", text) }),
    ...(fields["generatedSecrets"] !== undefined &&
      { generatedSecrets: nameList(fields["generatedSecrets"], "generatedSecrets") }),
    ...(fields["settings"] === undefined ? {} : { settings: record(fields["settings"], "settings") }),
    ...(fields["image"] === undefined ? {} : { image: parsePinnedImage(fields["image"]) }),
    ...(fields["sidecarImages"] !== undefined &&
      { sidecarImages: table(fields["sidecarImages"], "sidecarImages", parsePinnedImage) }),
    ...tree && { tree: ownPart(parts ?? [])?.tree ?? tree },
    ...parts && { parts },
    ...largeBytes !== undefined && { largeBytes },
    files,
  };
}

function size(value: unknown): number {
  if (typeof value === "number" && value >= 0 && value <= PACKAGE_BYTES_MAX) return value;
  throw wrong("largeBytes", `at most ${PACKAGE_BYTES_MAX}`, value);
}

function openName(value: unknown): string {
  if (typeof value === "string" && value.startsWith("ed25519:") && isOpenName(value)) return value;
  throw wrong("openImports", "names such as ed25519:KEY/SERVICE", value);
}

function stage(value: unknown): Stage {
  const fields = record(value, "stage");
  const name = text(fields["name"], "name");
  assertStageName(name);
  return { name, shared: nameList(fields["shared"], "stage.shared") };
}

function app(value: unknown): AppNames {
  const fields = record(value, "app");
  const name = text(fields["name"], "name");
  const prefixed = nameList(fields["prefixed"], "app.prefixed");
  for (const one of [name, ...prefixed]) assertServiceName(one);
  return { name, prefixed };
}

function origin(value: unknown, where: string): MethodOrigin {
  const fields = record(value, where);
  return {
    export: text(fields["export"], "export"),
    ...(fields["member"] === undefined ? {} : { member: text(fields["member"], "member") }),
  };
}

function nameList(value: unknown, where: string): string[] {
  if (!Array.isArray(value) || value.some((name) => typeof name !== "string")) throw wrong(where, "names", value);
  return value as string[];
}

function table<T>(value: unknown, where: string, read: (value: unknown, where: string) => T): { [name: string]: T } {
  const entries = Object.entries(record(value, where));
  return Object.fromEntries(entries.map(([name, entry]) => [name, read(entry, `${where}.${name}`)]));
}

function record(value: unknown, where: string): { [name: string]: unknown } {
  if (typeof value !== "object" || value === null || Array.isArray(value)) throw wrong(where, "an object", value);
  return value as { [name: string]: unknown };
}

function text(value: unknown, where: string): string {
  if (typeof value !== "string") throw wrong(where, "text", value);
  return value;
}

function wrong(where: string, expected: string, found: unknown): CellError {
  return new CellError("INVALID_ARGUMENT", `${where}: expected ${expected}, found ${JSON.stringify(found)}`);
}
