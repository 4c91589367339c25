import { readFileSync } from "node:fs";
import { CellError, decodeText, textEncodingOf } from "../../base/mod.ts";
import type { ScannedImports } from "./scan_imports.ts";

/** The byte order mark, without which the runtime does not recognize UTF-16. */
const UTF16_MARK = 0xfeff;

/**
 * Throws INVALID_ARGUMENT if a file that is imported as text has an encoding that the runtime would silently garble.
 */
export function assertTextsReadable({ files, types }: Pick<ScannedImports, "files" | "types">): void {
  for (const path of files) {
    const isText = (types.get(path) ?? (path.endsWith(".txt") ? "text" : undefined)) === "text";
    if (isText && !path.includes("/node_modules/")) assertReadable(path, readFileSync(path));
  }
}

function assertReadable(path: string, bytes: Buffer): void {
  decodeText(bytes, path);
  const encoding = textEncodingOf(bytes);
  if (encoding === "utf-8" || (encoding === "utf-16le" && bytes.readUInt16LE() === UTF16_MARK)) return;
  throw new CellError(
    "INVALID_ARGUMENT",
    `${path}: it is in UTF-16 of a kind that the runtime does not read. Save it as UTF-8`,
  );
}
