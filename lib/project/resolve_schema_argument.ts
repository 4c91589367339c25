import { existsSync, readFileSync, statSync } from "node:fs";
import { resolve } from "node:path";
import { CellError, decodeText, errorCode, succeeds } from "../base/mod.ts";
import { configOf, sourceEntry } from "../package/mod.ts";
import { parseSchema, type Schema } from "../schema/mod.ts";
import { isOpenName, keyedName, parseOpenName, readSchema } from "../service/mod.ts";
import { serviceSchema } from "./check/mod.ts";

const DOCUMENT_NAME = /\.json$/i;
const SOURCE_NAME = /\.[cm]?[jt]sx?$/;

const READ_PROBLEMS: Readonly<Record<string, string>> = {
  ENOENT: "there is no such file",
  ENOTDIR: "a part of its path is a file",
  EISDIR: "it is a folder",
  EACCES: "this user may not read it",
};

/** A schema and where it came from. */
export interface SchemaSource {
  kind: "file" | "document" | "service";
  schema: Schema;
  /** The file that was read. */
  path?: string;
  /** Warnings about constraints in the file's comments that are not enforced. */
  warnings?: readonly string[];
}

/**
 * Returns the schema of a schema document (`*.json`), a TypeScript file or its folder, or a running service.
 * `reference` means a file if it looks like a path or exists as a file, and otherwise a service. For `schemaCommand`
 * see `RunOptions`.
 */
export async function schemaOf(reference: string, schemaCommand: readonly string[]): Promise<SchemaSource> {
  if (DOCUMENT_NAME.test(reference)) return { kind: "document", schema: readDocument(reference), path: reference };
  if (isFile(reference)) return await readSource(reference, schemaCommand);
  return { kind: "service", schema: await serviceSchema(reference) };
}

/** Whether a reference means a TypeScript file, or the folder of one. AUTHOR/SERVICE does if it exists, or names no author. */
export function isFile(reference: string): boolean {
  if (DOCUMENT_NAME.test(reference)) return false;
  if (isOpenName(reference)) return existsSync(reference) || !succeeds(() => keyedName(parseOpenName(reference)!));
  if (reference.includes("/") || SOURCE_NAME.test(reference) || [".", "..", "-"].includes(reference)) return true;
  return existsSync(reference) && statSync(reference).isFile();
}

/** Reads the schema of a source file or folder, under the name that `cell deploy` would give the service. */
async function readSource(reference: string, schemaCommand: readonly string[]): Promise<SchemaSource> {
  if (existsSync(reference) && statSync(reference).isDirectory()) {
    const { file, name } = sourceEntry(reference, undefined);
    return { kind: "file", path: file, ...await readSchema(file, schemaCommand, name) };
  }
  if (!SOURCE_NAME.test(reference) && (reference === "-" || existsSync(reference))) {
    throw new CellError(
      "INVALID_ARGUMENT",
      `reading ${reference}: expected a TypeScript file, such as NAME.ts, or a schema in a file NAME.json`,
    );
  }
  const { name, problems } = configuredName(reference);
  const { schema, warnings } = await readSchema(reference, schemaCommand, name);
  return { kind: "file", path: reference, schema, warnings: [...problems, ...warnings] };
}

/**
 * Returns the service's name from `cell.toml`. An invalid file only adds a problem, so that the types can still be
 * shown.
 */
function configuredName(file: string): { name: string | undefined; problems: string[] } {
  try {
    return { name: configOf(resolve(file)).name, problems: [] };
  } catch (error) {
    if (!(error instanceof CellError)) throw error;
    return { name: undefined, problems: [`the service is named after its file: ${error.message}`] };
  }
}

function readDocument(path: string): Schema {
  let document: unknown;
  try {
    document = JSON.parse(decodeText(readFileSync(path), `reading ${path}`));
  } catch (error) {
    if (error instanceof CellError) throw error;
    const why = READ_PROBLEMS[errorCode(error) ?? ""] ?? (error as Error).message;
    throw new CellError("INVALID_ARGUMENT", `reading the schema ${path}: ${why}`, { cause: error });
  }
  return parseSchema(document);
}
