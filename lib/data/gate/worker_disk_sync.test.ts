import { Database } from "bun:sqlite";
import { afterEach, beforeEach, describe, expect, spyOn, test } from "bun:test";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { lockOn } from "../../host/sys/file_events/mod.ts";
import { WriteWatch } from "../watch/mod.ts";
import { WorkerDiskSync } from "./worker_disk_sync.ts";

let folder: string;
let watch: WriteWatch;
let disk: WorkerDiskSync;

/** Syncs, and returns the synced paths in order. */
function syncedPaths(): string[] {
  const paths: string[] = [];
  using _fsync = spyOn(fs, "fsyncSync").mockImplementation((fd) => {
    paths.push(relative(folder, fs.readlinkSync(`/proc/self/fd/${fd}`)) || ".");
  });
  disk.syncBlocking();
  watch.unsynced.beginSync()();
  return paths;
}

describe.skipIf(process.platform !== "linux")("a worker's own sync", () => {
  beforeEach(() => {
    folder = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), "cell-sync-")));
    watch = new WriteWatch(folder, []);
    watch.unsynced.beginSync()();
    disk = new WorkerDiskSync(folder, watch);
  });
  afterEach(() => {
    watch[Symbol.dispose]();
    fs.rmSync(folder, { recursive: true, force: true });
  });

  test("covers new folders, renamed files and deletions", () => {
    fs.mkdirSync(join(folder, "a/b"), { recursive: true });
    fs.writeFileSync(join(folder, "draft"), "x");
    fs.renameSync(join(folder, "draft"), join(folder, "a/b/photo"));
    expect(syncedPaths().sort()).toEqual([".", "a", "a/b", "a/b/photo"]);
    fs.rmSync(join(folder, "a/b/photo"));
    expect(syncedPaths()).toEqual(["a/b"]);
  });

  test("takes a log before its database, and keeps the locks of this process", () => {
    using database = new Database(join(folder, "db"));
    database.run("PRAGMA synchronous = OFF; PRAGMA journal_mode = WAL; CREATE TABLE notes (text)");
    expect(syncedPaths()).toEqual([".", "db-wal", "db"]);
    const fd = fs.openSync(join(folder, "db"), "r");
    expect(lockOn(fd, [0, 0])).toBe("shared");
    fs.closeSync(fd);
  });

  test("fails once the folder is gone", async () => {
    fs.rmSync(folder, { recursive: true });
    await expect(disk.sync()).rejects.toThrow("ENOENT");
  });
});
