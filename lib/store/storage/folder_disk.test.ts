import { expect, test } from "bun:test";
import { statSync } from "node:fs";
import { join } from "node:path";
import { eachInFolder } from "../../base/testing/mod.ts";
import { driveWithCache } from "../../host/sys/testing/drive_with_cache.ts";
import { FolderDisk } from "./folder_disk.ts";

let folder: string;
eachInFolder((made) => void (folder = made));

test("on macOS each way to sync empties the drive's cache, and a plain write does not", async () => {
  const disk = FolderDisk.open(folder);
  const file = await disk.open("log");
  using drive = driveWithCache();
  await file.write(Uint8Array.of(1), 0);
  expect(drive.flushed).toEqual([]);
  await file.sync();
  await file.writeSynced(Uint8Array.of(2), 1);
  await disk.syncFolder();
  const { ino } = statSync(join(folder, "log"));
  expect(drive.flushed).toEqual([ino, ino, statSync(folder).ino]);
  await file.close();
  await disk.close();
});
