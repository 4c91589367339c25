import { describe, expect, spyOn, test } from "bun:test";
import * as fs from "node:fs";
import { basename } from "node:path";
import { DAY, holdsWithin, MINUTE, SECOND } from "../../base/mod.ts";
import { Inotify } from "../../host/sys/file_events/mod.ts";
import { describeTree } from "../changes/testing/mod.ts";
import { CapturedFolder, type TestCopy } from "./testing/captured_folder.ts";
import { BEING_SEARCHED, SMALL_FOLDER_PATHS } from "./vanished_links.ts";

async function expectCopied(folder: CapturedFolder, copy: TestCopy): Promise<void> {
  await copy.pull();
  expect([describeTree(copy.path), copy.lacking]).toEqual([describeTree(folder.path), []]);
}

describe.skipIf(process.platform !== "linux")("a hard link that has vanished", () => {
  test.each(["link", "new/link"])("the next batch has a write through %s", async (link) => {
    using folder = new CapturedFolder();
    folder.write("a", "old");
    fs.utimesSync(folder.at("a"), 5, 5);
    await folder.takeOver();
    const copies = [folder.newCopy(), folder.newCopy()];
    for (const copy of copies) await copy.pull();
    fs.mkdirSync(folder.at(`${link}/..`), { recursive: true });
    fs.linkSync(folder.at("a"), folder.at(link));
    folder.write(link, "new");
    fs.rmSync(folder.at(link));
    for (const copy of copies) await expectCopied(folder, copy);
  });

  test("in a large folder, a batch has the write or leaves the folder unprotected", async () => {
    using _limit = spyOn(Inotify, "watchesMax").mockReturnValue(SMALL_FOLDER_PATHS);
    using watched = spyOn(Inotify.prototype, "addInode");
    using folder = new CapturedFolder();
    for (let name = 0; name <= SMALL_FOLDER_PATHS; name++) fs.writeFileSync(folder.at(`${name}`), "");
    const table = await folder.takeOver();
    using reader = folder.capture.reader(table);
    const writeUnseen = (path: string): void => {
      fs.linkSync(folder.at(path), folder.at("link"));
      fs.appendFileSync(folder.at("link"), "x");
      fs.rmSync(folder.at("link"));
    };
    const isInBatch = async (path: string): Promise<boolean> =>
      (await Array.fromAsync(reader.read())).flat().some((change) => change.kind === "write" && change.path === path);
    const writeDuringSlowSearch = async (path: string): Promise<void> => {
      writeUnseen(path);
      let nowMs = performance.now() - DAY;
      using _clock = spyOn(performance, "now").mockImplementation(() => nowMs += 4 * SECOND);
      expect([await isInBatch(path), folder.capture.unprotected]).toEqual([false, [{
        path: ".",
        reason: BEING_SEARCHED,
      }]]);
    };
    writeUnseen("1");
    expect(await isInBatch("1")).toBe(true);
    const names = watched.mock.calls.map(([path]) => basename(path));
    expect(names).toHaveLength(SMALL_FOLDER_PATHS / 2);
    for (const name of [names[0]!, table.entries.keys().find((name) => !names.includes(name))!]) {
      writeUnseen(name);
      expect([await isInBatch(name), folder.capture.incompleteBatches]).toEqual([true, 0]);
    }
    await writeDuringSlowSearch("3");
    folder.capture.expectProgramEnd();
    expect(await holdsWithin(MINUTE, () => folder.capture.unprotected.length === 0)).toBe(true);
    expect([await isInBatch("3"), folder.capture.incompleteBatches]).toEqual([true, 1]);
    await writeDuringSlowSearch("2");
    await folder.capture.onProgramEnd();
    expect(await isInBatch("2")).toBe(true);
  });

  test.each(["before", "after"])("a log is followed whose first name is reused %s a batch", async (when) => {
    using folder = new CapturedFolder();
    const copy = folder.newCopy();
    const fd = folder.open("draft", "a");
    fs.linkSync(folder.at("draft"), folder.at("log"));
    if (when === "after") await copy.pull();
    fs.rmSync(folder.at("draft"));
    folder.write("draft");
    for (const line of ["one", "two", "three"]) {
      fs.writeSync(fd, line);
      await expectCopied(folder, copy);
    }
  });
});
