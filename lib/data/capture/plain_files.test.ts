import { describe, expect, mock, spyOn, test } from "bun:test";
import { randomBytes } from "node:crypto";
import * as fs from "node:fs";
import { MIB, seededRandom, succeeds } from "../../base/mod.ts";
import { propertySeeds, SOAK_LIMIT_MS, soakSize } from "../../base/testing/soak_test_sizes.ts";
import { scanFolder } from "../changes/mod.ts";
import { TimeSlice } from "./steps.ts";
import { CapturedFolder } from "./testing/captured_folder.ts";

describe.skipIf(process.platform !== "linux")("capturing plain files", () => {
  test.each(propertySeeds())("copies equal the folder after random changes, seed %d", async (seed) => {
    using folder = new CapturedFolder();
    const random = seededRandom(seed);
    const pick = <T>(items: readonly T[]): T => items[Math.floor(random() * items.length)]!;
    const path = (): string => folder.at(pick(["", "", "a/", "b/", "a/b/"]) + pick(["a", "b", "c", "c-journal"]));
    const size = (): number => pick([0, 9, 131_072, 200_000, 1_400_000]);
    const change = (): boolean =>
      succeeds(pick<() => unknown>([
        () => fs.writeFileSync(path(), Buffer.alloc(size(), String(random()))),
        () => fs.appendFileSync(path(), "more"),
        () => fs.truncateSync(path(), size()),
        () => fs.mkdirSync(path(), { recursive: true }),
        () => fs.renameSync(path(), path()),
        () => fs.renameSync(path(), path()),
        () => fs.symlinkSync("no/where", path()),
        () => fs.rmSync(path(), { recursive: true }),
      ]));
    const copies = [folder.newCopy(), folder.newCopy()];
    for (let round = 0; round < soakSize(40, 500); round++) {
      for (let count = 0; count < 6; count++) change();
      const copy = pick(copies);
      await copy.pull(change);
      await copy.pull();
      expect((await scanFolder(copy.path)).checksum).toBe((await scanFolder(folder.path)).checksum);
    }
    await folder.expectEqual(...copies);
  }, SOAK_LIMIT_MS);

  test("hard links are copied, and change together", async () => {
    using folder = new CapturedFolder();
    const copy = folder.newCopy();
    folder.write("a");
    fs.linkSync(folder.at("a"), folder.at("b"));
    await copy.pull();
    folder.write("b", "both");
    await copy.pull();
    expect([copy.text("a"), copy.text("b")]).toEqual(["both", "both"]);
  });

  test("a file that is renamed again and again during a batch is in it", async () => {
    using folder = new CapturedFolder();
    folder.write("0/file", randomBytes(2 * MIB));
    const copy = folder.newCopy();
    let name = 0;
    await copy.pull(() => name < 60 && fs.renameSync(folder.at(`${name}`), folder.at(`${++name}`)));
    const texts = copy.paths.filter((path) => path.endsWith("file")).map((path) => copy.text(path));
    expect(texts.includes(fs.readFileSync(folder.at(`${name}/file`), "utf8"))).toBe(true);
  });

  test("links are not followed, pipes are left out, and a name that is not UTF-8 is copied", async () => {
    using folder = new CapturedFolder();
    folder.write("../outside/file");
    folder.write("inner/file");
    const copy = folder.newCopy();
    fs.rmSync(folder.at("inner"), { recursive: true });
    fs.symlinkSync("../outside", folder.at("inner"));
    Bun.spawnSync(["mkfifo", folder.at("pipe")]);
    fs.writeFileSync(Buffer.concat([Buffer.from(folder.at("x")), Buffer.of(0xff)]), "");
    await copy.pull();
    expect([copy.paths, folder.capture.unprotected]).toEqual([["inner", "x\udcff"], []]);
  });

  test("excluded paths leave the copy, until the pattern is dropped", async () => {
    using folder = new CapturedFolder();
    folder.write("tmp/old");
    const copy = folder.newCopy();
    await copy.pull();
    folder.exclude = ["tmp/"];
    fs.renameSync(folder.at("tmp/old"), folder.at("tmp/new"));
    await copy.pull();
    expect(copy.paths).toEqual([]);
    folder.exclude = [];
    await folder.expectEqual(copy);
  });

  test("changes during an overflow are announced and copied", async () => {
    using folder = new CapturedFolder();
    for (const path of ["changed", "removed"]) folder.write(path);
    const copy = folder.newCopy();
    await copy.pull();
    const fds = ["a", "b"].map((name) => fs.openSync(folder.at(name), "w"));
    for (let count = 0; count < 17_000; count++) fs.writeSync(fds[count % 2]!, "x");
    for (const fd of fds) fs.closeSync(fd);
    for (const path of ["changed", "new/file"]) folder.write(path, "CHANGED");
    fs.rmSync(folder.at("removed"));
    await new Promise<void>((resolve) => folder.onChange = resolve);
    await folder.expectEqual(copy);
  });

  test("a replaced folder fails the read, and removes nothing", async () => {
    using folder = new CapturedFolder();
    folder.write("a");
    const copy = folder.newCopy();
    await copy.pull();
    fs.rmSync(folder.path, { recursive: true });
    fs.mkdirSync(folder.path);
    await expect(copy.pull()).rejects.toThrow("deleted or replaced");
    await expect(copy.pull()).rejects.toThrow("unfinished");
    expect(copy.text("a")).toBe("a");
  });

  test("a read that finds no change still reports its progress", async () => {
    using folder = new CapturedFolder();
    folder.write("a");
    const { reader } = folder.newCopy(await scanFolder(folder.path));
    const onProgress = mock();
    using _shortSlices = spyOn(TimeSlice.prototype, "after").mockReturnValue(Promise.resolve());
    expect(await Array.fromAsync(reader.read(onProgress))).toEqual([]);
    expect(onProgress).toHaveBeenCalled();
  });
});
