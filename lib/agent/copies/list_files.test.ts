import { expect, spyOn, test } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eachInFolder } from "../../base/testing/mod.ts";
import { LISTED_FILES_MAX, listFiles, LISTING_MS_MAX } from "./list_files.ts";

let root: string;
eachInFolder((folder) => root = folder);

test("a database counts with its log, and excluded files do not count", async () => {
  mkdirSync(join(root, "in"));
  const sizes = { "in/a.db": 5, "in/a.db-wal": 3, "in/a.db-shm": 100, "lone-wal": 2, "b.log": 100 };
  for (const [path, size] of Object.entries(sizes)) writeFileSync(join(root, path), Buffer.alloc(size));
  expect((await listFiles(root, ["*.log"])).summary)
    .toEqual({ fileCount: 2, bytes: 10, files: [{ path: "in/a.db", bytes: 8 }, { path: "lone-wal", bytes: 2 }] });
});

test("all files count, and only the largest are named", async () => {
  const count = 2 * LISTED_FILES_MAX + 10;
  for (let size = 1; size <= count; size++) writeFileSync(join(root, `${size}`), Buffer.alloc(size));
  const { summary } = await listFiles(root, []);
  expect(summary).toEqual({
    fileCount: count,
    bytes: count * (count + 1) / 2,
    files: Array.from({ length: LISTED_FILES_MAX }, (_, at) => ({ path: `${count - at}`, bytes: count - at })),
  });
});

test("a listing that takes too long ends, and says that it is partial", async () => {
  for (let name = 0; name < LISTED_FILES_MAX + 10; name++) writeFileSync(join(root, `${name}`), "");
  let nowMs = performance.now();
  using _ = spyOn(performance, "now").mockImplementation(() => nowMs += LISTING_MS_MAX);
  expect((await listFiles(root, [])).summary).toMatchObject({ fileCount: LISTED_FILES_MAX, isPartial: true });
});
