import { readFileSync } from "node:fs";
import { join } from "node:path";
import { CellError, toCellError, tolerating } from "../../base/mod.ts";
import { parseSchema, type Schema } from "../../schema/mod.ts";
import { findAbove } from "../../host/file_trust/mod.ts";

/** Where a project keeps the schemas of the services that it calls, below its root. */
const TYPES_FOLDER = join(".cell", "types");

/** The name of a service's files in `.cell/types`, without the extension. AUTHOR/SERVICE must not become a folder. */
export function typesFileStem(service: string): string {
  return service.replace("/", "+");
}

/**
 * Returns the recorded schema of `service` from the nearest trusted `.cell/types` above a source file; undefined if
 * there is none. Throws INVALID_ARGUMENT, naming the file, if it is not a schema.
 */
export function findPinnedSchema(source: string, service: string): Schema | undefined {
  const { path } = findAbove(source, join(TYPES_FOLDER, `${typesFileStem(service)}.schema.json`));
  return path === undefined ? undefined : readSchema(path);
}

function readSchema(file: string): Schema | undefined {
  const text = tolerating(["ENOENT", "ENOTDIR", "EACCES"], () => readFileSync(file, "utf8"));
  if (text === undefined) return undefined;
  try {
    return parseSchema(JSON.parse(text));
  } catch (error) {
    const message = `reading the recorded schema ${file}: ${toCellError(error).message}. ` +
      "Remove the file or record it again with cell check.";
    throw new CellError("INVALID_ARGUMENT", message, { cause: error });
  }
}
