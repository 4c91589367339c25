import { Database } from "bun:sqlite";
import { existsSync } from "node:fs";
import { join } from "node:path";

/** Cell 0.1.0 wrote this number too, but without the tables. A higher one would keep 0.4.0 from opening the file. */
const FORMAT = 2;

/** Adds the tables of delayed events, and the index of dead letters by time, to an `events.db` of Cell 0.1.0. */
export async function addDelayedEvents(root: string): Promise<void> {
  const path = join(root, "events", "events.db");
  if (!existsSync(path)) return;
  using database = new Database(path, { readwrite: true });
  database.run("PRAGMA busy_timeout = 2000; PRAGMA synchronous = FULL; PRAGMA fullfsync = ON");
  if (database.query("PRAGMA user_version").values()[0]?.[0] !== FORMAT) return;
  if (database.query("SELECT 1 FROM sqlite_schema WHERE name = 'delayed'").get() !== null) return;
  // An agent without events never loads that module.
  const { DEAD_BY_TIME, DELAYED_TABLES } = await import("../events/mod.ts");
  database.transaction(() => database.run(DELAYED_TABLES + DEAD_BY_TIME))();
}
