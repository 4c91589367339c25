import { expect, test } from "bun:test";
import { FileTable } from "../changes/mod.ts";
import { IDLE_FILES_MAX, IDLE_MS } from "./file_access.ts";
import { FolderReader } from "./folder_reader.ts";
import { trackFolder } from "./open_capture.ts";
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
