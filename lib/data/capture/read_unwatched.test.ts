import { Database } from "bun:sqlite";
import { expect, spyOn, test } from "bun:test";
import * as fs from "node:fs";
import { linkSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eachInFolder } from "../../base/testing/mod.ts";
import { FileTable, FolderWriter, WRITE_BYTES_MAX } from "../changes/mod.ts";
import { openCapture } from "./open_capture.ts";
import { readUnwatched } from "./read_unwatched.ts";

let source: string, target: string;
eachInFolder((folder) => {
  source = join(folder, "source");
  target = join(folder, "target");
  for (const path of [source, target]) mkdirSync(path);
});

test.each(["wal", "delete"])(
  "a database in a large transaction gives its commits, and stays as it is (%s)",
  async (mode) => {
    using database = new Database(join(source, "a.db"));
    database.run(
      `PRAGMA synchronous=off; PRAGMA journal_mode=${mode}; PRAGMA cache_size=1; CREATE TABLE t AS SELECT 1 AS n;
    BEGIN; UPDATE t SET n = 2; CREATE TABLE spilled AS SELECT zeroblob(200000)`,
    );
    const contents = (): Buffer[] => readdirSync(source).map((name) => readFileSync(join(source, name)));
    const before = contents();
    using writer = new FolderWriter(target);
    for await (const change of readUnwatched(source)) await writer.apply(change);
    writer.endBatch();
    expect(contents()).toEqual(before);
    expect(readdirSync(target)).toEqual(["a.db"]);
    using copy = new Database(join(target, "a.db"));
    expect(copy.query("SELECT * FROM t, pragma_integrity_check").values()).toEqual([[1, "ok"]]);
  },
);

test.skipIf(process.platform !== "linux")(
  "a folder that is read once has the entries of a capture",
  async () => {
    for (const name of ["inner", "__pycache__", "tagged"]) {
      mkdirSync(join(source, name));
      writeFileSync(join(source, name, "long"), Buffer.alloc(WRITE_BYTES_MAX + 1, name), { mode: 0o440 });
    }
    writeFileSync(join(source, "tagged/CACHEDIR.TAG"), "Signature: 8a477f597d28d172789f06886806bc55");
    writeFileSync(join(source, "travel-journal"), "");
    linkSync(join(source, "inner/long"), join(source, "hard"));
    symlinkSync("inner", join(source, "soft"));
    using capture = openCapture(source, { exclude: () => [], onChange: () => {} });
    await capture.onProgramEnd();
    using reader = capture.reader(new FileTable());
    await Array.fromAsync(reader.read());

    const table = new FileTable();
    for await (const change of readUnwatched(source)) table.apply(change);
    expect([table.checksum, table.digests]).toEqual([reader.table.checksum, reader.table.digests]);
    expect(table.hardLinks.namesOf("hard")).toEqual(reader.table.hardLinks.namesOf("hard"));
  },
);

test("a pipe in the place of a database's log is left out", async () => {
  using database = new Database(join(source, "a.db"));
  database.run("PRAGMA synchronous=off; CREATE TABLE t (n)");
  expect(Bun.spawnSync(["mkfifo", join(source, "a.db-wal")]).success).toBe(true);
  const changes = await Array.fromAsync(readUnwatched(source));
  expect(new Set(changes.map(({ path }) => path))).toEqual(new Set(["a.db"]));
});

test.skipIf(process.platform !== "linux")("a file is read once another program has given up its lease", async () => {
  writeFileSync(join(source, "a"), "text");
  const program = `
    import { tryLeaseExclusive } from "../../host/sys/file_events/other_writers.ts";
    process.on("SIGURG", () => process.exit());
    process.stdout.write(String(tryLeaseExclusive(fs.openSync(process.argv[1], "r+"))));
    process.stdin.resume();`;
  const command = [process.execPath, "-e", program, join(source, "a")];
  await using holder = Bun.spawn(command, { cwd: import.meta.dir, stdin: "pipe" });
  expect(new TextDecoder().decode((await holder.stdout.getReader().read()).value)).toBe("true");
  const changes = await Array.fromAsync(readUnwatched(source));
  expect(changes).toMatchObject([{ kind: "file" }, { bytes: Buffer.from("text") }, { kind: "attributes" }]);
});

test("a file that becomes a pipe just before it is opened fails the push at once", async () => {
  const path = join(source, "a");
  const { openSync } = fs;
  writeFileSync(path, "text");
  expect(Bun.spawnSync(["mkfifo", join(target, "pipe")]).success).toBe(true);
  using _swap = spyOn(fs, "openSync").mockImplementation((opened, flags, mode) => {
    if (opened === path) fs.renameSync(join(target, "pipe"), path);
    return openSync(opened, flags, mode);
  });
  await expect(Array.fromAsync(readUnwatched(source))).rejects.toThrow("deleted meanwhile");
});
