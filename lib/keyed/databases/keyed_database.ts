import { Database } from "bun:sqlite";
import { CellError, SECOND, succeeds } from "../../base/mod.ts";
import { checkedMigrations, endTransaction, hasUnfinishedWrite, liveRun, prepareDatabase } from "../declaration/mod.ts";
import { type KeyAction, keyPath, replaceKeyFile } from "../files/mod.ts";
import { type KeyedRun, withKeyHeld } from "../turns/mod.ts";
import { DatabasePool, type PoolOptions } from "./database_pool.ts";
import type { KeyFile } from "./key_file.ts";

/** How long an operator's request waits for a key. It ends before the request itself does. */
const OPERATOR_WAIT_MS = 20 * SECOND;

/** The databases of one service's keys. */
export class KeyedDatabases {
  #served: { readonly pool: DatabasePool; readonly folder: string } | undefined;
  #isDeclared = false;
  /** The database that each run has taken from the pool. */
  readonly #taken = new WeakMap<KeyedRun, KeyFile>();

  /** Returns the function that gives a keyed call its database. Throws if it was called before. */
  declare(given: readonly string[]): () => Database {
    const migrations = checkedMigrations(given);
    if (this.#isDeclared) {
      const advice = "Declare it once, and import it where it is needed";
      throw new CellError("FAILED_PRECONDITION", `keyedDatabase: a service has one database for each key. ${advice}`);
    }
    this.#isDeclared = true;
    return () => this.#databaseOf(liveRun(), migrations);
  }

  /** Gives the keys their folder. */
  open(options: PoolOptions): void {
    this.#served = { pool: new DatabasePool(options), folder: options.folder };
  }

  /** Restores or deletes a key's database in a turn of that key; see `replaceKeyFile`. */
  replace(key: string, action: KeyAction): Promise<void> {
    const { pool, folder } = this.#served!;
    return withKeyHeld(key, OPERATOR_WAIT_MS, () => {
      pool.close(key);
      // A crash may have left a log, without which the database is an older state. A damaged database stays as it is.
      succeeds(() => mergeLog(keyPath(folder, key)));
      replaceKeyFile(folder, key, action);
    });
  }

  async close(): Promise<void> {
    await this.#served?.pool.closeAll();
  }

  #databaseOf(run: KeyedRun, migrations: readonly string[]): Database {
    const taken = this.#taken.get(run);
    // A restore closes the database under a stream.
    if (taken !== undefined && !taken.isClosed) return taken.database;
    const pool = this.#served?.pool;
    if (pool === undefined) {
      throw new CellError(
        "FAILED_PRECONDITION",
        "db(): only the main thread of the running service has the databases, once its module has been loaded",
      );
    }
    const file = pool.acquire(run.key, ({ database }) => prepareDatabase(database, migrations, run.key));
    this.#taken.set(run, file);
    // A stream may commit without end, so its log needs checkpoints.
    if (run.turn === undefined) file.warmUp();
    run.onEnd = () => {
      try {
        // A transaction that is open when a stream ends may be that of the key's running call.
        if (file.isClosed || (run.turn === undefined && file.users > 1)) return;
        endTransaction(file.database, run.key);
        // Closing ends the statement, which commits it.
        if (hasUnfinishedWrite(file.database)) pool.close(run.key);
      } finally {
        pool.release(run.key, file);
      }
    };
    return file.database;
  }
}

function mergeLog(path: string): void {
  using database = new Database(path, { readwrite: true });
  database.run("PRAGMA locking_mode = EXCLUSIVE; PRAGMA wal_checkpoint(TRUNCATE)");
}

/** Those of this process. */
export const ownDatabases: KeyedDatabases = new KeyedDatabases();
