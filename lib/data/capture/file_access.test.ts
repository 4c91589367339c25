import { expect, spyOn, test } from "bun:test";
import { readdirSync } from "node:fs";
import { KEYS_FOLDER } from "../../host/home/mod.ts";
import * as limits from "../../host/sys/process/open_files_limit.ts";
import { FileTable } from "../changes/mod.ts";
import { IDLE_FILES_MAX, IDLE_MS, OPEN_FILES_MAX, OPEN_KEYS_MAX } from "./file_access.ts";
import { FolderReader } from "./folder_reader.ts";
import { trackFolder } from "./open_capture.ts";
import { runSteps } from "./steps.ts";
import { CapturedFolder, TestCopy } from "./testing/captured_folder.ts";

test.skipIf(process.platform !== "linux")("idle files are closed, and their later changes are copied", async () => {
  using folder = new CapturedFolder();
  using target = new CapturedFolder();
  const paths = Array.from({ length: 2 * IDLE_FILES_MAX }, (_, index) => `file-${index}`);
  for (const path of paths) folder.write(path, "old");
  using tracked = trackFolder(folder.path, { exclude: () => [], pids: () => [] });
  const copy = new TestCopy(target.path, new FolderReader(tracked, new FileTable()));
  const openAt = (nowMs: number): number => {
    for (const file of tracked.opened) file.closeIfIdle(nowMs);
    return tracked.opened.size;
  };
  await copy.pull();
  expect([openAt(0), openAt(performance.now() + IDLE_MS)]).toEqual([paths.length, IDLE_FILES_MAX]);

  for (const path of paths) folder.write(path, "new");
  await copy.pull();
  expect(new Set(paths.map((path) => copy.text(path)))).toEqual(new Set(["new"]));
});

test.skipIf(process.platform !== "linux").each([
  { folder: "files", limit: 65_536, expected: OPEN_FILES_MAX },
  { folder: KEYS_FOLDER, limit: 65_536, expected: OPEN_KEYS_MAX },
  { folder: KEYS_FOLDER, limit: 4, expected: OPEN_FILES_MAX },
])("with a limit of $limit descriptors, $expected of $folder stay open", async ({ folder: name, limit, expected }) => {
  using folder = new CapturedFolder();
  using _limit = spyOn(limits, "descriptorLimit").mockReturnValue(limit);
  using tracked = trackFolder(folder.path, { exclude: () => [], pids: () => [] });
  for (let index = 0; index < expected + 10; index++) {
    folder.write(`${name}/${index}`);
    await runSteps(tracked.catchUp());
    tracked.track(`${name}/${index}`).fd();
  }
  expect(tracked.opened.size).toBe(expected);
});

test.skipIf(process.platform !== "linux")("open keys stay within a quarter of the descriptors", async () => {
  using folder = new CapturedFolder();
  const paths = Array.from({ length: 6 * OPEN_FILES_MAX }, (_, index) => `${KEYS_FOLDER}/${index}`);
  for (const path of paths) folder.write(path);
  using tracked = trackFolder(folder.path, { exclude: () => [], pids: () => [] });
  await runSteps(tracked.catchUp());
  const quarter = readdirSync("/proc/self/fd").length + 2 * OPEN_FILES_MAX;
  using _limit = spyOn(limits, "descriptorLimit").mockReturnValue(4 * quarter);
  const highest = Math.max(...paths.map((path) => tracked.track(path).fd()));
  // The key that finds the quarter full has already got its descriptor, while its folder had another.
  expect(highest).toBeLessThanOrEqual(quarter + 2);
});
