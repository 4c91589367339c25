import { Database } from "bun:sqlite";
import { CellError, SECOND } from "../../base/mod.ts";
import { currentRun, type KeyedRun, keyText, withKeyHeld } from "../turns/mod.ts";
import { DatabasePool, type PoolOptions } from "./database_pool.ts";
import type { KeyFile } from "./key_file.ts";
import { migrate } from "./migrate.ts";
import { replaceKeyFile } from "./replace_key.ts";

/** How long an operator's request waits for a key. It ends before the request itself does. */
const OPERATOR_WAIT_MS = 20 * SECOND;

/** The databases of a served process. */
export interface OpenKeys {
  /** Restores or deletes a key's database in a turn of that key; see `replaceKeyFile`. */
  replace(key: string, action: "restore" | "delete"): Promise<void>;
  close(): Promise<void>;
}

let pool: DatabasePool | undefined;
let isInMemory = false;
let isDeclared = false;
/** The database that each run has taken from the pool. */
const filesOfRuns = new WeakMap<KeyedRun, KeyFile>();

/** Gives the keys of this process their folder. */
export function openKeys(options: PoolOptions): OpenKeys {
  const opened = pool = new DatabasePool(options);
  return {
    replace: (key, action) =>
      withKeyHeld(key, OPERATOR_WAIT_MS, () => {
        opened.close(key);
        replaceKeyFile(options.folder, key, action);
      }),
    close: () => opened.closeAll(),
  };
}

/** Keeps the databases in memory, as tests need it. Each `keyedDatabase` then has its own, like a service. */
export function useMemoryForKeys(): void {
  isInMemory = true;
}

/** Returns the function that gives a keyed call its database. Throws INVALID_ARGUMENT unless `given` is a list of texts. */
export function keyedDatabase(given: readonly string[]): () => Database {
  if (!Array.isArray(given) || !given.every((sql) => typeof sql === "string" && sql.trim() !== "")) {
    const example = 'keyedDatabase(["CREATE TABLE messages (text)"])';
    throw new CellError("INVALID_ARGUMENT", `keyedDatabase: expected a list of SQL texts, as in ${example}`);
  }
  if (isDeclared && !isInMemory) {
    const advice = "Declare it once, and import it where it is needed";
    throw new CellError("FAILED_PRECONDITION", `keyedDatabase: a service has one database for each key. ${advice}`);
  }
  isDeclared = true;
  const migrations: readonly string[] = [...given];
  const inMemory = new Map<string, Database>();
  return () => isInMemory ? memoryDatabase(liveRun(), inMemory, migrations) : fileDatabase(liveRun(), migrations);
}

function liveRun(): KeyedRun {
  const run = currentRun();
  if (run !== undefined && !run.isOver) return run;
  throw new CellError(
    "FAILED_PRECONDITION",
    run === undefined
      ? 'db(): no keyed call is running here. Use it in a method with shardBy, as in method({ shardBy: "id" }, fn)'
      : `db(): the call of the key ${keyText(run.key)} has ended. Await this work, or make a keyed call for it`,
  );
}

function fileDatabase(run: KeyedRun, migrations: readonly string[]): Database {
  const taken = filesOfRuns.get(run);
  // A restore closes the database under a stream.
  if (taken !== undefined && !taken.isClosed) return taken.database;
  const from = pool;
  if (from === undefined) {
    throw new CellError(
      "FAILED_PRECONDITION",
      "db(): only the service's main thread has the databases, and only once its module has been loaded",
    );
  }
  const file = from.acquire(run.key, ({ database }) => prepare(database, migrations, run.key));
  filesOfRuns.set(run, file);
  // A stream may commit without end, so its log needs checkpoints.
  if (run.turn === undefined) file.warmUp();
  run.onEnd = () => {
    try {
      if (!file.isClosed && (run.turn !== undefined || file.users === 1)) endTransaction(file.database, run.key);
    } finally {
      from.release(run.key, file);
    }
  };
  return file.database;
}

function memoryDatabase(run: KeyedRun, databases: Map<string, Database>, migrations: readonly string[]): Database {
  const database = databases.get(run.key) ?? prepare(new Database(":memory:"), migrations, run.key);
  databases.set(run.key, database);
  if (run.turn !== undefined) run.onEnd = () => endTransaction(database, run.key);
  return database;
}

function prepare(database: Database, migrations: readonly string[], key: string): Database {
  migrate(database, migrations, key);
  return Object.assign(database, { close: refuseToClose, [Symbol.dispose]: refuseToClose });
}

function refuseToClose(): never {
  throw new CellError("FAILED_PRECONDITION", "db().close(): Cell closes the databases of keys by itself");
}

/** The next call of the key would write into an open transaction, and be answered without a commit. */
function endTransaction(database: Database, key: string): void {
  if (!database.inTransaction) return;
  database.run("ROLLBACK");
  const message = `a call of the key ${keyText(key)} has left a transaction open, which was rolled back. Commit it`;
  throw new CellError("FAILED_PRECONDITION", message);
}
