import { Database } from "bun:sqlite";
import { expect, test } from "bun:test";
import { chmodSync, copyFileSync, readdirSync, renameSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { until } from "../../test/harness/until.ts";
import { StateStore } from "./mod.ts";
import { fill, snapshotOf } from "./testing/sample_state.ts";
import { StateFolder } from "./testing/state_folder.ts";

/** A state whose newest changes are in its log only, since somebody reads; and `before`, a copy from before them. */
function withLog(count: number): { folder: StateFolder; before: string } {
  const folder = new StateFolder();
  const store = folder.open();
  fill(store, count);
  const before = join(folder.folder, "before.db");
  copyFileSync(folder.path, before);
  const reader = new Database(folder.path, { readonly: true });
  reader.run("BEGIN");
  reader.query("SELECT * FROM services").all();
  fill(store, count);
  fill(store, count + 1);
  expect(statSync(`${folder.path}-wal`).size).toBeGreaterThan(0);
  return { folder, before };
}

test("a log is refused beside an earlier state, a later one, and another database", () => {
  const { folder, before } = withLog(3);
  const { folder: other } = withLog(3);
  using _folder = folder;
  using _other = other;
  using earlier = new StateFolder();
  {
    using store = StateStore.open(before);
    // What is lost with a copy that was changed is not in the log either.
    store.remove("service-1");
  }
  for (
    const [database, log] of [[before, folder.path], [other.path, folder.path], [folder.path, other.path]] as const
  ) {
    copyFileSync(database, earlier.path);
    copyFileSync(`${log}-wal`, `${earlier.path}-wal`);
    const contents = earlier.contents();
    expect(() => earlier.open()).toThrow("move state.db-wal and state.db-shm away");
    expect(earlier.contents()).toEqual(contents);
  }
});

test("a log is refused beside a copy from just before it that was put there later", async () => {
  for (const put of [copyFileSync, renameSync]) {
    const { folder, before } = withLog(3);
    using _folder = folder;
    using copy = new StateFolder();
    copyFileSync(`${folder.path}-wal`, `${copy.path}-wal`);
    const { ctimeMs } = statSync(`${copy.path}-wal`);
    // Nobody copies a state back in the instant in which its agent has ended.
    await until(() => Date.now() > ctimeMs + 50, "the log to be old");
    put(before, copy.path);
    expect(() => copy.open()).toThrow("move state.db-wal and state.db-shm away");
    rmSync(`${copy.path}-wal`);
    expect(copy.open().services()).toHaveLength(3);
  }
});

test("a log is read beside the state that it continues, however much of it was moved already", () => {
  const { folder, before } = withLog(3);
  using _folder = folder;
  const right = snapshotOf(folder.open());
  for (const part of ["none", "some", "all"]) {
    using copy = new StateFolder();
    if (part === "all") new Database(folder.path).run("PRAGMA wal_checkpoint(PASSIVE)");
    copyFileSync(part === "none" ? before : folder.path, copy.path);
    copyFileSync(`${folder.path}-wal`, `${copy.path}-wal`);
    expect(snapshotOf(copy.open()), part).toEqual(right);
  }
});

test("a state is opened again and again while another process changes it", async () => {
  using folder = new StateFolder();
  const writer = Bun.spawn([process.execPath, join(import.meta.dir, "testing/writer_process.ts"), folder.path], {
    stdin: "ignore",
    stdout: "pipe",
    stderr: "inherit",
  });
  try {
    await writer.stdout.getReader().read();
    for (let count = 0; count < 100; count++) {
      using store = StateStore.open(folder.path);
      expect(store.services()).toHaveLength(3);
    }
  } finally {
    writer.kill("SIGKILL");
    await writer.exited;
  }
});

test("a state that others could read is closed to them when it is opened, with its log", () => {
  using folder = new StateFolder();
  const { folder: source } = withLog(1);
  using _source = source;
  for (const suffix of ["", "-wal"]) copyFileSync(source.path + suffix, folder.path + suffix);
  for (const mode of [0o644, 0o664, 0o666, 0o755]) {
    for (const name of readdirSync(folder.folder)) chmodSync(join(folder.folder, name), mode);
    const store = folder.open();
    for (const name of readdirSync(folder.folder)) {
      expect(statSync(join(folder.folder, name)).mode & 0o077, `${name} of 0${mode.toString(8)}`).toBe(0);
    }
    store.close();
  }
});
