import { expect, test } from "bun:test";
import type { LiveFolder } from "./data_sources.ts";
import { doubtOf } from "./doubt.ts";

const DATABASES = new Set(["shop.db", ".cell-events"]);

test.each<[string, LiveFolder["kind"], string[], string[], boolean]>([
  ["nothing changes", "service", [], [], false],
  ["one file changes, but not while it is read", "service", ["log"], [], false],
  ["one file changes while it is read", "service", ["log"], ["log"], true],
  ["two files change", "service", ["table", "log"], [], true],
  ["only databases change", "service", ["shop.db", "shop.db-wal", ".cell-events-wal"], [], false],
  ["a database has no sound snapshot", "service", ["shop.db-wal"], ["shop.db"], true],
  ["a database and a file change", "service", ["shop.db-wal", "upload"], [], true],
  ["a database is only read, and a file changes", "service", ["shop.db-shm", "upload"], [], false],
  ["a follower stands still", "follower", [], [], false],
  ["a follower applies a batch to a database", "follower", ["shop.db"], [], true],
  ["a partial copy stands still", "partial", [], [], true],
  ["the store writes", "role", ["log", "snapshot"], ["log"], false],
])("%s", (_, kind, changed, torn, isDoubted) => {
  expect(doubtOf({ kind, exclude: [] }, { changed, torn, databases: DATABASES }) !== undefined).toBe(isDoubted);
});
