import { Database } from "bun:sqlite";
import { afterEach, beforeEach, describe, expect, spyOn, test } from "bun:test";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { MINUTE } from "../../base/mod.ts";
import { WriteWatch } from "./mod.ts";

let folder: string;
const at = (path: string): string => join(folder, path);

function write(path: string, text = "text"): void {
  fs.mkdirSync(dirname(at(path)), { recursive: true });
  fs.writeFileSync(at(path), text);
}

describe.skipIf(process.platform !== "linux")("WriteWatch", () => {
  beforeEach(() => void (folder = fs.mkdtempSync(join(tmpdir(), "cell-watch-"))));
  afterEach(() => fs.rmSync(folder, { recursive: true }));

  test("it counts the commits with a rollback journal, and the size of their databases", () => {
    using watch = new WriteWatch(folder, ["*.tmp"]);
    watch.unsynced.beginSync()();
    for (const name of ["rows.db", "rows.tmp"]) {
      using database = new Database(at(name));
      database.run("PRAGMA synchronous = OFF; CREATE TABLE rows (value); INSERT INTO rows VALUES (1)");
    }
    watch.hasChanged();
    expect(watch.takeJournalCommits()).toEqual({ commits: 2, databaseBytes: fs.statSync(at("rows.db")).size });
    expect(watch.takeJournalCommits().commits).toBe(0);
  });

  test("each change counts once, also in new and renamed folders", () => {
    using watch = new WriteWatch(folder, []);
    let fd = 0;
    for (
      const change of [
        () => write("a/b/c"),
        () => fs.renameSync(at("a"), at("d")),
        () => fs.writeSync(fd = fs.openSync(at("d/b/c"), "w"), "half"),
        () => fs.closeSync(fd),
        () => fs.truncateSync(at("d/b/c")),
        () => fs.linkSync(at("d/b/c"), at("no-shm")),
        () => fs.rmSync(at("d/b/c")),
      ]
    ) {
      change();
      expect([watch.hasChanged(), watch.hasChanged()]).toEqual([true, false]);
    }
  });

  test("caches, excluded paths and Cell's files do not count", () => {
    write("tagged/CACHEDIR.TAG", "Signature: 8a477f597d28d172789f06886806bc55");
    using watch = new WriteWatch(folder, ["*.db", "/tmp/"]);
    for (const path of ["tagged/a", ".cache/a", "__pycache__/a", ".copy.here", "a.db", "a.db-wal", "tmp/a"]) {
      write(path);
    }
    expect(watch.hasChanged()).toBe(false);
  });

  test.each(["wal", "delete"])("a commit counts and a query does not, with journal_mode=%s", (mode) => {
    using watch = new WriteWatch(folder, ["*-wal"]);
    const changes = [`PRAGMA journal_mode=${mode}; CREATE TABLE t(a)`, "SELECT * FROM t", "INSERT INTO t VALUES (1)"]
      .map((sql) => {
        const database = new Database(at("a.db"));
        database.run(sql);
        database.close();
        return watch.hasChanged();
      });
    expect(changes).toEqual([true, false, true]);
  });

  test("with open_files, the close of an old file does not count, unless the clock was set back", () => {
    for (const path of ["a", "b"]) write(path);
    const laterMs = Date.now() + MINUTE;
    using now = spyOn(Date, "now").mockReturnValue(laterMs);
    using watch = new WriteWatch(folder, [], true);
    fs.closeSync(fs.openSync(at("a"), "r+"));
    expect(watch.hasChanged()).toBe(false);

    now.mockRestore();
    fs.closeSync(fs.openSync(at("b"), "r+"));
    expect(watch.hasChanged()).toBe(true);
  });

  test("a folder that was made during an overflow is watched", () => {
    using watch = new WriteWatch(folder, ["*.log"]);
    const fds = ["a.log", "b.log"].map((name) => fs.openSync(at(name), "w"));
    for (let count = 0; count < 17_000; count++) fs.writeSync(fds[count % 2]!, "x");
    for (const fd of fds) fs.closeSync(fd);
    for (const path of ["new/a", "new/b"]) {
      write(path);
      expect([watch.hasChanged(), watch.hasChanged()]).toEqual([true, false]);
    }
  });
});
