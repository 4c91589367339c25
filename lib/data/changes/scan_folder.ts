import { accessSync, closeSync, constants, lstatSync, openSync, readdirSync, readlinkSync, readSync } from "node:fs";
import { basename, join } from "node:path";
import { orElse, periodicYield, succeeds } from "../../base/mod.ts";
import { HERE_SUFFIX } from "../../host/home/mod.ts";
import { isLinkIntoPackage } from "../../project/package/mod.ts";
import { isInnerPath, WRITE_BYTES_MAX } from "./change.ts";
import { blockBytesOf, type FileEntry, FileTable, hashBlock } from "./file_table.ts";

/** Whether Cell itself created this file in a data folder. Each node creates its own. */
export function isCellFile(absolutePath: string, isLink: boolean): boolean {
  const name = basename(absolutePath);
  return (name.startsWith(".") && name.endsWith(HERE_SUFFIX)) || /^\.draft-\d+$/.test(name) ||
    (isLink && isLinkIntoPackage(absolutePath));
}

/**
 * Builds the table of a folder, which must not change meanwhile. Files in `known` are not read; their entries move to
 * the result.
 */
export async function scanFolder(folder: string, known?: FileTable): Promise<FileTable> {
  const table = new FileTable();
  const buffer = new Uint8Array(WRITE_BYTES_MAX);
  const step = periodicYield();
  for (const paths = readdirSync(folder); paths.length > 0;) {
    const path = paths.pop()!;
    const absolute = join(folder, path);
    // A name that is not valid UTF-8 cannot be found under its decoded form.
    const found = isInnerPath(path) ? lstatSync(absolute, { throwIfNoEntry: false }) : undefined;
    if (found === undefined || isCellFile(absolute, found.isSymbolicLink())) continue;
    // Skip unreadable entries, such as the lost+found of a disk that is mounted here.
    if (!found.isSymbolicLink() && !succeeds(() => accessSync(absolute, constants.R_OK))) continue;
    const entry = known?.entries.get(path);
    if (found.isSymbolicLink()) table.apply({ kind: "link", path, target: readlinkSync(absolute) });
    else if (found.isDirectory()) {
      table.apply({ kind: "folder", path });
      for (const name of readdirSync(absolute)) paths.push(`${path}/${name}`);
    } else if (entry?.kind === "file" && entry.size === found.size) table.set(entry);
    else if (found.isFile()) {
      const { size, mode, mtimeMs } = found;
      const blockBytes = blockBytesOf(readAt(absolute, 0, buffer.subarray(0, 32)));
      table.apply({ kind: "file", path, size, mode: mode & 0o777, blockBytes, modifiedMs: mtimeMs });
      for (let offset = 0; offset < size; offset += buffer.length) {
        table.apply({ kind: "write", path, offset, bytes: readAt(absolute, offset, buffer) });
        await step();
      }
    }
  }
  return table;
}

/**
 * Returns the path of a file that differs from the table, if any. Batches may be applied meanwhile, so each comparison
 * runs through `betweenBatches`.
 */
export async function findDamage(
  folder: string,
  table: FileTable,
  betweenBatches: <T>(work: () => T) => Promise<T>,
): Promise<string | undefined> {
  const buffer = new Uint8Array(WRITE_BYTES_MAX);
  const step = periodicYield();
  for (const path of [...table.entries.keys()]) {
    for (let offset = 0;; offset += buffer.length) {
      const isIntact = await betweenBatches(() => {
        const entry = table.entries.get(path);
        if (entry?.kind !== "file" || offset > entry.size) return undefined;
        return orElse(() => matches(entry, offset, readAt(join(folder, path), offset, buffer)), false);
      });
      if (isIntact === undefined) break;
      if (!isIntact) return path;
      await step();
    }
  }
  return undefined;
}

function matches({ size, blockBytes, hashes }: FileEntry, offset: number, bytes: Uint8Array): boolean {
  for (let at = 0, index = offset / blockBytes; at < bytes.length; at += blockBytes, index++) {
    if (hashes[index] !== hashBlock(bytes.subarray(at, at + blockBytes), index)) return false;
  }
  return bytes.length === Math.min(WRITE_BYTES_MAX, size - offset);
}

function readAt(path: string, offset: number, buffer: Uint8Array): Uint8Array {
  const fd = openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  try {
    return buffer.subarray(0, readSync(fd, buffer, 0, buffer.length, offset));
  } finally {
    closeSync(fd);
  }
}
