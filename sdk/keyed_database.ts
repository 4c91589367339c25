import type { KeyedDatabase } from "cell";
import { noteKeyedDatabase } from "../lib/service/mod.ts";

/** Declares one SQLite database for each key. Throws INVALID_ARGUMENT unless `migrations` is a list of texts. */
export function keyedDatabase(migrations: readonly string[]): KeyedDatabase {
  const { ownDatabases } = require("../lib/keyed/databases/mod.ts") as typeof import("../lib/keyed/databases/mod.ts");
  noteKeyedDatabase();
  return ownDatabases.declare(migrations);
}
