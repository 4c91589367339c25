import { realpathSync } from "node:fs";
import { basename } from "node:path";
import { type AppNames, CellError, hasOwnAddress, shortName, templateIn } from "../base/mod.ts";
import { assertUserServiceName } from "../host/home/mod.ts";
import type { Schema } from "../schema/mod.ts";
import { problemLines, type ReadResult } from "../schema/typescript/mod.ts";
import { assertRunnable, keyWarnings, readSourceSchema } from "../service/mod.ts";
import { PACKAGE_FORMAT, type PackageManifest, PROGRAM_FORMAT, SCHEMA_FILE, TREE_FORMAT } from "./format/mod.ts";
import {
  type BuildStage,
  byStagedEvent,
  commandWarnings,
  dataSettings,
  droppedHostPaths,
  droppedWritablePaths,
  fullAccessList,
  hasFixedPort,
  needsProgramFormat,
  ownsDataFolder,
  programSettings,
  readServiceConfig,
  type ServiceConfig,
  stagedEvents,
  withDataTable,
  withImageDefaults,
  withPeers,
} from "./config/mod.ts";
import { packageHash, type StoredPackage, writePackage } from "./store/mod.ts";
import { packCode } from "./pack_bundle_or_tree.ts";
import type { PackedCode } from "./unbundled/mod.ts";
import { checkoutWarnings } from "./checkout_warnings.ts";
import type { NativeCode } from "./native_code.ts";
import type { FoundImage } from "./found_image.ts";
import { recordImports } from "./record_imports.ts";
import { programEvents, programSchema, withProxyMethods } from "../service/proxy_protocol/mod.ts";
import { type ServiceIdentity, serviceSource, type SourceEntry, sourceFolder } from "./find_source_entry.ts";
import { findSidecarImages, type FoundSidecar, sidecarWarnings, withSidecarVolumes } from "./sidecar_images.ts";
import { lineFingerprints } from "./environment/mod.ts";
import { withErrorPage } from "./error_page.ts";
import { type DeployedImports, differOnlyInUnused } from "./unchanged_imports.ts";

/** The options of `buildPackage`. */
export interface BuildOptions {
  /** The service's name. @default the name in cell.toml, else that of the file or the folder */
  name?: string;
  /** The stage to build for. The package's service is then named NAME--STAGE. @default production */
  stage?: BuildStage | undefined;
  /** The application that has the source. With a prefix, `name` must have it too. @default none */
  app?: AppNames | undefined;
  /** The members of the shared network, for a build without `app`. @default those of `app` */
  network?: AppNames["network"];
  /** See `RunOptions.schemaCommand`. */
  schemaCommand?: readonly string[];
  /**
   * The command line of the child process that test-loads the service's npm packages. It must call `runTrial` and
   * support `TRIAL_LAUNCHER`. Without it, npm packages are not test-loaded.
   */
  trialCommand?: readonly string[];
  /**
   * Whether the package is built for the registry. Its npm packages are then test-loaded in the sandbox of an installed
   * service. @default false
   */
  isPublished?: boolean;
  /**
   * The command line of the child process that runs Bun macros. It must call `serveMacroRun`. Without it, calling a Bun
   * macro is an error. A build runs none of the source's code, except for macros and the test load of npm packages.
   */
  macroCommand?: readonly string[];
  /**
   * The absolute paths of the files that npm packages opened during an earlier test load. An unbundled package includes
   * them. @default []
   */
  opened?: readonly string[];
  /** Gives a source without a `cell.toml` the access list and the sandbox of its service's current release. */
  guardsOf?: (service: string) => Promise<Pick<ServiceConfig, "allow" | "capsid">>;
  /**
   * Whether the package is for a deploy. Only then does the manifest list its secrets, variables and native code: a
   * published package must keep the hash that earlier releases have built. @default false
   */
  isForDeploy?: boolean;
  /**
   * Returns the package that the service runs now, with the schemas of its imports. If only types that the code does
   * not use have changed since, the build makes that same package.
   */
  deployedImportsOf?: (service: string) => Promise<DeployedImports | undefined>;
  /** Changes the configuration that the package gets. */
  configure?: (config: ServiceConfig) => ServiceConfig;
  /** Finds the image that `[cell] image` or a sidecar names now. Without this option, a source with an image is refused. */
  findImage?: (reference: string, source: ServiceIdentity) => Promise<FoundImage>;
}

/** A package that has been built and stored. */
export interface BuiltPackage extends StoredPackage, Pick<ReadResult, "events" | "eventPlaces"> {
  readonly service: string;
  readonly species: string;
  readonly schema: Schema;
  /** The configuration from the cell.toml beside the source. */
  readonly config: ServiceConfig;
  /** Whether the source has a cell.toml. */
  readonly hasConfig?: boolean;
  /** Warnings, with source positions, about code that works in the source folder but will not work once deployed. */
  readonly warnings: readonly string[];
  /** Notes for the user about files that were included, and whether the service runs as a program. */
  readonly notes: readonly string[];
  /** The folder that may hold the cell.toml; undefined for a role. */
  readonly folder?: string;
  /** The native code that a deploy has yet to compare with the nodes. */
  readonly nativeCode?: readonly NativeCode[];
  readonly foundImage?: FoundImage | undefined;
}

/** The maximum number of build attempts while a file's types keep changing because it is being edited. */
const ATTEMPTS_MAX = 3;

/**
 * Makes a package of a file, or of a folder (`serviceSource`), and stores it under the hash of its content. It runs no
 * `[cell] build`. Throws INVALID_ARGUMENT with the problems of the source and their places, and RESOURCE_EXHAUSTED
 * when the disk is full; then nothing was stored.
 */
export async function buildPackage(fileOrFolder: string, options: BuildOptions = {}): Promise<BuiltPackage> {
  const { stage } = options;
  const entry = serviceSource(fileOrFolder, options.name, stage);
  const { name, hasConfig } = entry;
  assertUserServiceName(name);
  const written: ServiceConfig = hasConfig ? entry.config : { ...entry.config, ...await options.guardsOf?.(name) };
  // The code refers to its own service without the prefix and the stage.
  const plain = shortName(name, options);
  const first = entry.kind === "typescript"
    ? await readSourceSchema(entry.file, plain, options.schemaCommand)
    : undefined;
  const given = first?.keyed === undefined ? written : withDataTable(written);
  const config = withPeers(options.configure?.(given) ?? given, plain, options.network ?? options.app?.network);
  const ofStage = stage && hasConfig ? droppedWritablePaths(readServiceConfig(entry.folder).capsid, config.capsid) : [];
  if (entry.kind !== "typescript") {
    const built = await buildFolder({ ...entry, config }, options);
    return { ...built, warnings: [...built.warnings, ...ofStage], hasConfig };
  }
  const { file } = entry;
  const { source, code } = await consistentSource({ ...entry, name: plain, config }, first!, options);
  const events = source.events && stagedEvents(source.events, stage?.name);
  const { origins, defaultClass, eventPlaces: places } = source;
  const schema = withProxyMethods({ ...source.schema, name }, programSettings(config));
  const recorded = await recordImports({
    file,
    name: plain,
    remoteImports: source.remoteImports,
    services: code.services,
    isPublished: options.isPublished,
  });
  const stored = await store(name, options, { config, hasConfig }, schema, withErrorPage(code, { ...entry, config }), {
    entry: basename(file),
    defaultClass,
    origins,
    remoteImports: recorded.remoteImports,
    imports: recorded.imports,
    ...recorded.openImports && { openImports: recorded.openImports },
    ...events && { events },
    ...source.keyed && { keyed: source.keyed },
  });
  await code.tryStored?.(stored.sha256);
  const warnings = [
    ...problemLines(source.warnings ?? []),
    ...keyWarnings(config.routing, schema),
    ...code.warnings,
    ...checkoutWarnings(code),
    ...recorded.warnings,
    ...ofStage,
  ];
  return {
    ...stored,
    service: name,
    species: schema.species,
    schema,
    config,
    hasConfig,
    ...events && places &&
      { events, eventPlaces: { ...places, publishes: byStagedEvent(places.publishes, stage?.name) } },
    warnings,
    notes: [...code.notes, ...source.isProgram ? programNotes(file, config) : []],
    folder: entry.folder,
  };
}

/**
 * Returns the note that an entry file without exported methods will run as a plain program. There is none with
 * `[cell.http]`.
 */
function programNotes(file: string, config: ServiceConfig): string[] {
  const { http, isTcp, ports } = programSettings(config);
  if (http !== undefined) return [];
  const note = `${basename(file)} has no methods, and is kept running as a program`;
  return [isTcp || ports ? note : `${note}. To get HTTP requests from gateways, it needs [cell.http] in cell.toml`];
}

/** Builds the package of a foreign program or a site. Its only methods come from `[cell.http]` or `[cell.tcp]`. */
async function buildFolder(
  source: ServiceIdentity & { hasConfig: boolean },
  options: BuildOptions,
): Promise<BuiltPackage> {
  const { name, folder } = source;
  const { code, config, image, sidecars = [] } = await packProgram(source, options);
  const settings = programSettings(config);
  const schema = programSchema(name, settings);
  const events = programEvents(settings);
  const { hasConfig } = source;
  const stored = await store(name, options, { config, hasConfig }, schema, withErrorPage(code, source), {
    entry: settings.image?.reference ?? settings.command?.[0] ?? "",
    ...image && { image: image.pinned },
    ...sidecars.length > 0 &&
      { sidecarImages: Object.fromEntries(sidecars.map(({ sidecar, pinned }) => [sidecar, pinned])) },
    defaultClass: false,
    origins: {},
    remoteImports: {},
    imports: {},
    ...events && { events },
  });
  const warnings = [...code.warnings, ...checkoutWarnings(code), ...commandWarnings(config)];
  const { notes } = code;
  return {
    ...stored,
    service: name,
    species: schema.species,
    schema,
    config,
    warnings,
    notes,
    folder,
    foundImage: image,
    ...events && { events },
  };
}

/** Packs a folder. With an image, the returned configuration includes the image's defaults. */
async function packProgram(
  source: ServiceIdentity,
  { findImage, stage }: BuildOptions,
): Promise<{ code: PackedCode; config: ServiceConfig; image?: FoundImage; sidecars?: FoundSidecar[] }> {
  const { packFolder, packMounts } = await import("./unbundled/mod.ts");
  const folder = realpathSync(sourceFolder(source));
  const reference = programSettings(source.config).image?.reference;
  if (reference === undefined) return { code: await packFolder(folder, source.config), config: source.config };
  if (findImage === undefined) {
    throw new CellError("INVALID_ARGUMENT", `${source.name} has an image. Only cell deploy and cell dev take one`);
  }
  const image = await findImage(reference, source);
  const { sidecars, notes } = await findSidecarImages(source.config, image, (other) => findImage(other, source));
  const { config, warnings } = withImageDefaults(
    source.config,
    withSidecarVolumes(source.config, image.defaults, sidecars),
  );
  warnings.push(...sidecars.flatMap((one) => sidecarWarnings(source.config, config, one)));
  if (stage !== undefined) warnings.push(...droppedHostPaths(readServiceConfig(source.folder), config));
  const packed = packMounts(folder, config, [image, ...sidecars].flatMap(({ path }) => path ?? []));
  const code = { ...packed, warnings: [...warnings, ...packed.warnings], notes: [...notes, ...packed.notes] };
  return { code, config, image, sidecars };
}

async function store(
  service: string,
  { stage, app, isForDeploy, deployedImportsOf }: BuildOptions,
  { config, hasConfig }: Pick<BuiltPackage, "config" | "hasConfig">,
  schema: Schema,
  code: PackedCode,
  ofEntry: Pick<
    PackageManifest,
    | "entry"
    | "defaultClass"
    | "origins"
    | "remoteImports"
    | "imports"
    | "openImports"
    | "events"
    | "keyed"
    | "image"
    | "sidecarImages"
  >,
): Promise<StoredPackage & Pick<BuiltPackage, "nativeCode">> {
  const files = new Map(code.files);
  files.set(SCHEMA_FILE, new TextEncoder().encode(`${JSON.stringify(schema)}\n`));
  const isExclusive = ownsDataFolder(config) || hasFixedPort(config);
  const { swap = isExclusive ? "after" : undefined, minReplicas = 1, maxReplicas = 1 } = config;
  const hasTemplates = Object.values(config.env ?? {}).some((value) => templateIn(value) !== undefined);
  const generatedSecrets = (app?.generatedSecrets ?? []).toSorted()
    .filter((name) => dataSettings(config)?.backup !== undefined || config.secrets?.includes(name));
  const manifest: Omit<PackageManifest, "files"> = {
    format: needsProgramFormat(config) ? PROGRAM_FORMAT : code.tree === undefined ? PACKAGE_FORMAT : TREE_FORMAT,
    service,
    species: schema.species,
    ...ofEntry,
    ...stage && { stage: { name: stage.name, shared: stage.shared.toSorted() } },
    ...(config.allow === undefined ? {} : { allow: fullAccessList(config.allow, { app, stage }) }),
    ...(config.isPublic && { isPublic: true }),
    ...(config.routing === undefined ? {} : { routing: config.routing }),
    ...(config.capsid === undefined ? {} : { capsid: config.capsid }),
    ...(swap === undefined ? {} : { swap }),
    ...(isExclusive && Math.max(minReplicas, maxReplicas) <= 1 && { isSingle: true }),
    ...(config.settings === undefined ? {} : { settings: config.settings }),
    ...(isForDeploy && hasTemplates && { hasTemplates }),
    ...(isForDeploy && Object.values(config.env ?? {}).some(hasOwnAddress) && { hasPortTemplate: true }),
    ...(isForDeploy && hasConfig && { variables: lineFingerprints(config.env) }),
    ...(generatedSecrets.length > 0 && { generatedSecrets }),
    ...(code.tree === undefined ? {} : { tree: code.tree }),
  };
  const secrets = isForDeploy && config.secrets?.length ? config.secrets.toSorted() : undefined;
  const nativeCode = isForDeploy && code.tree
    ? (await import("./native_code.ts")).nativeCodeOf(code, programSettings(config).http?.static)
    : [];
  const tree = ofEntry.image === undefined ? withNativeModules(code.tree, nativeCode) : undefined;
  const complete = { ...manifest, ...secrets && { secrets }, ...app && { app }, ...tree && { tree } };
  const earlier = Object.keys(manifest.imports).length > 0 ? await deployedImportsOf?.(service) : undefined;
  const kept = earlier && differOnlyInUnused(earlier.imports, manifest) && { ...complete, imports: earlier.imports };
  return { ...writePackage(kept && packageHash(kept, files) === earlier.sha256 ? kept : complete, files), nativeCode };
}

/** Records the platforms of a foreign program's required modules, for placement. Undefined if there are none. */
function withNativeModules(tree: PackedCode["tree"], code: readonly NativeCode[]): PackedCode["tree"] {
  const modules = code.filter(({ isRequired }) => isRequired)
    .map(({ owner, files }) => [owner, [...new Set(files.flatMap(({ platforms }) => platforms))].sort()]);
  if (tree === undefined || tree.entry !== undefined || modules.length === 0) return undefined;
  return { ...tree, native: { ...tree.native, ...Object.fromEntries(modules) } };
}

/** Returns a schema and code from the same version of the source, even while it is being edited. */
async function consistentSource(
  { file, name, config, folder }: SourceEntry,
  first: ReadResult,
  { schemaCommand, trialCommand, isPublished, macroCommand, opened = [] }: BuildOptions,
) {
  let source = first;
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    assertRunnable(file, source);
    const code = await packCode({
      file,
      config,
      configFolder: realpathSync(sourceFolder({ folder, config })),
      options: source.runtimeOptions ?? {},
      trialCommand,
      isPublished,
      macroCommand,
      opened,
    });
    // Read the schema again to detect an edit during the build. Without an edit, it comes from the cache.
    const later = await readSourceSchema(file, name, schemaCommand);
    if (isSame(source, later)) return { source, code };
    // Keys decide whether `config` has `[cell.data]`.
    if ((later.keyed === undefined) !== (first.keyed === undefined)) break;
    source = later;
  }
  throw new CellError("ABORTED", `building ${file}: it changed while it was being built. Try again.`);
}

function isSame(a: ReadResult, b: ReadResult): boolean {
  const parts = ["schema", "origins", "defaultClass", "remoteImports", "runtimeOptions", "events", "keyed"] as const;
  return parts.every((part) => JSON.stringify(a[part]) === JSON.stringify(b[part]));
}
