import { expect, test } from "bun:test";
import { statSync } from "node:fs";
import { join } from "node:path";
import { eachInFolder } from "../../../base/testing/mod.ts";
import { driveWithCache } from "../testing/drive_with_cache.ts";
import { replaceFile } from "./atomic_write.ts";
import { syncPath } from "./sync_path.ts";

let folder: string;
eachInFolder((made) => void (folder = made));

test("on macOS a replaced file leaves the drive's cache before its name does", () => {
  using drive = driveWithCache();
  replaceFile(join(folder, "file"), "text");
  expect(drive.flushed).toEqual([statSync(join(folder, "file")).ino, statSync(folder).ino]);
});

test("a file system without F_FULLFSYNC does with fsync", () => {
  using drive = driveWithCache("ENOTSUP");
  syncPath(folder);
  expect(drive.flushed).toHaveLength(1);
});

test("a drive that fails to empty its cache is an error", () => {
  using _ = driveWithCache("EIO");
  expect(() => syncPath(folder)).toThrow(/^EIO/);
});
