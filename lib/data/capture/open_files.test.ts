import { describe, expect, test } from "bun:test";
import { randomBytes } from "node:crypto";
import * as fs from "node:fs";
import { MIB } from "../../base/mod.ts";
import { PLAIN_BLOCK_BYTES } from "../changes/mod.ts";
import { CapturedFolder } from "./testing/captured_folder.ts";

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

  test("the batch after a change in place names the file, and a half-written file replaces no version", async () => {
    using folder = new CapturedFolder();
    folder.write("old");
    const copy = folder.newCopy();
    const middle = folder.open("middle", "w");
    const end = folder.open("end", "w");
    const log = folder.open("log", "a");
    for (const fd of [middle, end, log]) fs.writeSync(fd, Buffer.alloc(MIB + 9));
    await copy.pull();
    fs.writeSync(folder.open("old", "w"), "half");
    fs.writeSync(middle, "x", MIB / 2);
    fs.writeSync(end, "x", MIB);
    fs.writeSync(folder.open("log", "r+"), "x", MIB / 2);
    for (const fd of [middle, end, log]) fs.writeSync(fd, "more");
    for (let batch = 0; batch < 2; batch++) {
      await copy.pull();
      expect([copy.lacking, copy.text("old")]).toEqual([["end", "log", "middle", "old"], "old"]);
    }
    folder.closeFiles();
    await copy.pull();
    expect([copy.lacking, folder.capture.unprotected, copy.text("old")]).toEqual([[], [], "half"]);
    await folder.expectEqual(copy);
  });

  test("a batch names a file that it has left out, although another reader has copied it since", async () => {
    using folder = new CapturedFolder();
    fs.writeSync(folder.open("heap", "w"), "pages");
    const slow = folder.newCopy();
    const quick = folder.newCopy();
    await slow.pull();
    folder.write("other");
    await slow.pull(() => (folder.closeFiles(), quick.pull()));
    expect([slow.lacking, quick.lacking, folder.capture.unprotected]).toEqual([["heap"], [], []]);
  });
});
