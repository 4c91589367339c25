import { existsSync, realpathSync } from "node:fs";
import { dirname, extname, join, resolve } from "node:path";
import { CellError } from "../base/mod.ts";
import { declaringModules, type Schema } from "../schema/mod.ts";
import { readWithEvidence } from "../schema/typescript/mod.ts";
import { foldersAbove } from "../host/file_trust/mod.ts";
import { withProxyMethods } from "../service/proxy_protocol/mod.ts";
import { programSettings } from "./config/mod.ts";
import { bundle, type Edge, isPackageName } from "./bundler/mod.ts";
import { needsTree } from "./pack_bundle_or_tree.ts";
import type { SourceEntry } from "./find_source_entry.ts";
import { findErrorPage } from "./error_page.ts";

/** Everything that a build of a source reads. Paths are absolute. */
export interface BuildInputs {
  /** The files that the compiler and the bundler read, and each package.json above them. */
  readonly files: readonly string[];
  /** The paths that the build follows through a symbolic link. */
  readonly links: readonly string[];
  /** The other services that are imported, including by type-only imports. */
  readonly services: readonly string[];
  /** The input files that npm packages open when they load, and that no import or setting names. */
  readonly opened: readonly string[];
  /** The tsconfig.json that applies. */
  readonly configFile: string | undefined;
  readonly species: string;
}

/**
 * Lists the inputs of a build without storing a package. The types of other services come only from `schemas`, and
 * macros are refused. Throws like `buildPackage`.
 */
export async function listBuildInputs(
  { file, name, config, folder }: SourceEntry,
  schemas: (service: string) => Schema | undefined,
  trialCommand?: readonly string[],
): Promise<BuildInputs> {
  if (config.source !== undefined) {
    throw new CellError("INVALID_ARGUMENT", "[cell] source: a published service has its cell.toml beside its code");
  }
  if (config.writable?.length) {
    throw new CellError(
      "INVALID_ARGUMENT",
      "[cell] writable: a published service may be installed under any name, so it has to write by relative paths",
    );
  }
  const remoteDeclarations = declaringModules(schemas);
  const { result, evidence, remotes, configFile } = await readWithEvidence(file, { name, remoteDeclarations });
  const options = result.runtimeOptions ?? {};
  const graph = await bundle(file, options);
  const request = { file, config, configFolder: realpathSync(folder), options, trialCommand, isPublished: true };
  const tree = needsTree(config, graph)
    ? await (await import("./unbundled/mod.ts")).listTreeInputs(request)
    : undefined;
  const read = new Set([...evidence.texts.keys(), ...graph.files, ...tree?.files ?? []]);
  const errorPage = findErrorPage({ folder, config });
  if (errorPage !== undefined) read.add(errorPage);
  const folders = new Set([...new Set([...read].map(dirname))].flatMap(foldersAbove));
  const files = [...new Set([...read, ...[...folders].map((above) => join(above, "package.json"))])].filter(existsSync);
  const followed = new Set([...files, ...graph.edges.flatMap(pathsOf)]);
  return {
    files: files.sort(),
    links: [...[...followed].filter((path) => realpathSync(path) !== path), ...tree?.links ?? []],
    services: [...new Set([...remotes.keys(), ...graph.services, ...tree?.services ?? []])].sort(),
    opened: tree?.opened ?? [],
    configFile,
    species: withProxyMethods(result.schema, programSettings(config)).species,
  };
}

/** The path that an import names, before links are followed. */
function pathsOf({ importer, specifier, file }: Edge): string[] {
  const path = resolve(dirname(importer), specifier);
  const name = specifier.split("/", specifier.startsWith("@") ? 2 : 1).join("/");
  const candidates = isPackageName(specifier)
    ? foldersAbove(importer).map((folder) => join(folder, "node_modules", name))
    : [path, path + extname(file)];
  return candidates.filter(existsSync).slice(0, 1);
}
