import { readFileSync } from "node:fs";
import { CellError, decodeText, textEncodingOf } from "../../../base/mod.ts";

const UTF16_MARK = 0xfeff;

/**
 * Reads a source file. Throws INVALID_ARGUMENT for an encoding that the runtime does not support, since it would
 * silently garble the file's strings. Files in node_modules are not checked.
 */
export function readSourceText(path: string): string {
  const bytes = readFileSync(path);
  if (path.includes("/node_modules/")) return bytes.toString("utf8");
  const encoding = textEncodingOf(bytes);
  const isRead = encoding === "utf-8" || (encoding === "utf-16le" && bytes.readUInt16LE() === UTF16_MARK);
  if (isRead) return decodeText(bytes, path);
  throw new CellError(
    "INVALID_ARGUMENT",
    `${path}: it is in UTF-16 of a kind that no TypeScript tool reads. Save it as UTF-8`,
  );
}
