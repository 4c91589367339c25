import { describe, expect, test } from "bun:test";
import * as fs from "node:fs";
import { holdsWithin, MINUTE } from "../../base/mod.ts";
import { describeTree } from "../changes/testing/mod.ts";
import { CapturedFolder, type TestCopy } from "./testing/captured_folder.ts";
import { AWAITED_PATHS_MAX } from "./vanished_links.ts";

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

  test("a large folder is searched in the background, and at once when the program has ended", async () => {
    using folder = new CapturedFolder();
    for (let name = 0; name <= AWAITED_PATHS_MAX; name++) fs.writeFileSync(folder.at(`${name}`), "");
    const table = await folder.takeOver();
    using reader = folder.capture.reader(table);
    const writeUnseen = (path: string): void => {
      fs.linkSync(folder.at(path), folder.at("link"));
      folder.write("link");
      fs.rmSync(folder.at("link"));
    };
    const isInBatch = async (path: string): Promise<boolean> =>
      (await Array.fromAsync(reader.read())).flat().some((change) => change.kind === "write" && change.path === path);
    writeUnseen("1");
    expect(await holdsWithin(MINUTE, () => isInBatch("1"))).toBe(true);
    writeUnseen("3");
    folder.capture.expectProgramEnd();
    expect(await holdsWithin(MINUTE, () => isInBatch("3"))).toBe(true);
    writeUnseen("2");
    await folder.capture.onProgramEnd();
    expect(await isInBatch("2")).toBe(true);
  });

  test.each(["before", "after"])("a log is followed whose first name is reused %s a batch", async (when) => {
    using folder = new CapturedFolder();
    const [copy, fd] = [folder.newCopy(), folder.open("draft", "a")];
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
