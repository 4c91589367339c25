import { readFileSync } from "node:fs";
import { join } from "node:path";
import { errorCode, textEncodingOf } from "../base/mod.ts";

/** The pins, below a project's folder. */
export const LOCK_FILE = join(".cell", "expand.lock");
/** The changes of a command that is writing or was killed, below a project's folder. */
export const JOURNAL_FILE = join(".cell", "expand.journal");

/** The text without the marks of a checkout or an editor: no byte-order mark, and line feeds alone. */
export function plainText(text: string): string {
  return text.replace(/^\uFEFF/, "").replace(/\r+\n/g, "\n");
}

/** The SHA-256 of the plain text, in hex. */
export function digestOf(text: string): string {
  return new Bun.CryptoHasher("sha256").update(plainText(text)).digest("hex");
}

/** The plain text of a file in UTF-8 or UTF-16; undefined if no file is there. */
export function readPlainText(path: string): string | undefined {
  try {
    const bytes = readFileSync(path);
    return plainText(new TextDecoder(textEncodingOf(bytes)).decode(bytes));
  } catch (error) {
    if (["ENOENT", "ENOTDIR", "EISDIR"].includes(errorCode(error) ?? "")) return undefined;
    throw error;
  }
}

/** The digest of a file; null if no file is there. */
export function digestOfFile(path: string): string | null {
  const text = readPlainText(path);
  return text === undefined ? null : digestOf(text);
}
