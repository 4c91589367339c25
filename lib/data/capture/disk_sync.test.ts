import { Database } from "bun:sqlite";
import { describe, expect, spyOn, test } from "bun:test";
import * as fs from "node:fs";
import { chmodSync, copyFileSync, mkdtempDisposableSync, renameSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { holdsWithin, MINUTE } from "../../base/mod.ts";
import { KEYS_FOLDER } from "../../host/home/mod.ts";
import { ConfinedFolder } from "./confined_folder.ts";
import { DiskSync } from "./disk_sync.ts";
import { runSteps } from "./steps.ts";
import { CapturedFolder } from "./testing/captured_folder.ts";
import { TrackedFolder } from "./tracked_folder.ts";

/** A database in WAL mode that was synced once, and has one commit since. */
async function committedDatabase(cleanup: DisposableStack) {
  const folder = cleanup.use(mkdtempDisposableSync(join(tmpdir(), "cell-sync-"))).path;
  const path = join(folder, "a.db");
  const db = cleanup.use(new Database(path));
  db.run("PRAGMA journal_mode = WAL; PRAGMA synchronous = OFF; CREATE TABLE rows (value)");
  const tracked = cleanup.use(new TrackedFolder(new ConfinedFolder(folder), { exclude: () => [] }, undefined));
  const disk = new DiskSync(tracked);
  await runSteps(tracked.catchUp());
  await runSteps(tracked.track("a.db").current());
  await disk.sync();
  db.run("INSERT INTO rows VALUES (1)");
  /** Syncs, and resolves to the files that were opened for it. */
  const sync = async (onOpen?: (name: string) => void): Promise<string[]> => {
    const openFile = tracked.folder.openFile.bind(tracked.folder);
    using opened = spyOn(tracked.folder, "openFile").mockImplementation((name) => (onOpen?.(name), openFile(name)));
    await disk.sync();
    return opened.mock.calls.map(([name]) => name);
  };
  return { db, path, tracked, sync };
}

type Setup = Awaited<ReturnType<typeof committedDatabase>>;

describe.if(process.platform === "linux")("a database's main file", () => {
  test("is not synced for a commit that wrote only the log", async () => {
    using cleanup = new DisposableStack();
    const synced = await (await committedDatabase(cleanup)).sync();
    expect(synced).toContain("a.db-wal");
    expect(synced).not.toContain("a.db");
  });

  test.each<[string, (setup: Setup) => unknown]>([
    ["a checkpoint", ({ db }) => db.run("PRAGMA wal_checkpoint")],
    ["a change of its mode", ({ path }) => chmodSync(path, 0o640)],
    ["its replacement", ({ path }) => (copyFileSync(path, `${path}.new`), renameSync(`${path}.new`, path))],
    ["lost events", ({ tracked }) => tracked.startOver()],
  ])("is synced after %s", async (_, change) => {
    using cleanup = new DisposableStack();
    const setup = await committedDatabase(cleanup);
    change(setup);
    expect(await setup.sync()).toContain("a.db");
  });

  test("is synced if a checkpoint empties the log during the sync", async () => {
    using cleanup = new DisposableStack();
    const { db, sync } = await committedDatabase(cleanup);
    expect(await sync((name) => name === "a.db-wal" && db.run("PRAGMA wal_checkpoint(TRUNCATE)"))).toContain("a.db");
  });
});

test.if(process.platform === "linux")(
  "a key that no reader has examined has only its written files synced",
  async () => {
    using folder = new CapturedFolder();
    const synced: string[] = [];
    const record = (fd: number, end: fs.NoParamCallback): void => {
      synced.push(basename(fs.readlinkSync(`/proc/self/fd/${fd}`)));
      end(null);
    };
    using _files = spyOn(fs, "fsync").mockImplementation(record as typeof fs.fsync);
    using _contents = spyOn(fs, "fdatasync").mockImplementation(record as typeof fs.fdatasync);
    const sync = async (): Promise<string[]> => {
      await folder.capture.syncToDisk();
      return synced.splice(0).filter((name) => name.startsWith("a.key1") || name === KEYS_FOLDER).sort();
    };
    const commit = (sql: string): Database => {
      const db = new Database(folder.at(`${KEYS_FOLDER}/a.key1`));
      db.run(`PRAGMA locking_mode = EXCLUSIVE; PRAGMA synchronous = OFF; PRAGMA journal_mode = WAL; ${sql}`);
      return db;
    };
    await sync();
    fs.mkdirSync(folder.at(KEYS_FOLDER));
    using first = commit("CREATE TABLE rows (value)");
    expect(await sync()).toEqual([KEYS_FOLDER, "a.key1", "a.key1-wal"]);
    first.run("INSERT INTO rows VALUES (1)");
    expect(await sync()).toEqual(["a.key1-wal"]);
    first.close();
    expect(await sync()).toEqual([KEYS_FOLDER, "a.key1"]);
    using _second = commit("INSERT INTO rows VALUES (2)");
    expect(await sync()).toEqual([KEYS_FOLDER, "a.key1-wal"]);
  },
);

describe.if(process.platform === "linux")("a sync skips no file if events are lost", () => {
  test("while it lists the folder", async () => {
    using cleanup = new DisposableStack();
    const { tracked, sync } = await committedDatabase(cleanup);
    tracked.startOver();
    const snapshot = tracked.files.snapshot.bind(tracked.files);
    using _ = spyOn(tracked.files, "snapshot").mockImplementationOnce(() => {
      const files = snapshot();
      tracked.startOver();
      return files;
    });
    expect(await sync()).toContain("a.db");
  });

  test("before a database has its turn", async () => {
    using cleanup = new DisposableStack();
    const { db, path, tracked, sync } = await committedDatabase(cleanup);
    await sync();
    // Only a log that is older than the capture is tracked as a file.
    tracked.forget(tracked.track("a.db-wal"));
    for (let count = 0; count < 20; count++) fs.writeFileSync(`${path}.${count}`, "");
    db.run("INSERT INTO rows VALUES (2)");
    expect(await sync(() => tracked.overflows === 0 && tracked.startOver())).toContain("a.db-wal");
  });
});

test.if(process.platform === "linux")("a call that outlasts a failed sync spares the next sync no file", async () => {
  using folder = new CapturedFolder();
  const { capture } = folder;
  await capture.syncToDisk();
  const calls: { readonly name: string; readonly end: fs.NoParamCallback }[] = [];
  let isHeld = true;
  const fsync = (fd: number, end: fs.NoParamCallback): void => {
    calls.push({ name: basename(fs.readlinkSync(`/proc/self/fd/${fd}`)), end });
    if (!isHeld) end(null);
  };
  using _ = spyOn(fs, "fsync").mockImplementation(fsync as typeof fs.fsync);
  folder.write("slow");
  const failed = capture.syncToDisk();
  await holdsWithin(MINUTE, () => calls.length === 2);
  const [ofFolder, ofFile] = calls.splice(0);
  ofFolder!.end(new Error("the disk has failed"));
  await expect(failed).rejects.toThrow("the disk has failed");

  // The file is written anew after so many others that the next sync does not begin with it.
  for (let count = 0; count < 40; count++) folder.write(`${count}`);
  fs.rmSync(folder.at("slow"));
  folder.write("slow");
  const next = capture.syncToDisk();
  await holdsWithin(MINUTE, () => calls.length > 0);
  isHeld = false;
  for (const { end } of [ofFile!, ...calls]) end(null);
  await next;
  expect([ofFile!.name, calls.map(({ name }) => name)]).toEqual(["slow", expect.arrayContaining(["slow"])]);
});
