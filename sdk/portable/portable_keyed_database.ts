import type { Database } from "bun:sqlite";
import type { KeyedDatabase } from "cell";
import { CellError } from "../../lib/base/mod.ts";
import { checkedMigrations, endTransaction, liveRun, prepareDatabase } from "../../lib/keyed/declaration/mod.ts";
import { noteKeyedDatabase } from "../../lib/service/mod.ts";

/** Declares a database for each key, in memory. A test may import several services, so each declaration has its own. */
export function keyedDatabase(given: readonly string[]): KeyedDatabase {
  const migrations = checkedMigrations(given);
  const databases = new Map<string, Database>();
  noteKeyedDatabase();
  return () => {
    const run = liveRun();
    const database = databases.get(run.key) ?? prepareDatabase(openInMemory(), migrations, run.key);
    databases.set(run.key, database);
    if (run.turn !== undefined) run.onEnd = () => endTransaction(database, run.key);
    return database;
  };
}

function openInMemory(): Database {
  if (process.versions["bun"] === undefined) {
    throw new CellError("FAILED_PRECONDITION", "db(): it returns a database of bun:sqlite, so run this with cell test");
  }
  return new (process.getBuiltinModule("bun:sqlite") as typeof import("bun:sqlite")).Database(":memory:");
}
