import { lstatSync, mkdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { CellError, markedEncoding, toCellError } from "../../base/mod.ts";
import { replaceFile } from "../../host/sys/mod.ts";
import { assertNoLink, ProjectFolder } from "../proposal/mod.ts";
import type { FileChange } from "./file_change.ts";

/** A deploy ignores settings that other users can change, so the modes do not rely on the umask. */
const FILE_MODE = 0o644;
const FOLDER_MODE = 0o755;
const PERMISSION_BITS = 0o777;
const BYTE_ORDER_MARK = "\ufeff";

/** Writes all files, or restores all. Each keeps its encoding and its mode. Throws FAILED_PRECONDITION. */
export function writeChanges(root: string, changes: readonly Omit<FileChange, "lines">[]): void {
  try {
    using undo = new DisposableStack();
    for (const { path, from, text } of changes) {
      const file = join(root, path);
      const origin = from === null ? undefined : join(root, from);
      const bytes = origin === undefined ? text : encodedLike(readFileSync(origin), text);
      const mode = origin === undefined ? FILE_MODE : modeOf(origin);
      assertNoLink(new ProjectFolder(root), dirname(path));
      const found = lstatSync(file, { throwIfNoEntry: false });
      if (found?.isSymbolicLink()) {
        throw new CellError(
          "FAILED_PRECONDITION",
          `${path} is a link, which may lead out of the project. Make it a file`,
        );
      }
      if (found !== undefined) {
        const old = { bytes: readFileSync(file), mode: modeOf(file) };
        replaceFile(file, bytes, mode);
        undo.defer(() => replaceFile(file, old.bytes, old.mode));
        continue;
      }
      const created = mkdirSync(dirname(file), { recursive: true, mode: FOLDER_MODE }) ?? file;
      undo.defer(() => rmSync(created, { recursive: true, force: true }));
      replaceFile(file, bytes, mode);
    }
    undo.move();
  } catch (error) {
    const message = `writing the settings of a database: ${toCellError(error).message}. Nothing was written`;
    throw new CellError("FAILED_PRECONDITION", message, { cause: error });
  }
}

function modeOf(file: string): number {
  return statSync(file).mode & PERMISSION_BITS;
}

function encodedLike(original: Uint8Array, text: string): Uint8Array {
  const encoding = markedEncoding(original);
  const hasMark = new TextDecoder(encoding, { ignoreBOM: true }).decode(original).startsWith(BYTE_ORDER_MARK);
  const bytes = Buffer.from(hasMark ? BYTE_ORDER_MARK + text : text, encoding === "utf-8" ? "utf8" : "utf16le");
  return encoding === "utf-16be" ? bytes.swap16() : bytes;
}
