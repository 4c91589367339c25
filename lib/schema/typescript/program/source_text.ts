import { readFileSync } from "node:fs";
import { decodeSource } from "../../../base/mod.ts";

/**
 * Reads a source file. Throws INVALID_ARGUMENT for an encoding that the runtime does not support, since it would
 * silently garble the file's strings. Files in node_modules are not checked.
 */
export function readSourceText(path: string): string {
  const bytes = readFileSync(path);
  return path.includes("/node_modules/") ? bytes.toString("utf8") : decodeSource(bytes, path);
}
