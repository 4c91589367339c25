import { readFileSync } from "node:fs";
import { attempting, CellError, decodeText, tolerating } from "../../base/mod.ts";
import { readJson } from "../../host/home/mod.ts";

/** The bytes of a file; undefined if there is none. Throws FAILED_PRECONDITION. */
export function bytesIfThere(path: string): Uint8Array | undefined {
  return attempting(`reading ${path}`, "FAILED_PRECONDITION", () => tolerating(["ENOENT"], () => readFileSync(path)));
}

/** Reads a JSON file through `read`; undefined if there is none. Throws FAILED_PRECONDITION, also when `read` throws. */
export function readJsonFile<T>(path: string, read: (value: unknown) => T): T | undefined {
  return readJson(path, read, {
    parse: (bytes) => JSON.parse(decodeText(bytes, "its text")),
    onDamage(cause, isUnreadable) {
      const advice = isUnreadable ? "" : ". Repair it, or move it away.";
      throw new CellError("FAILED_PRECONDITION", `reading ${path}: ${cause.message}${advice}`, { cause });
    },
  });
}
