import { expect, test } from "bun:test";
import { FileTable } from "../changes/mod.ts";
import { WriteLogWriter } from "../intercept/write_log.ts";
import { BackgroundCheck } from "./background_check.ts";
import { IDLE_FILES_MAX } from "./file_access.ts";
import { FolderReader } from "./folder_reader.ts";
import { trackFolder } from "./open_capture.ts";
import { runSteps } from "./steps.ts";
import { CapturedFolder, TestCopy } from "./testing/captured_folder.ts";

test.skipIf(process.platform !== "linux")("a pass closes the files that it has opened, and no others", async () => {
  using folder = new CapturedFolder();
  using target = new CapturedFolder();
  using _log = new WriteLogWriter(folder.path);
  for (let index = 0; index < 2 * IDLE_FILES_MAX; index++) folder.write(`file-${index}`);
  using tracked = trackFolder(folder.path, { exclude: () => [], pids: () => [] });
  await new TestCopy(target.path, new FolderReader(tracked, new FileTable())).pull();
  const openAfterPass = async (): Promise<number> => {
    await runSteps(new BackgroundCheck(tracked).advance(Infinity));
    return tracked.opened.size;
  };
  expect(await openAfterPass()).toBe(2 * IDLE_FILES_MAX);

  for (const file of tracked.opened) file.close();
  expect(await openAfterPass()).toBe(IDLE_FILES_MAX);
});
