/** A program without a busy timeout that never pauses. After each commit it writes the count to `../answered`. */
import { Database } from "bun:sqlite";
import { openSync, renameSync, writeFileSync, writeSync } from "node:fs";
import { seededRandom } from "../../../base/mod.ts";

const [connections, pragmas, seed] = process.argv.slice(2);
const random = seededRandom(Number(seed));
const below = (limit: number): number => Math.floor(random() * limit);
const answered = openSync("../answered", "r+");
const RARE = [
  "VACUUM",
  "PRAGMA wal_checkpoint(TRUNCATE)",
  "PRAGMA wal_checkpoint",
  "BEGIN; UPDATE items SET body = randomblob(5000) WHERE id < 300; ROLLBACK",
  "CREATE TABLE extra AS SELECT * FROM items LIMIT 50; DROP TABLE extra",
  "DELETE FROM items WHERE id < 300 AND id % 2",
];

function connect(): Database {
  const database = new Database("a.db");
  database.run(`PRAGMA cache_size=20; ${pragmas}`);
  return database;
}

for (let count = 1, upload = 0, database = connect();; count++) {
  if (below(50 + 10 * upload) === 0) {
    writeFileSync("draft", String(++upload));
    renameSync("draft", `upload-${upload}`);
  }
  database.run(`BEGIN; REPLACE INTO items VALUES (${below(300)}, randomblob(${below(9000)}));
    UPDATE progress SET count = ${count}, upload = ${upload}; UPDATE mirror SET count = ${count}; COMMIT`);
  writeSync(answered, Uint32Array.of(count), 0, 4, 0);
  if (below(200) === 0) database.run(RARE[below(RARE.length)]!);
  if (connections === "one") continue;
  database.close();
  database = connect();
}
