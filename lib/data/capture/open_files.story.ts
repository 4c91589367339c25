import { describe, expect, test } from "bun:test";
import * as fs from "node:fs";
import { GIB, holdsWithin, MINUTE } from "../../base/mod.ts";
import { lacksTools } from "../../base/testing/mod.ts";
import { PLAIN_BLOCK_BYTES } from "../changes/mod.ts";
import { MappingWatch, WriteWatch } from "../watch/mod.ts";
import { MAPPED } from "./mapped_files.ts";
import { CapturedFolder } from "./testing/captured_folder.ts";
import { SqlProcess } from "./testing/sql_process.ts";

const INTERPRETER = "import mmap, os, sys\nfor line in sys.stdin: exec(line); print(flush=True)";

/** Starts a child process that runs one line of Python at a time. */
function python({ path }: CapturedFolder): AsyncDisposable & { run(line: string): Promise<void> } {
  const child = Bun.spawn(["python3", "-c", INTERPRETER], { cwd: path, stdin: "pipe" });
  const answers = child.stdout.getReader();
  return {
    async run(line: string): Promise<void> {
      await child.stdin.write(`${line}\n`);
      await child.stdin.flush();
      expect((await answers.read()).done).toBe(false);
    },
    [Symbol.asyncDispose]: () => child[Symbol.asyncDispose](),
  };
}

describe.skipIf(process.platform !== "linux" || lacksTools("python3"))("mappings", () => {
  test("the gate and the next batch notice a writable shared mapping, and no other kind", async () => {
    using folder = new CapturedFolder();
    using watch = new MappingWatch();
    folder.write("file");
    const copy = folder.newCopy();
    await copy.pull();
    watch.hasNewMapping();
    await using program = python(folder);
    await program.run("f = open('file', 'r+b')");
    await program.run("ms = [mmap.mmap(f.fileno(), 0, access=a) for a in (mmap.ACCESS_READ, mmap.ACCESS_COPY)]");
    await copy.pull();
    expect([watch.hasNewMapping(), copy.lacking]).toEqual([false, []]);
    await program.run("m = mmap.mmap(f.fileno(), 0); m[:1] = b'm'");
    expect([watch.hasNewMapping(), watch.hasNewMapping()]).toEqual([true, false]);
    await copy.pull();
    expect(copy.reader.lacking).toEqual([{ path: "file", reason: MAPPED }]);
    await program.run("m.close()");
    await copy.pull();
    expect([copy.lacking, copy.text("file")]).toEqual([[], "mile"]);
  }, MINUTE);

  test("a new file that gets the inode of a formerly mapped one is protected", async () => {
    using folder = new CapturedFolder();
    folder.exclude = ["index"];
    folder.write("index");
    const copy = folder.newCopy();
    await using program = python(folder);
    await program.run("f = open('index', 'r+b'); m = mmap.mmap(f.fileno(), 0)");
    await copy.pull();
    // A mapping of the same size hides the change. The link keeps the inode, as a file system may that reuses it.
    await program.run("m.close(); f.close(); m = mmap.mmap(-1, 1)");
    fs.linkSync(folder.at("index"), folder.at("upload"));
    fs.rmSync(folder.at("index"));
    await copy.pull();
    expect([copy.lacking, folder.capture.unprotected]).toEqual([[], []]);
    expect(copy.text("upload")).toBe("index");
  }, MINUTE);

  test.each([
    ["just opened", "pass", "f = open('old/file', 'r+b')", "old/file"],
    ["opened earlier", "f = open('old/file', 'r+b')", "pass", "old/file"],
    ["renamed", "f = open('old/file', 'r+b'); os.rename('old/file', 'new')", "pass", "new"],
    ["in a renamed folder", "f = open('old/file', 'r+b'); os.rename('old', 'new')", "pass", "new/file"],
    [
      "opened during an overflow",
      "pass",
      "[open(n).close() for n in 'ab' * 9000]; f = open('old/file', 'r+b')",
      "old/file",
    ],
  ])("the gate and the next batch notice a mapping that has ended, of a file %s", async (_, earlier, now, path) => {
    using folder = new CapturedFolder();
    for (const name of ["old/file", "a", "b"]) folder.write(name);
    using watch = new WriteWatch(folder.path, []);
    const copy = folder.newCopy();
    await using program = python(folder);
    await copy.pull();
    await program.run(earlier);
    await copy.pull();
    expect(await holdsWithin(MINUTE, () => !watch.hasChanged())).toBe(true);
    await program.run("open('a').read()");
    expect(watch.hasChanged()).toBe(false);
    await program.run(`${now}; m = mmap.mmap(f.fileno(), 0); m[:1] = b'm'; m.close()`);
    await copy.pull();
    expect([watch.hasChanged(), copy.lacking, copy.text(path)]).toEqual([true, [], "mld/file"]);
  }, MINUTE);

  test("the next batch has a brief mapping's change of a file that is also overwritten", async () => {
    using folder = new CapturedFolder();
    folder.write("file");
    const copy = folder.newCopy();
    await using program = python(folder);
    await program.run("f = open('file', 'r+b')");
    for (const letter of "abc") {
      await program.run(`os.pwrite(f.fileno(), b'${letter}', 1)`);
      await copy.pull();
    }
    await program.run("m = mmap.mmap(f.fileno(), 0); m[:1] = b'm'; m.close()");
    await copy.pull();
    expect([copy.lacking, copy.text("file")]).toEqual([[], "mcle"]);
  }, MINUTE);
});

describe.skipIf(process.platform !== "linux")("large open files", () => {
  test("a database stays empty and protected until its first commit", async () => {
    using folder = new CapturedFolder();
    const copy = folder.newCopy();
    await using program = new SqlProcess(folder.at("a.db"));
    await program.run("PRAGMA cache_size=1; BEGIN; CREATE TABLE t(a); INSERT INTO t VALUES (randomblob(900000))");
    expect(fs.statSync(folder.at("a.db")).size).toBeGreaterThan(0);
    expect([await copy.pull(), copy.lacking]).toEqual([0, []]);
    await program.run("COMMIT");
    await copy.pull();
    expect([copy.paths, copy.query("SELECT count(*) FROM t")]).toEqual([["a.db"], [1]]);
  }, MINUTE);

  test("a file beyond 1 GiB is protected while it grows or is overwritten", async () => {
    using folder = new CapturedFolder();
    folder.write("file");
    fs.truncateSync(folder.at("file"), GIB);
    const known = await folder.takeOver();
    const copy = folder.newCopy(known);
    fs.writeSync(folder.open("file", "a"), "a");
    expect([await copy.pull(), copy.lacking]).toEqual([1, []]);
    const fd = folder.open("file", "r+");
    fs.writeSync(fd, "b", GIB + 1);
    expect([await copy.pull(), copy.lacking]).toEqual([2, []]);
    for (const offset of [GIB / 2, GIB / 4]) {
      fs.writeSync(fd, "c", offset);
      expect(await copy.pull()).toBeWithin(1, PLAIN_BLOCK_BYTES + 1);
      expect(copy.lacking).toEqual([]);
    }
    folder.closeFiles();
    expect([await copy.pull(), copy.lacking]).toEqual([0, []]);
  }, MINUTE);
});
