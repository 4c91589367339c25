import type { Database } from "bun:sqlite";
import { CellError, counted } from "../../base/mod.ts";
import { keyText } from "../turns/mod.ts";

/** Applies the migrations that a key's database lacks, all or none. `PRAGMA user_version` counts those that it has. */
export function migrate(database: Database, migrations: readonly string[], key: string): void {
  const [[version]] = database.query("PRAGMA user_version").values() as [[number]];
  if (version === migrations.length) return;
  const attempt = `opening the database of the key ${keyText(key)}`;
  if (version > migrations.length) {
    throw new CellError(
      "FAILED_PRECONDITION",
      `${attempt}: it has ${counted(version, "migration")}, and this code knows ${migrations.length}. ` +
        "Deploy code with all its migrations, or restore the key to an earlier time",
    );
  }
  let number = version;
  try {
    database.run("BEGIN");
    for (const migration of migrations.slice(version)) {
      number++;
      database.run(migration);
      if (!database.inTransaction) throw new Error("it ends the transaction. Leave out BEGIN and COMMIT");
    }
    database.run(`PRAGMA user_version = ${number}; COMMIT`);
  } catch (error) {
    if (database.inTransaction) database.run("ROLLBACK");
    const message = `${attempt}: migration ${number} of ${migrations.length} failed: ${(error as Error).message}`;
    throw new CellError("FAILED_PRECONDITION", message, { cause: error });
  }
}
