import type { Database } from "bun:sqlite";
import { CellError, succeeds } from "../../base/mod.ts";
import { currentRun, type KeyedRun, keyText } from "../turns/mod.ts";
import { migrate } from "./migrate.ts";

/** Returns a copy of the argument of `keyedDatabase`. Throws INVALID_ARGUMENT unless it is a list of texts. */
export function checkedMigrations(given: readonly string[]): readonly string[] {
  if (Array.isArray(given) && given.every((sql) => typeof sql === "string" && sql.trim() !== "")) return [...given];
  const example = 'keyedDatabase(["CREATE TABLE messages (text)"])';
  throw new CellError("INVALID_ARGUMENT", `keyedDatabase: expected a list of SQL texts, as in ${example}`);
}

/** Returns the run for which `db()` is called. Throws FAILED_PRECONDITION outside of one. */
export function liveRun(): KeyedRun {
  const run = currentRun();
  if (run !== undefined && !run.isOver) return run;
  throw new CellError(
    "FAILED_PRECONDITION",
    run === undefined
      ? 'db(): no keyed call is running here. Use it in a method with shardBy, as in method({ shardBy: "id" }, fn). ' +
        "A workflow holds no key, so let its step call such a method"
      : `db(): the call of the key ${keyText(run.key)} has ended. Await this work, or make a keyed call for it`,
  );
}

/** Migrates a database that has just been opened, and keeps the service from closing it. */
export function prepareDatabase(database: Database, migrations: readonly string[], key: string): Database {
  migrate(database, migrations, key);
  // A migration cannot set this, because it runs in a transaction. One that rebuilds a table needs it off.
  database.run("PRAGMA foreign_keys = ON");
  return Object.defineProperties(database, {
    close: { value: refuseToClose },
    [Symbol.dispose]: { value: refuseToClose },
  });
}

/** Rolls an open transaction back, and throws. The key's next call would write into it, and be answered without a commit. */
export function endTransaction(database: Database, key: string): void {
  if (!database.inTransaction) return;
  database.run("ROLLBACK");
  const message = `a call of the key ${keyText(key)} has left a transaction open, which was rolled back. Commit it`;
  throw new CellError("FAILED_PRECONDITION", message);
}

/**
 * Whether a statement that writes was not read to its end, as with `iterate` and RETURNING. SQLite then commits nothing,
 * although it reports no transaction.
 */
export function hasUnfinishedWrite(database: Database): boolean {
  return !succeeds(() => database.run("SAVEPOINT probe; RELEASE probe"));
}

function refuseToClose(): never {
  throw new CellError("FAILED_PRECONDITION", "db().close(): Cell closes the databases of keys by itself");
}
