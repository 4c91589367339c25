import { describe, expect, test } from "bun:test";
import * as fs from "node:fs";
import { GIB, holdsWithin, MINUTE } from "../../base/mod.ts";
import { lacksTools } from "../../base/testing/mod.ts";
import { MappingWatch } from "../watch/mod.ts";
import { TOO_LARGE_TO_COMPARE } from "./growing_file.ts";
import { MAPPED } from "./mapped_files.ts";
import { CapturedFolder } from "./testing/captured_folder.ts";
import { SqlProcess } from "./testing/sql_process.ts";

const INTERPRETER = "import mmap, sys\nfor line in sys.stdin: exec(line); print(flush=True)";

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
    for (const line of ["pass", "m.close()"]) {
      await program.run(line);
      await copy.pull();
      expect(copy.reader.lacking).toEqual([{ path: "file", reason: MAPPED }]);
    }
    await program.run("del ms; f.close()");
    await copy.pull();
    expect([copy.lacking, copy.text("file")]).toEqual([[], "mile"]);
  }, MINUTE);

  test("a write through a mapping that has not lasted is found later", async () => {
    using folder = new CapturedFolder();
    folder.write("file");
    const copy = folder.newCopy();
    await copy.pull();
    await using program = python(folder);
    await program.run("f = open('file', 'r+b'); m = mmap.mmap(f.fileno(), 0); m[:1] = b'm'; m.close()");
    expect(await holdsWithin(MINUTE / 2, async () => (await copy.pull(), copy.lacking.includes("file")))).toBe(true);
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

  test("beyond 1 GiB only a file in append mode is protected, but the growth of any is copied", async () => {
    using folder = new CapturedFolder();
    folder.write("file");
    fs.truncateSync(folder.at("file"), GIB);
    const known = await folder.takeOver();
    const copy = folder.newCopy(known);
    fs.writeSync(folder.open("file", "a"), "a");
    expect([await copy.pull(), copy.lacking]).toEqual([1, []]);
    const fd = folder.open("file", "r+");
    for (const bytes of [2, 3]) {
      fs.writeSync(fd, "b", GIB + bytes - 1);
      expect([await copy.pull(), copy.reader.lacking]).toEqual([bytes, [{
        path: "file",
        reason: TOO_LARGE_TO_COMPARE,
      }]]);
    }
    folder.closeFiles();
    expect([await copy.pull(), copy.lacking]).toEqual([0, []]);
  }, MINUTE);
});
