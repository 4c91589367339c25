import { readFileSync } from "node:fs";
import { CellError, decodeText, errorCode, toCellError } from "../../base/mod.ts";

/** The bytes of a file; undefined if there is none. Throws FAILED_PRECONDITION. */
export function bytesIfThere(path: string): Uint8Array | undefined {
  try {
    return readFileSync(path);
  } catch (error) {
    if (errorCode(error) === "ENOENT") return undefined;
    throw new CellError("FAILED_PRECONDITION", `reading ${path}: ${toCellError(error).message}`, { cause: error });
  }
}

/** Reads a JSON file through `read`; undefined if there is none. Throws FAILED_PRECONDITION, also when `read` throws. */
export function readJsonFile<T>(path: string, read: (value: unknown) => T): T | undefined {
  const bytes = bytesIfThere(path);
  if (bytes === undefined) return undefined;
  try {
    return read(JSON.parse(decodeText(bytes, "its text")));
  } catch (error) {
    const why = toCellError(error).message;
    throw new CellError("FAILED_PRECONDITION", `reading ${path}: ${why}. Repair it, or move it away.`, {
      cause: error,
    });
  }
}
