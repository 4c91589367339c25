import { Database } from "bun:sqlite";
import { expect, spyOn, test } from "bun:test";
import * as fs from "node:fs";
import { join } from "node:path";
import { eachInFolder } from "../../base/testing/mod.ts";
import { noteReleaseStart, schemaChangesSince } from "./schema_notes.ts";

let folder: string;
eachInFolder((path) => void (folder = path));

test("a database whose log takes too long to read counts as unknown", () => {
  using reads = spyOn(fs, "readSync");
  using _slowDisk = spyOn(performance, "now").mockImplementation(() => reads.mock.calls.length * 20);
  using database = new Database(join(folder, "a.db"));
  const folders = { folder, metaFolder: folder };
  database.run("PRAGMA synchronous=off; PRAGMA journal_mode=wal; CREATE TABLE first (n)");
  for (const release of [1, 2]) noteReleaseStart(folders, release, 1);
  database.run("CREATE TABLE second (n)");
  expect(schemaChangesSince(folders, 1)?.databases).toEqual(["a.db"]);

  database.run("INSERT INTO second VALUES (zeroblob(2000000))");
  reads.mockClear();
  expect(() => schemaChangesSince(folders, 1)).toThrow("log of a.db");
  expect(reads.mock.calls.length).toBeLessThan(100);

  noteReleaseStart(folders, 3, 1);
  database.run("PRAGMA wal_checkpoint(truncate)");
  expect(schemaChangesSince(folders, 1)?.databases).toEqual(["a.db"]);
  expect(() => schemaChangesSince(folders, 2)).toThrow("log of a.db");
});
