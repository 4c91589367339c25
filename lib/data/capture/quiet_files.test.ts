import { afterEach, beforeEach, describe, expect, setSystemTime, spyOn, test } from "bun:test";
import { fstatSync, readFileSync, renameSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { holdsWithin, MINUTE } from "../../base/mod.ts";
import { incarnationOf } from "../../host/sys/file_calls/mod.ts";
import { FileTable, scanFolder } from "../changes/mod.ts";
import { WriteLogWriter } from "../intercept/write_log.ts";
import { CLOCK_TICK_MS } from "../watch/mod.ts";
import { BackgroundCheck } from "./background_check.ts";
import { FolderReader } from "./folder_reader.ts";
import { MarkedImage } from "./marked_image.ts";
import { trackFolder } from "./open_capture.ts";
import { QUIET_FILE, QUIET_MS } from "./quiet_files.ts";
import { runSteps } from "./steps.ts";
import { CapturedFolder, TestCopy } from "./testing/captured_folder.ts";
import type { TrackedFolder } from "./tracked_folder.ts";

describe.skipIf(process.platform !== "linux")("a restarted capture of an intercepted program", () => {
  let folder: CapturedFolder;
  let target: CapturedFolder;
  let log: WriteLogWriter;
  let tracked: TrackedFolder;
  let copy: TestCopy;

  beforeEach(async () => {
    folder = new CapturedFolder();
    target = new CapturedFolder();
    log = new WriteLogWriter(folder.path);
    for (const path of ["a", "b"]) await write(path, "old");
    await start(new FileTable());
  });
  afterEach(() => {
    for (const one of [tracked, log, folder, target]) one[Symbol.dispose]();
  });

  /** All versions of a file have the same modification time, and different change times. */
  async function write(path: string, text: string): Promise<void> {
    folder.write(path, text);
    utimesSync(folder.at(path), 1, 1);
    await holdsWithin(MINUTE, () => Date.now() > statSync(folder.at(path)).ctimeMs + 2 * CLOCK_TICK_MS);
  }

  async function start(table: FileTable): Promise<void> {
    tracked = trackFolder(folder.path, { exclude: () => [], pids: () => [], metaFolder: folder.top });
    copy = new TestCopy(target.path, new FolderReader(tracked, table));
    await copy.pull();
  }

  async function save(atMs: number = Date.now() + QUIET_MS): Promise<void> {
    setSystemTime(atMs);
    await runSteps(tracked.quietFiles.save()).finally(() => setSystemTime());
  }

  /** Returns the files that the first batch has read. */
  async function restart(): Promise<string[]> {
    tracked[Symbol.dispose]();
    await start(await scanFolder(target.path));
    expect((await scanFolder(target.path)).checksum).toBe((await scanFolder(folder.path)).checksum);
    return [...tracked.files.views.values()].flatMap(({ markedImage, path }) => markedImage ? [path] : []).sort();
  }

  test("reads no quiet file, also the second time, and copies later changes", async () => {
    for (let restarts = 0; restarts < 2; restarts++) {
      await save();
      expect(await restart()).toEqual([]);
    }
    await write("a", "new");
    renameSync(folder.at("b"), folder.at("c"));
    await copy.pull();
    expect([copy.paths, copy.text("a"), copy.text("c")]).toEqual([["a", "c"], "new", "old"]);
  });

  test("reads a file that has changed since the list", async () => {
    await save();
    await write("a", "new");
    expect(await restart()).toEqual(["a"]);
  });

  test.each([true, false])("reads a file whose change has not reached the copy (was read: %p)", async (wasRead) => {
    await write("a", "new");
    if (wasRead) await Array.fromAsync(copy.reader.read());
    await save();
    expect(await restart()).toEqual(["a"]);
  });

  test("reads a file that had a running call", async () => {
    const found = fstatSync(folder.open("a", "r+"));
    log.begin(1, { inode: found.ino, incarnation: incarnationOf(found), size: 3, start: 0, end: 1 });
    await copy.pull();
    await save();
    expect(await restart()).toEqual(["a"]);
  });

  test("reads a skipped file after a write that only the log names", async () => {
    await save();
    await restart();
    const found = statSync(folder.at("a"));
    log.begin(1, { inode: found.ino, incarnation: incarnationOf(found), size: 3, start: 0, end: 1 });
    await copy.pull();
    expect(tracked.files.get("a")!.markedImage).toBeDefined();
  });

  test("reads the files that had only just changed", async () => {
    await save(statSync(folder.at("a")).ctimeMs);
    expect(await restart()).toEqual(["a", "b"]);
  });

  test.each([["another boot", '"boot":"0'], ["damage", ""]])("reads all files after %s", async (_, replacement) => {
    await save();
    const path = join(folder.top, QUIET_FILE);
    writeFileSync(path, readFileSync(path, "utf8").replace('"boot":"', replacement));
    expect(await restart()).toEqual(["a", "b"]);
  });

  test("knows the size of a skipped file", async () => {
    await save();
    await restart();
    expect(tracked.files.get("a")).toMatchObject({ isSkipped: true, blocks: 1 });
  });

  test("checks no file in the background after the program's end", async () => {
    await save();
    await restart();
    tracked.hasProgramEnded = true;
    await runSteps(new BackgroundCheck(tracked).advance(Infinity));
    expect(tracked.files.get("a")!.isSkipped).toBe(true);
  });

  test("copies in the background a change that the earlier capture has missed", async () => {
    await write("a", "new");
    {
      using _blind = spyOn(MarkedImage.prototype, "refresh").mockImplementation(function* () {});
      await copy.pull();
    }
    await save();
    tracked[Symbol.dispose]();
    await start(copy.reader.table);
    expect(copy.text("a")).toBe("old");
    await runSteps(new BackgroundCheck(tracked).advance(Infinity));
    await copy.pull();
    expect(copy.text("a")).toBe("new");
  });
});
