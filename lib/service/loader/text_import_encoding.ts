import { readFileSync } from "node:fs";
import { decodeSource } from "../../base/mod.ts";
import type { ScannedImports } from "./scan_imports.ts";

/**
 * Throws INVALID_ARGUMENT if a file that is imported as text has an encoding that the runtime would silently garble.
 */
export function assertTextsReadable({ files, types }: Pick<ScannedImports, "files" | "types">): void {
  for (const path of files) {
    const isText = (types.get(path) ?? (path.endsWith(".txt") ? "text" : undefined)) === "text";
    if (isText && !path.includes("/node_modules/")) decodeSource(readFileSync(path), path);
  }
}
