import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { decodeLossily, tolerating } from "../../base/mod.ts";
import { cacheDirectory } from "../../host/home/mod.ts";

/** The path of the lock file that records the macros' answers, relative to a project. */
export const LOCK_FILE = join(".cell", "expand.lock");

/** Normalizes text by removing the byte-order mark and converting CRLF to LF. */
export function plainText(text: string): string {
  return text.replace(/^\uFEFF/, "").replace(/\r+\n/g, "\n");
}

/** Returns the hex SHA-256 of a text after `plainText` has normalized it. */
export function digestOf(text: string): string {
  return new Bun.CryptoHasher("sha256").update(plainText(text)).digest("hex");
}

/** Reads a UTF-8 or UTF-16 file and normalizes it with `plainText`. Returns undefined unless it is a regular file. */
export function readPlainText(path: string): string | undefined {
  return tolerating(["ENOENT", "ENOTDIR"], () => {
    // A pipe or a device may never end.
    if (!statSync(path, { throwIfNoEntry: false })?.isFile()) return undefined;
    return plainText(decodeLossily(readFileSync(path)));
  });
}

/** The digest of a file; null if no file is there. */
export function digestOfFile(path: string): string | null {
  const text = readPlainText(path);
  return text === undefined ? null : digestOf(text);
}

/**
 * Returns the path of the cache file in which `cell expand` keeps a record about `path`: its freshness stamp, its write
 * journal, or the digest of the text last written there. `path` must have its links resolved.
 */
export function notePath(kind: "stamp" | "journal" | "written", path: string): string {
  return join(cacheDirectory(), "expanded", `${digestOf(path).slice(0, 32)}.${kind}`);
}
