import { Database } from "bun:sqlite";
import { describe, expect, spyOn, test } from "bun:test";
import { chmodSync, copyFileSync, mkdtempDisposableSync, renameSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ConfinedFolder } from "./confined_folder.ts";
import { DiskSync } from "./disk_sync.ts";
import { runSteps } from "./steps.ts";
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
