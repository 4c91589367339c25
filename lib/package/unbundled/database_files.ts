/** Finds the SQLite databases of a folder, and copies them. */
import { Database } from "bun:sqlite";
import { existsSync, readFileSync, statSync } from "node:fs";
import { CellError, MIB } from "../../base/mod.ts";
import { isInstalled } from "../bundler/mod.ts";
import { DATABASE_NAME, hasSqliteHeader, isInWalMode, JOURNAL_MODE_OFFSET } from "../format/mod.ts";
import { type FileContent, type SourceFile, sourceFile } from "../store/mod.ts";

/** A larger database is read in chunks like any other file, so that memory does not grow with it. */
const SNAPSHOT_BYTES_MAX = 16 * MIB;
const JOURNAL_SUFFIX = /-(?:wal|shm|journal)$/;
/**
 * Matches a database's relative path in a string or a database URL. After `+`, as in `__dirname + "/app.db"`, the path
 * begins with a slash.
 */
const QUOTED_DATABASE =
  /(?:\+\s{0,20}["'`]\/|["'`](?:sqlite:\/\/\/|file:)?(?:\.\/)?)((?:[\w-]{1,50}\/){0,4}[\w-]{1,50}\.(?:db|sqlite3?))["'`]/g;

/**
 * Matches a database's path after an expression for a folder, such as `__DIR__ . "/app.db"`, `${__dirname}/../app.db` or
 * `join(dir, "../app.db")`.
 */
const DATABASE_BESIDE_CODE =
  /(?:(?:[.+]\s{0,20}["'`]|[})]"?|\$\w{1,50}"?)\/|["'`](?=\.\.\/)|(?:__DIR__|__dirname|__dir__|SEPARATOR|parent)\s?[.,/]\s?["'`])((?:[\w.-]{1,50}\/){0,6}[\w.-]{1,50}\.(?:db3?|sqlite3?))(?![\w./-])/g;
/** Matches the expressions with which code finds its own folder. */
const OWN_FOLDER =
  /__(?:dir|file)__|__dirname|import\.meta\.|os\.Executable|FindBin|\bdirname\b|\b(?:BASE|ROOT|APP)_?(?:DIR|PATH|ROOT)\b/i;

/** Whether a file is a database. A program opens one for writing even if it only reads. */
export function isDatabase(path: string): boolean {
  return DATABASE_NAME.test(path) || existsSync(`${path}-wal`);
}

/** Whether SQLite keeps this file beside a database. */
export function isJournal(path: string): boolean {
  return JOURNAL_SUFFIX.test(path) && isDatabase(path.replace(JOURNAL_SUFFIX, ""));
}

/** The relative paths of the databases that a source names. */
export function databasesNamedIn(source: string): string[] {
  return [...source.matchAll(QUOTED_DATABASE)].map(([, name]) => name!);
}

/** The paths of the databases that a source names relative to its own folder. */
export function databasesBeside(source: string): string[] {
  if (!/\.(?:db|sqlite)/.test(source) || !OWN_FOLDER.test(source)) return [];
  return [...source.matchAll(DATABASE_BESIDE_CODE)].map(({ 1: name, index }) =>
    source.slice(0, index).trimEnd().endsWith("dirname(__DIR__)") ? `../${name}` : name!
  );
}

/**
 * Returns a consistent copy of a database with all its commits, even if a program has it open. Throws
 * FAILED_PRECONDITION if SQLite cannot read it.
 */
export function consistentCopy(path: string): FileContent {
  const hasJournal = ["wal", "journal"].some((suffix) =>
    statSync(`${path}-${suffix}`, { throwIfNoEntry: false })?.size
  );
  if (!hasJournal) return statSync(path).size > SNAPSHOT_BYTES_MAX ? sourceFile(path) : readFileSync(path);
  try {
    using database = new Database(path, { readonly: true });
    return database.serialize();
  } catch (error) {
    throw new CellError(
      "FAILED_PRECONDITION",
      `packing ${path}: the database has a journal, and cannot be copied: ${(error as Error).message}. ` +
        "Let the program that uses it close it, or name it in .gitignore",
    );
  }
}

/** The content of a file that stays read-only in its package. A database gets the commits of its `-wal`. */
export function readOnlyContent(file: SourceFile): FileContent {
  const { path } = file;
  if (isInstalled(path) || !hasSqliteHeader(path)) return file;
  const copy = consistentCopy(path);
  if (DATABASE_NAME.test(path) || !isInWalMode(path)) return copy;
  // A node finds the databases that need a `-wal` by their names. Any other has to leave WAL mode to be readable.
  const bytes = copy instanceof Uint8Array ? copy : readFileSync(path);
  return bytes.fill(1, JOURNAL_MODE_OFFSET, JOURNAL_MODE_OFFSET + 2);
}
