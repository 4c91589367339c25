import { Database } from "bun:sqlite";

/** A relative path lies in the service's data folder, which Cell copies to other nodes. */
export const db: Database = new Database(
  process.env.NODE_ENV === "test" ? ":memory:" : "orders.db",
);
db.run(
  "PRAGMA busy_timeout = 5000; PRAGMA journal_mode = WAL; PRAGMA foreign_keys = ON",
);
// With [cell.data], Cell syncs each write before its answer leaves. SQLite need not sync each commit too.
db.run("PRAGMA synchronous = NORMAL");
