import { readFileSync } from "node:fs";
import { join } from "node:path";
import { CellError, errorCode, toCellError } from "../../base/mod.ts";
import { parseSchema, type Schema } from "../../schema/mod.ts";
import { findAbove } from "../../host/file_trust/mod.ts";

/** Where a project keeps the schemas of the services that it calls, below its root. */
const TYPES_FOLDER = join(".cell", "types");

/**
 * The schema of `service` that the project of a source file was last checked against: the nearest one on the way up that
 * counts. Undefined when none was recorded. Throws INVALID_ARGUMENT, which names the file, when it is not a schema.
 */
export function findPinnedSchema(source: string, service: string): Schema | undefined {
  const { path } = findAbove(source, join(TYPES_FOLDER, `${service}.schema.json`));
  return path === undefined ? undefined : readSchema(path);
}

function readSchema(file: string): Schema | undefined {
  let text: string;
  try {
    text = readFileSync(file, "utf8");
  } catch (error) {
    const code = errorCode(error);
    if (code === "ENOENT" || code === "ENOTDIR" || code === "EACCES") return undefined;
    throw error;
  }
  try {
    return parseSchema(JSON.parse(text));
  } catch (error) {
    const message = `reading the recorded schema ${file}: ${toCellError(error).message}. ` +
      "Remove the file or record it again with cell check.";
    throw new CellError("INVALID_ARGUMENT", message, { cause: error });
  }
}
