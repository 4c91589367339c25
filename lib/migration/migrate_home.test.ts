/** `test/release` opens homes and backups that the released binaries have written themselves. */
import { Database } from "bun:sqlite";
import { expect, test } from "bun:test";
import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { dataDirectory, home } from "../host/home/mod.ts";
import { buildPackage, linkFiles, openPackage } from "../package/mod.ts";
import { TestHome } from "../service/testing/mod.ts";
import { migrateHome } from "./mod.ts";

const HASH = "a".repeat(64);

/** The tables as Cell 0.1.0 made them, with one dead letter. */
const EVENTS = `
  PRAGMA journal_mode = WAL;
  CREATE TABLE events (sequence INTEGER PRIMARY KEY, id TEXT NOT NULL, publishedAtMs REAL NOT NULL, payload BLOB NOT NULL);
  CREATE TABLE jobs (
    sequence INTEGER NOT NULL, handler TEXT NOT NULL, key TEXT,
    attempts INTEGER NOT NULL, failures INTEGER NOT NULL, dueAtMs REAL NOT NULL,
    PRIMARY KEY (sequence, handler)
  ) WITHOUT ROWID;
  CREATE TABLE dead (
    id TEXT NOT NULL, handler TEXT NOT NULL, key TEXT, publishedAtMs REAL NOT NULL, diedAtMs REAL NOT NULL,
    attempts INTEGER NOT NULL, code TEXT NOT NULL, message TEXT NOT NULL, payload BLOB NOT NULL,
    UNIQUE (id, handler)
  );
  CREATE INDEX dead_by_handler ON dead (handler);
  ALTER TABLE jobs ADD COLUMN keyRule TEXT NOT NULL DEFAULT '';
  INSERT INTO dead VALUES ('one', 'mail', NULL, 1, 2, 3, 'UNKNOWN', 'failed', x'00');
  PRAGMA user_version = 2;
`;

function written(name: string, text: string): string {
  const path = join(home(), name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
  return path;
}

/** Migrates twice, because every start of the agent does it. Returns the warnings. */
async function migrate(): Promise<string[]> {
  const lines: string[] = [];
  for (const _ of ["first start", "next start"]) await migrateHome(home(), (line) => lines.push(line));
  return lines;
}

test("the events of 0.1.0 get the later tables, and keep the number that 0.4.0 opens", async () => {
  await using _ = new TestHome();
  using database = new Database(written("events/events.db", ""));
  database.run(EVENTS);
  expect(await migrate()).toEqual([]);
  const sql = "SELECT id, (SELECT count(*) FROM delayed) FROM dead INDEXED BY dead_by_time";
  expect(database.query(sql).values()).toEqual([["one", 0]]);
  expect(database.query("PRAGMA user_version").values()).toEqual([[2]]);
});

test("a member of 0.1.0 gets the usual gossip port, even if the events are damaged", async () => {
  await using _ = new TestHome();
  const events = written("events/events.db", "no database ".repeat(99));
  const ann = { id: "ann", address: "192.0.2.1:7043" };
  const bob = { id: "bob", address: "192.0.2.2:9043", listensAt: null };
  const path = written("keys/members.json", JSON.stringify({ format: 1, cluster: "c", members: [ann, bob] }));
  expect((await migrate())[0]).toContain("migrating the events");
  expect(readFileSync(events, "utf8")).toBe("no database ".repeat(99));
  const listensAt = { addresses: ["192.0.2.1"], gossipPort: 9044, nodePort: 7043 };
  expect(await Bun.file(path).json()).toEqual({ format: 1, cluster: "c", members: [{ ...ann, listensAt }, bob] });
});

test("the next release removes the links in the record of 0.2.0", async () => {
  await using place = new TestHome();
  written("data/web/.shown.here", [HASH, "gone", "own"].join("\0"));
  written("data/web/own", "data");
  symlinkSync(`../../packages/${HASH}/app/gone`, join(dataDirectory("web"), "gone"));
  expect(await migrate()).toEqual([]);
  place.write("web/page", "");
  const { sha256 } = await buildPackage(dirname(place.write("web/cell.toml", '[cell]\ncommand = ["true"]\n')));
  using _ = await linkFiles(await openPackage(sha256), () => expect.unreachable());
  expect(readdirSync(dataDirectory("web"))).toContainValues(["own", "page"]);
  expect(readdirSync(dataDirectory("web"))).not.toContainAnyValues(["gone", ".shown.here"]);
});

test("the migration of a link record follows no link of the service", async () => {
  await using _ = new TestHome();
  const outside = written("outside/record", `${HASH}\0name`);
  symlinkSync(outside, join(dirname(written("data/reads/own", "")), ".shown.here"));
  symlinkSync(dirname(outside), join(dirname(written("data/writes/.shown.here", HASH)), ".releases.here"));
  expect((await migrate())[0]).toContain("the links of writes");
  expect(existsSync(join(home(), "data/reads/.releases.here"))).toBe(false);
  expect(readdirSync(dirname(outside))).toEqual(["record"]);
});
