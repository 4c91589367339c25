import { Database } from "bun:sqlite";
import { expect } from "bun:test";
import { copyFileSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";

const NOT_COPIED = /^\..*\.here$|\.db-(wal|shm|journal)$/;

/** Expects that these folders at rest have the same files, byte for byte, and that each database passes `integrity_check`. */
export async function expectEqualCopies(folders: readonly string[]): Promise<void> {
  const [first, ...others] = await Promise.all(folders.map(hashFiles));
  for (const other of others) expect([...other.symmetricDifference(first!)], folders.join(" ")).toEqual([]);
}

async function hashFiles(folder: string): Promise<Set<string>> {
  const lines = new Set<string>();
  for (const entry of readdirSync(folder, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile() || NOT_COPIED.test(entry.name)) continue;
    const path = join(entry.parentPath, entry.name);
    const bytes = path.endsWith(".db") ? checkedPages(path) : await Bun.file(path).bytes();
    lines.add(`${relative(folder, path)} ${bytes.length} ${Bun.hash(bytes)}`);
  }
  return lines;
}

/** SQLite itself folds the log, in a copy of the files: opening the original would change it. */
function checkedPages(path: string): Uint8Array {
  using cleanup = new DisposableStack();
  const scratch = cleanup.adopt(mkdtempSync(join(tmpdir(), "cell-test-")), (made) => rmSync(made, { recursive: true }));
  const copy = join(scratch, "copy.db");
  for (const suffix of ["", "-wal", "-journal"]) {
    if (existsSync(path + suffix)) copyFileSync(path + suffix, copy + suffix);
  }
  using database = new Database(copy);
  expect(database.query("PRAGMA integrity_check").values(), path).toEqual([["ok"]]);
  database.run("PRAGMA synchronous = OFF; PRAGMA wal_checkpoint(TRUNCATE)");
  return readFileSync(copy);
}
