import { afterAll, expect, test } from "bun:test";
import { Database } from "bun:sqlite";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { EventDatabase } from "./event_database.ts";
import { snapshotEvents } from "./snapshot_events.ts";

const folder = mkdtempSync(join(tmpdir(), "cell-snapshot-"));
const copy = join(folder, "copy.db");

afterAll(() => rmSync(folder, { recursive: true }));

test("a snapshot says whether it has events, and whether a commit was under way", async () => {
  const path = join(folder, "events.db");
  new EventDatabase(path).close();
  using writer = new Database(path);
  writer.run("BEGIN IMMEDIATE; INSERT INTO jobs VALUES (1, 'a handler', NULL, 0, 0, 0, '')");
  expect(await snapshotEvents(path, copy)).toEqual({ hasEvents: false, mayLackCommit: true });
  writer.run("COMMIT");
  expect(await snapshotEvents(path, copy)).toEqual({ hasEvents: true, mayLackCommit: false });
});

test("the snapshot of a damaged database fails", async () => {
  const path = join(folder, "damaged.db");
  writeFileSync(path, "no database".repeat(100));
  await expect(snapshotEvents(path, copy)).rejects.toThrow("not a database");
});
