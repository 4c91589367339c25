import { Database } from "bun:sqlite";
import { chmodSync, linkSync, rmSync } from "node:fs";
import { dirname } from "node:path";
import { CellError, errorCode, KIB, MIB, SECOND, succeeds } from "../base/mod.ts";
import { restrictToOwner, syncPath } from "../host/sys/mod.ts";
import { assertOwnLog } from "./wal_mismatch_check.ts";
import { verified } from "./checksum.ts";
import { damaged, notAState, stateError } from "./state_errors.ts";
import { checkFile, checkFolder } from "./file_checks.ts";
import type { NumberedService } from "./stored_types.ts";
import { type Checked, CHECKED_TABLES, STATE_FORMAT, TABLES } from "./tables.ts";

/**
 * How long to wait for another process's lock on the file, such as a backup or a second agent that is about to exit.
 */
const BUSY_MS_MAX = 5 * SECOND;
const PAGE_BYTES = 4 * KIB;
/** The maximum size of the state: enough for more than ten thousand services with all their settings. */
const STATE_BYTES_MAX = 256 * MIB;
const FILE_MODE = 0o600;
/** The suffixes of the database, its write-ahead log, and the log's index. */
const SUFFIXES = ["", "-wal", "-shm"];

/** How a store is opened. */
export interface OpenOptions {
  /** The maximum size of the database, in pages of 4 KiB. @default 65_536 */
  pagesMax?: number;
  /** How long to wait for another process's lock. @default 5_000 */
  busyMs?: number;
}

/** A format of the state that `StateStore.convert` can rewrite. */
export interface EarlierFormat {
  readonly format: number;
  readonly tables: typeof TABLES;
  /** Returns the services of a database whose rows have been checked. */
  read(database: Database): NumberedService[];
}

/**
 * Opens or creates the database at `path`. An existing one is first validated over a read-only connection, so a damaged
 * file is never modified.
 */
export function openDatabase(path: string, options: OpenOptions = {}, earlier?: EarlierFormat): Database {
  const attempt = "opening the state";
  try {
    checkFolder(path);
    if (checkFile(path) === "missing") createDatabase(path);
    assertOwnLog(path);
    // The state holds environments with secrets, and a copy that was put in its place may have a wider mode.
    for (const suffix of SUFFIXES) restrictToOwner(path + suffix);
    const busyMs = options.busyMs ?? BUSY_MS_MAX;
    inspect(path, busyMs, earlier);
    return connect(path, { pagesMax: options.pagesMax ?? STATE_BYTES_MAX / PAGE_BYTES, busyMs });
  } catch (error) {
    throw stateError(path, attempt, error);
  }
}

/** The format of a database that `openDatabase` has accepted. */
export function formatOf(database: Database): number {
  return database.query<{ format: number }, []>("SELECT format FROM meta").get()!.format;
}

/**
 * Checkpoints the log into the database, where damage is detected; SQLite treats a damaged log as a shorter one. If a
 * reader or a full disk prevents it, the next change tries again.
 */
export function emptyLog(database: Database): void {
  // A failed checkpoint loses nothing, because the commit is already durable in the write-ahead log.
  succeeds(() => withoutWaiting(database, () => database.run("PRAGMA wal_checkpoint(TRUNCATE)")));
}

/** Runs `work` with no busy timeout, so that it fails at once if another process has locked the file. */
export function withoutWaiting(database: Database, work: () => void): void {
  const [before] = database.query<{ timeout: number }, []>("PRAGMA busy_timeout").all();
  try {
    database.run("PRAGMA busy_timeout = 0");
    work();
  } finally {
    database.run(`PRAGMA busy_timeout = ${before?.timeout ?? BUSY_MS_MAX}`);
  }
}

function connect(path: string, { pagesMax, busyMs }: Required<OpenOptions>): Database {
  const database = new Database(path, { readwrite: true, strict: true });
  try {
    database.run(`PRAGMA busy_timeout = ${busyMs}`);
    database.run("PRAGMA journal_mode = WAL");
    makeDurable(database);
    database.run("PRAGMA foreign_keys = ON");
    database.run("PRAGMA trusted_schema = OFF");
    database.run(`PRAGMA max_page_count = ${pagesMax}`);
    return database;
  } catch (error) {
    database.close();
    throw error;
  }
}

/** Makes commits survive a power loss. On macOS only F_FULLFSYNC waits for the disk itself. */
function makeDurable(database: Database): void {
  database.run("PRAGMA synchronous = FULL");
  database.run("PRAGMA fullfsync = ON");
  database.run("PRAGMA checkpoint_fullfsync = ON");
}

/** Throws unless the file is an intact state with a known format. */
function inspect(path: string, busyMs: number, earlier: EarlierFormat | undefined): void {
  const database = new Database(path, { readonly: true, strict: true });
  try {
    database.run(`PRAGMA busy_timeout = ${busyMs}`);
    database.run("PRAGMA trusted_schema = OFF");
    database.run("PRAGMA cell_size_check = ON");
    checkFormat(path, database, earlier);
    checkTables(path, database, formatOf(database) === earlier?.format ? earlier.tables : TABLES);
    const [finding] = database.query<{ integrity_check: string }, []>("PRAGMA integrity_check(1)").all();
    if (finding?.integrity_check !== "ok") throw damaged(path, finding?.integrity_check ?? "it cannot be checked");
    checkRows(database);
  } finally {
    database.close();
  }
}

function checkFormat(path: string, database: Database, earlier: EarlierFormat | undefined): void {
  const meta = database.query<{ name: string }, []>("SELECT name FROM sqlite_schema WHERE name = 'meta'").get();
  if (meta === null) throw notAState(path, "it is a database of another program");
  const formats = database.query<{ format: unknown }, []>("SELECT format FROM meta").all().map(({ format }) => format);
  const [format] = formats;
  if (formats.length !== 1 || typeof format !== "number" || !Number.isInteger(format) || format < 1) {
    throw damaged(path, `its format is ${JSON.stringify(formats)}`);
  }
  if (format === STATE_FORMAT || format === earlier?.format) return;
  const advice = format < STATE_FORMAT
    ? "The agent migrates it when it starts: cell up"
    : "It was written by a newer cell: use that one";
  throw new CellError(
    "FAILED_PRECONDITION",
    `reading ${path}: its format is ${format}, and this version of cell knows ${STATE_FORMAT}. ` +
      `${advice}. Nothing was changed.`,
  );
}

function checkTables(path: string, database: Database, tables: typeof TABLES): void {
  const found = database.query<{ name: string; sql: string | null }, []>("SELECT name, sql FROM sqlite_schema").all();
  const texts = new Map(found.filter(({ sql }) => sql !== null).map(({ name, sql }) => [name, sql]));
  const wrong = Object.keys(tables).find((name) => texts.get(name) !== tables[name]);
  if (wrong !== undefined) throw damaged(path, `its table ${wrong} has an unexpected schema`);
  if (texts.size > Object.keys(tables).length) throw damaged(path, "it has tables that cell does not make");
}

/** Verifies the checksum of every row, including rows that a damaged key has made unreachable. */
function checkRows(database: Database): void {
  for (const table of CHECKED_TABLES) {
    for (const row of database.query<Checked<object>, []>(`SELECT * FROM ${table}`).all()) verified(table, row);
  }
}

/**
 * Creates an empty state under a temporary name and links it into place once it is durable, so `path` is never an empty
 * file. If two processes race, the second uses the first one's file.
 */
function createDatabase(path: string): void {
  const temporary = `${path}.new-${process.pid}`;
  removeDatabase(temporary);
  try {
    const database = new Database(temporary, { create: true, readwrite: true, strict: true });
    try {
      chmodSync(temporary, FILE_MODE);
      database.run(`PRAGMA page_size = ${PAGE_BYTES}`);
      database.run("PRAGMA journal_mode = WAL");
      makeDurable(database);
      database.transaction(() => {
        for (const sql of Object.values(TABLES)) database.run(sql);
        database.run("INSERT INTO meta (format) VALUES (?)", [STATE_FORMAT]);
      })();
      database.run("PRAGMA wal_checkpoint(TRUNCATE)");
    } finally {
      database.close();
    }
    syncPath(temporary);
    linkSync(temporary, path);
    syncPath(dirname(path));
  } catch (error) {
    if (errorCode(error) !== "EEXIST") throw error;
  } finally {
    removeDatabase(temporary);
  }
}

function removeDatabase(path: string): void {
  for (const suffix of SUFFIXES) rmSync(path + suffix, { force: true });
}
