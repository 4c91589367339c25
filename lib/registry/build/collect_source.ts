import { readFileSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { CellError, decodeText, MIB } from "../../base/mod.ts";
import { isGitPath } from "../git/mod.ts";
import { CONFIG_FILE, configFile, listBuildInputs, type SourceEntry, sourceEntry } from "../../package/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import { findPinnedSchema, isOpenName, typesFileStem } from "../../service/mod.ts";
import { reproducibleFiles } from "./reproducible_input_files.ts";
import { type PackageSource, SOURCE_BYTES_MAX } from "./source_archive_format.ts";

/** A service's source in its author's working folder. */
export interface WorkingSource {
  /** The file or folder, as `cell deploy` takes it. */
  readonly path: string;
  readonly name: string;
  /** The schemas of the locked releases of its dependencies, by the name that the code imports. */
  readonly schemas: { readonly [name: string]: Schema };
  /** See `BuildOptions.trialCommand`. */
  readonly trialCommand?: readonly string[];
}

/**
 * Copies exactly the files that a service's build reads. Also returns the schema fingerprint (species) that the service
 * has in the author's working folder. Throws like `reproducibleFiles`.
 */
export async function collectSource(working: WorkingSource): Promise<{ source: PackageSource; species: string }> {
  const entry = withoutLinksAbove(sourceEntry(working.path, working.name));
  const { file, folder, name, config } = entry;
  const schemas = new Map(Object.entries(working.schemas));
  const inputs = await listBuildInputs(entry, (service) => schemas.get(service), working.trialCommand);
  const paths = reproducibleFiles(entry, inputs);
  assertFits(entry, paths);
  const files = new Map<string, Uint8Array>(paths.map((path) => [path, readFileSync(join(folder, path))]));
  // If a `files` pattern has already included cell.toml, perhaps in another letter case, overwrite that entry.
  // Otherwise a copy with the `[cell.env]` variables would be published.
  const configName = [basename(configFile(folder))].find((name) => files.has(name)) ?? CONFIG_FILE;
  if (Object.keys(config).length > 0) files.set(configName, publicConfig(entry));
  for (const service of inputs.services.filter((service) => service !== name)) {
    // The recorded types of an open service come from its signed release, and no lock names it.
    const schema = isOpenName(service) ? findPinnedSchema(file, service) : schemas.get(service);
    assertNotRecordedElsewhere(entry, service, schema);
    if (schema !== undefined) {
      files.set(`.cell/types/${typesFileStem(service)}.schema.json`, Buffer.from(JSON.stringify(schema)));
    }
  }
  const source: PackageSource = {
    service: name,
    start: config.entry === undefined && dirname(file) === folder ? basename(file) : ".",
    executables: paths.filter((path) => (statSync(join(folder, path)).mode & 0o100) !== 0),
    opened: inputs.opened.map((path) => relative(folder, path)).filter((path) => files.has(path)).sort(),
    files: new Map([...files].sort(([a], [b]) => a < b ? -1 : 1)),
  };
  return { source, species: inputs.species };
}

/** Resolves the links in the path of the service's folder, which do not affect the build. */
function withoutLinksAbove(entry: SourceEntry): SourceEntry {
  const folder = realpathSync(entry.folder);
  return { ...entry, folder, file: join(folder, relative(entry.folder, entry.file)) };
}

function assertFits({ folder, name }: SourceEntry, paths: readonly string[]): void {
  const wrong = paths.find((path) => !isGitPath(path));
  if (wrong !== undefined) {
    throw new CellError("INVALID_ARGUMENT", `building ${name}: it reads ${wrong}, and git holds no file of this name`);
  }
  const bytes = paths.reduce((sum, path) => sum + statSync(join(folder, path)).size, 0);
  if (bytes <= SOURCE_BYTES_MAX) return;
  throw new CellError(
    "RESOURCE_EXHAUSTED",
    `building ${name}: it reads ${Math.ceil(bytes / MIB)} MiB, and the limit is ${SOURCE_BYTES_MAX / MIB} MiB`,
  );
}

/** Returns the cell.toml without `[cell.env]`, whose variables are not part of a package and may be passwords. */
function publicConfig({ folder, config }: SourceEntry): Uint8Array {
  const bytes = readFileSync(configFile(folder));
  if (config.env === undefined) return bytes;
  const { cell: { env: _, ...cell } } = Bun.TOML.parse(decodeText(bytes, CONFIG_FILE)) as { cell: { env: unknown } };
  return Buffer.from(Bun.TOML.stringify({ cell })!);
}

/**
 * Throws FAILED_PRECONDITION if the schema of `service` in `.cell/types` differs from that of its release in
 * `cell.lock`. `cell check` records the schema of whatever runs on this machine, but a published build must use the
 * locked release.
 */
function assertNotRecordedElsewhere({ file, name }: SourceEntry, service: string, locked: Schema | undefined): void {
  const recorded = findPinnedSchema(file, service);
  if (recorded === undefined || recorded.species === locked?.species) return;
  throw new CellError(
    "FAILED_PRECONDITION",
    `building ${name}: .cell/types/${service}.schema.json was recorded from a ${service} that is not the published one, ` +
      `so another machine could not build the same bytes. Publish that ${service} first, or remove the file.`,
  );
}
