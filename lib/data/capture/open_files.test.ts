import { describe, expect, spyOn, test } from "bun:test";
import { randomBytes } from "node:crypto";
import * as fs from "node:fs";
import { MIB, SECOND } from "../../base/mod.ts";
import { FileTable, PLAIN_BLOCK_BYTES, scanFolder } from "../changes/mod.ts";
import { NEVER_PAUSES } from "./folder_reader.ts";
import { CapturedFolder, type TestCopy } from "./testing/captured_folder.ts";

describe.skipIf(process.platform !== "linux")("capturing open files", () => {
  test.each(["a", "w"])("each batch has the growth of a file that was opened with %s", async (flags) => {
    using folder = new CapturedFolder();
    const copies = [folder.newCopy(), folder.newCopy()];
    fs.mkdirSync(folder.at("new"));
    const fd = folder.open("new/file", flags);
    for (const bytes of [0, 3, 2 * MIB - 3, 1, 200_000]) {
      fs.writeSync(fd, randomBytes(bytes));
      await Promise.all(copies.map(async (copy) => {
        expect(await copy.pull()).toBeLessThan(bytes + PLAIN_BLOCK_BYTES);
        expect(fs.readFileSync(`${copy.path}/new/file`).equals(fs.readFileSync(folder.at("new/file")))).toBe(true);
      }));
    }
    expect(folder.capture.incompleteBatches).toBe(0);
  });

  test("a log stays protected if it is older than the capture, truncated or rotated", async () => {
    using folder = new CapturedFolder();
    const fd = folder.open("log", "a");
    fs.writeSync(fd, "one");
    const copy = folder.newCopy();
    await copy.pull();
    expect(copy.text("log")).toBe("one");
    fs.ftruncateSync(fd);
    fs.writeSync(fd, "second");
    await copy.pull();
    expect(copy.text("log")).toBe("second");
    fs.renameSync(folder.at("log"), folder.at("log.1"));
    fs.writeSync(fd, "!");
    await copy.pull();
    expect([copy.paths, copy.text("log.1"), folder.capture.incompleteBatches]).toEqual([["log.1"], "second!", 0]);
  });

  test("each batch has the changes in place of files that stay open, and sends little more", async () => {
    using folder = new CapturedFolder();
    folder.write("old");
    const copies = [folder.newCopy(), folder.newCopy()];
    const fds = [folder.open("old", "r+"), folder.open("new", "w"), folder.open("log", "w")];
    const log = folder.open("log", "a");
    for (const fd of fds) fs.writeSync(fd, randomBytes(2 * MIB + 9));
    for (const copy of copies) await copy.pull();
    for (const offset of [MIB / 2, 2 * MIB, 0, MIB / 2]) {
      for (const fd of fds) fs.writeSync(fd, randomBytes(3), 0, 3, offset);
      fs.writeSync(log, "more");
      await Promise.all(copies.map(async (copy) => {
        expect(await copy.pull()).toBeLessThanOrEqual(4 * PLAIN_BLOCK_BYTES);
        expect((await scanFolder(copy.path)).checksum).toBe((await scanFolder(folder.path)).checksum);
      }));
    }
    fs.ftruncateSync(fds[0]!, 5);
    await copies[0]!.pull();
    expect([fs.statSync(`${copies[0]!.path}/old`).size, folder.capture.incompleteBatches]).toEqual([5, 0]);
    await folder.expectEqual(...copies);
  });

  test("a batch ends at a moment at which the overwritten files stand still, with all that preceded it", async () => {
    using folder = new CapturedFolder();
    const copy = folder.newCopy();
    const [table, index] = await overwrittenFiles(folder, copy, "table", "index");
    const log = folder.open("log", "a");
    let commits = 0;
    const commit = (): void => {
      if (commits === 30) return;
      fs.writeSync(log, "x");
      commits++;
      for (const fd of [table!, index!]) fs.writeSync(fd, Buffer.alloc(MIB, commits), 0, MIB, 0);
    };
    commit();
    await copy.pull(commit);
    expect([commits, copy.text("log").length]).toEqual([30, 30]);
    for (const name of ["table", "index"]) {
      expect(fs.readFileSync(`${copy.path}/${name}`).equals(Buffer.alloc(MIB, 30))).toBe(true);
    }
  });

  test("a file that is overwritten without a pause fails a follower's batch, and any other batch names it", async () => {
    using folder = new CapturedFolder();
    const backup = folder.newCopy();
    const [table] = await overwrittenFiles(folder, backup, "table");
    const follower = folder.newCopy(new FileTable(), { refusesMixtures: true });
    let nowMs = performance.now();
    using clock = spyOn(performance, "now").mockImplementation(() => nowMs);
    const overwrite = (): void => {
      nowMs += SECOND / 10;
      fs.writeSync(table!, randomBytes(MIB), 0, MIB, 0);
    };
    await expect(follower.pull(overwrite)).rejects.toThrow(NEVER_PAUSES);
    await backup.pull(overwrite);
    expect(backup.reader.lacking).toEqual([{ path: "table", reason: NEVER_PAUSES }]);
    clock.mockRestore();
    await backup.pull();
    expect([backup.lacking, backup.reader.table.checksum]).toEqual([[], (await scanFolder(folder.path)).checksum]);
  });
});

/** Opens files, and overwrites them until the capture treats them as such. */
async function overwrittenFiles(folder: CapturedFolder, copy: TestCopy, ...paths: string[]): Promise<number[]> {
  const fds = paths.map((path) => folder.open(path, "w"));
  for (let version = 0; version < 3; version++) {
    for (const fd of fds) fs.writeSync(fd, randomBytes(MIB), 0, MIB, 0);
    await copy.pull();
  }
  return fds;
}
