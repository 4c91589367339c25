import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { CellError, orElse } from "../../base/mod.ts";
import { declareModule, parseSchema, type Schema, unnoticedMoves } from "../../schema/mod.ts";
import {
  expansionFileOf,
  isExpansionFile,
  loadRuntimeTypes,
  mayHaveTags,
  sdkDeclaration,
} from "../../schema/typescript/mod.ts";
import { ownNameOf, typesFileStem } from "../../service/mod.ts";
import { textIfReadable } from "../../host/sys/mod.ts";
import { foldersAbove, UntrustedPackageFilter } from "../../host/file_trust/mod.ts";
import { testDeclarations } from "./embed_sdk.ts" with { type: "macro" };
import { projectFolder, typesFolder } from "./project_folder.ts";
import type { ProjectConfig } from "./read_tsconfig.ts";
import { writeIfChanged } from "./write_if_changed.ts";

/** A marker file, written after all of the runtime's types. Its text changes with the runtime's version. */
const COMPLETE_MARK = ".complete";
/** The npm packages that declare the runtime's globals. */
const INSTALLED_RUNTIME_TYPES = ["@types/bun", "bun-types"];

/** Writes the declaration of "cell" into a project; returns its path. */
export function writeSdkDeclaration(project: string): string {
  const path = join(typesFolder(project), "cell.d.ts");
  writeIfChanged(path, sdkDeclaration());
  return path;
}

/**
 * Writes the declaration of "cell/test" into a project, and returns its path. The dot in the file's name avoids a clash
 * with any service.
 */
export function writeTestDeclaration(project: string): string {
  const path = join(typesFolder(project), "cell.mocks.d.ts");
  writeIfChanged(path, testDeclarations());
  return path;
}

/** Writes the declaration of "cell:NAME" from a schema, and returns its path. */
export function writeServiceDeclaration(project: string, name: string, schema: Schema): string {
  refuseUnnoticedMoves(project, name, schema);
  const recorded = { ...schema, name: ownNameOf(name) };
  const path = join(typesFolder(project), `${typesFileStem(name)}.d.ts`);
  const forMocks = `\ndeclare module "cell/test" {
  interface Services {
    ${JSON.stringify(name)}: typeof import(${JSON.stringify(`cell:${name}`)});
  }
}\n`;
  writeIfChanged(path, declareModule({ ...schema, name }) + forMocks);
  writeIfChanged(
    join(typesFolder(project), `${typesFileStem(name)}.schema.json`),
    JSON.stringify(recorded, null, 2) + "\n",
  );
  return path;
}

/**
 * Throws FAILED_PRECONDITION if a name has moved since the service's types were recorded. The project's calls would
 * still compile against the new types, and mean something else.
 */
function refuseUnnoticedMoves(project: string, name: string, schema: Schema): void {
  // A damaged record is about to be replaced, and so are types that are too many to be compared.
  const changes = orElse(() => {
    const recorded = readServiceSchema(project, name);
    return recorded === undefined ? [] : unnoticedMoves(recorded, schema);
  }, []);
  if (changes.length === 0) return;
  const lines = changes.map(({ path, message }) => `\n  ${path}: ${message}`).join("");
  const file = join(typesFolder(project), `${typesFileStem(name)}.schema.json`);
  throw new CellError(
    "FAILED_PRECONDITION",
    `recording the types of ${name}: an order has changed, which the compiler cannot notice:${lines}\n` +
      `Put your calls into the new order, and then remove ${file}`,
  );
}

/** Records the types of services in the project of a source file. */
export function recordServices(file: string, schemas: Iterable<readonly [name: string, schema: Schema]>): void {
  for (const [name, schema] of schemas) writeServiceDeclaration(projectFolder(file), name, schema);
}

/**
 * Writes the declaration for a file that is imported with a `type` attribute, and returns its path. The dot in its name
 * avoids a clash with any service.
 */
export function writeFileDeclaration(project: string, name: string, type: "string" | "any"): string {
  const path = join(typesFolder(project), `file.${name}.d.ts`);
  const module = JSON.stringify(`*/${name}`);
  writeIfChanged(path, `declare module ${module} {\n  const content: ${type};\n  export default content;\n}\n`);
  return path;
}

/** Returns the schema of a service as last recorded in this project, or undefined if there is no record. */
export function readServiceSchema(project: string, name: string): Schema | undefined {
  const text = textIfReadable(join(typesFolder(project), `${typesFileStem(name)}.schema.json`));
  return text === undefined ? undefined : parseSchema(JSON.parse(text));
}

/** Writes the types of the runtime (console, Bun, node:*) below `folder`, unless they are there. */
export async function writeRuntimeTypes(folder: string): Promise<void> {
  const mark = `bun ${Bun.version}\n`;
  if (textIfReadable(join(folder, COMPLETE_MARK)) === mark) return;
  for (const [path, text] of await loadRuntimeTypes()) writeIfChanged(join(folder, path), text);
  // Use the usual package name, so that installing the real package later needs no configuration change.
  writeIfChanged(join(folder, "@types/bun/index.d.ts"), '/// <reference types="bun-types" />\n');
  writeIfChanged(join(folder, COMPLETE_MARK), mark);
}

/** Writes the runtime's types again if the project's tsconfig.json looks for them in `.cell/types`. A clone lacks them. */
export async function restoreRuntimeTypes(project: string, { options }: ProjectConfig, source: string): Promise<void> {
  const folder = join(typesFolder(project), "node_modules");
  const isExpected = options.typeRoots?.includes(join(folder, "@types")) === true;
  if (isExpected && !hasInstalledRuntimeTypes(source)) await writeRuntimeTypes(folder);
}

/** Whether types of the runtime are installed for a source file. */
export function hasInstalledRuntimeTypes(source: string): boolean {
  return INSTALLED_RUNTIME_TYPES.some((name) =>
    installedPackages(source).some((packages) => existsSync(join(packages, name)))
  );
}

/** Returns the trusted node_modules folders above a source file, nearest first. */
export function installedPackages(source: string): string[] {
  const hidden = new UntrustedPackageFilter(source);
  return foldersAbove(source).map((folder) => join(folder, "node_modules")).filter((path) => !hidden.has(path));
}

/**
 * Returns the declaration files from `cell expand` that a check of these sources needs: all in the project, as for tsc,
 * and those of sources in other projects. The project's types folder must exist.
 */
export function expansionDeclarations(project: string, sources: readonly string[]): string[] {
  const folder = typesFolder(project);
  const own = readdirSync(folder).map((name) => join(folder, name)).filter(isExpansionFile);
  const others = sources.filter((source) => mayHaveTags(textIfReadable(source) ?? ""))
    .flatMap((source) => expansionFileOf(source) ?? []).filter(existsSync);
  return [...new Set([...own, ...others])];
}
