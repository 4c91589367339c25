import { Database } from "bun:sqlite";
import { afterAll, expect, test } from "bun:test";
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { KEYS_FOLDER } from "../../host/home/mod.ts";
import { until } from "../../rpc/testing/test_service.ts";
import { keyOfFileName, keyPath, RESTORE_FOLDER, RESTORED_FILE } from "../files/mod.ts";
import { callKeyed } from "../turns/mod.ts";
import { CLOSING_MAX, OPEN_MAX } from "./database_pool.ts";
import { KeyFile } from "./key_file.ts";
import { KeyedDatabases } from "./keyed_database.ts";

const TABLE = "CREATE TABLE notes (text)";
const root = mkdtempSync(join(tmpdir(), "cell-keys-"));
afterAll(() => rmSync(root, { recursive: true, force: true }));

function open(migrations = [TABLE], folder = mkdtempSync(join(root, "data-"))) {
  const databases = new KeyedDatabases();
  const db = databases.declare(migrations);
  databases.open({ folder, syncsCommits: false, log: (line) => expect.unreachable(line) });
  const inKey = <T>(key: string, work: () => T): T => callKeyed("test", key, work, undefined, []) as T;
  return {
    databases,
    db,
    folder,
    inKey,
    add: (key: string, text: string | number) => inKey(key, () => db().run("INSERT INTO notes VALUES (?)", [text])),
    read: (key: string) => inKey(key, () => db().query("SELECT text FROM notes").values().flat()),
    names: () => readdirSync(join(folder, KEYS_FOLDER)),
    [Symbol.asyncDispose]: () => databases.close(),
  };
}

test("any string is a key with a file of its own, from whose name it can be read", async () => {
  const long = "x".repeat(10_000);
  const keys = [
    "",
    "%",
    "%25",
    ".",
    "..",
    "../a",
    "/",
    "\0",
    "a",
    "A",
    "a-wal",
    "a.key1",
    "~",
    "\u00e9",
    "e\u0301",
    "\ud800",
    "\ud801",
    "\ufffd",
    "😀",
    long,
    `${long}y`,
    `${long}\ud800`,
    `${long}\ud801`,
  ];
  await using first = open();
  keys.forEach(first.add);
  await first.databases.close();
  await using second = open([TABLE], first.folder);
  expect(keys.map(second.read)).toEqual(keys.map((_, at) => [at]));
  expect(readdirSync(first.folder)).toEqual([KEYS_FOLDER]);
  expect(second.names().filter((name) => !/^[a-z0-9_%~.-]{1,143}$/.test(name))).toEqual([]);
  const readLabel = (name: string) => readFileSync(join(first.folder, KEYS_FOLDER, name), "utf8");
  expect(second.names().flatMap((name) => keyOfFileName(name, readLabel) ?? []).sort()).toEqual(keys.toSorted());
});

test("a database gets all migrations that it lacks or none, and older code refuses it", async () => {
  const first = open();
  first.add("a", "kept");
  await first.databases.close();
  const added = [TABLE, "ALTER TABLE notes ADD COLUMN size"];
  for (const [last, problem] of [["CREATE TABL x", "syntax error"], ["COMMIT", "ends the transaction"]] as const) {
    await using failing = open(last === "COMMIT" ? [TABLE, "SELECT 1", last] : [...added, last], first.folder);
    expect(() => failing.read("a")).toThrow(new RegExp(`key "a": migration 3 of 3 failed: .*${problem}`));
  }
  const newer = open(added, first.folder);
  expect(newer.read("a")).toEqual(["kept"]);
  await newer.databases.close();
  await using older = open([TABLE], first.folder);
  expect(() => older.read("a")).toThrow("it has 2 migrations, and this code knows 1");
  expect(older.read("b")).toEqual([]);
});

test("db() is refused outside of a keyed call, and a call cannot close it or leave a transaction open", async () => {
  await using keys = open();
  const { db, inKey } = keys;
  expect(db).toThrow("no keyed call is running here");
  const { later } = inKey("a", () => ({ later: Promise.resolve().then(db) }));
  await expect(later).rejects.toThrow('the call of the key "a" has ended');
  expect(() => inKey("a", () => db().close())).toThrow("Cell closes");
  expect(() => inKey("a", () => db().run("BEGIN; INSERT INTO notes VALUES (1)"))).toThrow("left a transaction open");
  expect(keys.read("a")).toEqual([]);
  expect(() => keys.databases.declare([TABLE])).toThrow("Declare it once");
});

test("the number of open databases is bounded, and one that was closed has its rows", async () => {
  await using keys = open();
  const { promise, resolve } = Promise.withResolvers<void>();
  const running = keys.inKey("running", async () => {
    const insert = keys.db().prepare("INSERT INTO notes VALUES (1)");
    await promise;
    insert.run();
  });
  keys.add("unfinished", 1);
  keys.inKey("unfinished", () => keys.db().prepare("SELECT * FROM notes").iterate().next());
  const countOpen = () => keys.names().filter((name) => name.endsWith("-wal")).length;
  for (let key = 0; key < OPEN_MAX + CLOSING_MAX + 20; key++) keys.add(String(key), key);
  expect(countOpen()).toBeLessThanOrEqual(OPEN_MAX + CLOSING_MAX + 1);
  keys.add("1", "again");
  await until(() => countOpen() <= OPEN_MAX + 2);
  resolve();
  await running;
  expect(["0", "1", "running", "unfinished"].map(keys.read)).toEqual([[0], [1, "again"], [1], [1]]);
});

test("a use during the closing keeps the database open, and a later closing merges all rows", async () => {
  const path = join(root, "retired");
  const file = new KeyFile(path, false);
  file.database.run(TABLE);
  const retiring = file.retire(() => Promise.resolve());
  file.warmUp();
  await retiring;
  file.database.run("INSERT INTO notes VALUES (1)");
  await file.retire(() => Promise.resolve());
  expect([file.isClosed, existsSync(`${path}-wal`)]).toEqual([true, false]);
  using database = new Database(path);
  expect(database.query("SELECT count(*) FROM notes").values()).toEqual([[1]]);
});

test("a restore and a delete wait for the key's call, and no log of the old database survives them", async () => {
  await using keys = open();
  const { databases, folder } = keys;
  keys.add("source", "restored");
  await databases.close();
  mkdirSync(join(folder, RESTORE_FOLDER));
  copyFileSync(keyPath(folder, "source"), join(folder, RESTORE_FOLDER, RESTORED_FILE));
  const running = keys.inKey("a", async () => {
    await new Promise(setImmediate);
    keys.db().run("INSERT INTO notes VALUES ('before')");
  });
  await Promise.all([running, databases.replace("a", "restore")]);
  expect(keys.read("a")).toEqual(["restored"]);
  using kept = new Database(join(folder, RESTORE_FOLDER, "before.sqlite"));
  expect(kept.query("SELECT text FROM notes").values()).toEqual([["before"]]);

  writeFileSync(keyPath(folder, "damaged"), "no database, but long enough to have a header");
  expect(() => keys.read("damaged")).toThrow('opening the database of the key "damaged"');
  for (const key of ["a", "damaged"]) await databases.replace(key, "delete");
  expect(keys.names()).toEqual(["source.key1"]);
  await expect(databases.replace("a", "delete")).rejects.toThrow('the key "a" has no database');
});

test("a write that is not read to its end keeps no later write from its commit", async () => {
  await using keys = open();
  keys.inKey("a", () => keys.db().query("INSERT INTO notes VALUES (1), (2) RETURNING text").iterate().next());
  keys.add("a", 3);
  const copy = join(keys.folder, "after-a-crash");
  for (const suffix of ["", "-wal"]) copyFileSync(keyPath(keys.folder, "a") + suffix, copy + suffix);
  using database = new Database(copy);
  expect(database.query("SELECT text FROM notes").values().flat()).toEqual([1, 2, 3]);
});

test("foreign keys are enforced", async () => {
  await using keys = open(["CREATE TABLE users (name PRIMARY KEY); CREATE TABLE notes (text REFERENCES users)"]);
  expect(() => keys.add("a", "nobody")).toThrow("FOREIGN KEY");
});
