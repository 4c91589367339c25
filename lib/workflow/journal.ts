import type { Database, SQLQueryBindings } from "bun:sqlite";
import { CellError, orThrow, toCellError } from "../base/mod.ts";

/** The version of the file, as its `user_version`. */
const FORMAT = 1;

/** See `RunRow`, `StepRow` and `SignalRow`. The indexes are partial, because each costs a page in every commit. */
const TABLES = `
  CREATE TABLE runs (
    id INTEGER PRIMARY KEY, key TEXT NOT NULL, workflow TEXT NOT NULL, state TEXT NOT NULL, pauses INTEGER NOT NULL,
    startedAtMs INTEGER NOT NULL, dueAtMs INTEGER, endedAtMs INTEGER, outcome TEXT, args TEXT NOT NULL,
    UNIQUE (key, workflow)
  );
  CREATE INDEX due_runs ON runs (dueAtMs) WHERE dueAtMs IS NOT NULL;
  CREATE INDEX ended_runs ON runs (state, endedAtMs) WHERE endedAtMs IS NOT NULL;
  CREATE TABLE steps (
    run INTEGER, name TEXT, state TEXT NOT NULL, pattern TEXT, attempts INTEGER NOT NULL,
    crashes INTEGER NOT NULL, begun INTEGER NOT NULL, ended INTEGER, startedAtMs INTEGER NOT NULL, dueAtMs INTEGER,
    endedAtMs INTEGER, outcome TEXT,
    PRIMARY KEY (run, name)
  ) WITHOUT ROWID;
  CREATE TABLE signals (
    id INTEGER PRIMARY KEY, key TEXT NOT NULL, name TEXT NOT NULL, sentAtMs INTEGER NOT NULL, value TEXT NOT NULL
  );
  CREATE INDEX signals_by_key ON signals (key, name);
  PRAGMA user_version = ${FORMAT}`;

/** The options of a `Journal`. */
export interface JournalOptions {
  /** The file, or ":memory:". */
  readonly path: string;
  /** Whether something else syncs the file before any output, as the gate of `[cell.data]` does. */
  readonly isSyncedElsewhere: boolean;
}

/**
 * The SQLite file with all runs of a service. The writes of one turn of the event loop share a transaction. Reads see
 * them before the commit, so await `saved` before telling anybody what was read.
 */
export class Journal {
  readonly #database: Database;
  #transaction: PromiseWithResolvers<void> | undefined;

  /** `onRollback` is called when writes that had seemed to succeed are lost. Throws FAILED_PRECONDITION. */
  constructor({ path, isSyncedElsewhere }: JournalOptions, private readonly onRollback: (error: CellError) => void) {
    const refuse = (why: string): CellError =>
      new CellError("FAILED_PRECONDITION", `opening the runs in ${path}: ${why}`);
    this.#database = orThrow(() => open(path, isSyncedElsewhere), (error) => refuse(toCellError(error).message));
    const { user_version: format } = this.get<{ user_version: number }>("PRAGMA user_version")!;
    if (format !== FORMAT) throw refuse(`its format is ${format}, and this version of cell reads ${FORMAT}`);
  }

  get<Row>(sql: string, ...values: SQLQueryBindings[]): Row | undefined {
    return this.#database.query<Row, SQLQueryBindings[]>(sql).get(...values) ?? undefined;
  }

  all<Row>(sql: string, ...values: SQLQueryBindings[]): Row[] {
    return this.#database.query<Row, SQLQueryBindings[]>(sql).all(...values);
  }

  iterate<Row>(sql: string, ...values: SQLQueryBindings[]): Iterable<Row> {
    return this.#database.query<Row, SQLQueryBindings[]>(sql).iterate(...values);
  }

  /** Throws UNAVAILABLE, and then the whole transaction is lost. */
  write(sql: string, ...values: SQLQueryBindings[]): { changes: number; lastInsertRowid: number | bigint } {
    try {
      if (this.#transaction === undefined) this.#begin();
      return this.#database.query(sql).run(...values);
    } catch (error) {
      throw this.#rollBack(error);
    }
  }

  /** Resolves when all writes so far are committed. Throws UNAVAILABLE. */
  saved(): Promise<void> | undefined {
    return this.#transaction?.promise;
  }

  close(): void {
    this.#commit();
    this.#database.close();
  }

  #begin(): void {
    this.#database.query("BEGIN IMMEDIATE").run();
    this.#transaction = Promise.withResolvers();
    // A writer need not wait, since `onRollback` reports the failure.
    this.#transaction.promise.catch(() => {});
    setImmediate(() => this.#commit());
  }

  #commit(): void {
    if (this.#transaction === undefined) return;
    try {
      this.#database.query("COMMIT").run();
      this.#transaction.resolve();
      this.#transaction = undefined;
    } catch (error) {
      this.#rollBack(error);
    }
  }

  #rollBack(cause: unknown): CellError {
    const error = new CellError("UNAVAILABLE", `storing the runs: ${toCellError(cause).message}`, { cause });
    // After some errors, SQLite has rolled back by itself.
    if (this.#database.inTransaction) this.#database.run("ROLLBACK");
    this.#transaction?.reject(error);
    this.#transaction = undefined;
    this.onRollback(error);
    return error;
  }
}

function open(path: string, isSyncedElsewhere: boolean): Database {
  const database = new (process.getBuiltinModule("bun:sqlite") as typeof import("bun:sqlite")).Database(path);
  database.run("PRAGMA busy_timeout = 5000; PRAGMA journal_mode = WAL");
  database.run(`PRAGMA synchronous = ${isSyncedElsewhere ? "NORMAL" : "FULL"}`);
  if (database.query("SELECT 1 FROM sqlite_schema").get() === null) database.transaction(() => database.run(TABLES))();
  return database;
}
