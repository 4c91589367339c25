import { Database } from "bun:sqlite";
import { expect, test } from "bun:test";
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eachInFolder } from "../../base/testing/mod.ts";
import { outwardLinks, truncatedDatabases } from "./source_warnings.ts";

let root: string;
eachInFolder((folder) => root = folder);

test("a database is truncated if it lacks pages and has no log", () => {
  using source = new Database(":memory:");
  source.run("CREATE TABLE t AS SELECT zeroblob(10000)");
  const bytes = source.serialize();
  writeFileSync(join(root, "whole.db"), bytes);
  for (const name of ["cut.db", "busy.db"]) writeFileSync(join(root, name), bytes.subarray(0, 5000));
  writeFileSync(join(root, "busy.db-wal"), "frames");
  expect(truncatedDatabases(root)).toEqual(["cut.db"]);
});

test("a link leads outward if it is absolute or climbs out of the folder", () => {
  mkdirSync(join(root, "sub"));
  const links = { "absolute": join(root, "sub"), "sub/inner": "../..a", "sub/outer": "../../a", "top": "." };
  for (const [path, target] of Object.entries(links)) symlinkSync(target, join(root, path));
  expect(outwardLinks(root)).toEqual(["absolute", "sub/outer"]);
});
