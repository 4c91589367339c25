import { expect, spyOn, test } from "bun:test";
import * as fs from "node:fs";
import { join } from "node:path";
import * as changes from "../../data/changes/mod.ts";
import { home } from "../../host/home/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { unpackBackup } from "./read_backup.ts";
import { fillHome } from "./testing/backup_home.ts";
import { writeBackup } from "./write_backup.ts";

test("the files of a backup are synced together after unpacking, and not one by one", async () => {
  await using place = new TestHome();
  fillHome("hello");
  const paths = Array.from({ length: 20 }, (_, index) => `data/hello/file${index}`);
  for (const path of paths) fs.writeFileSync(join(home(), path), path);
  const { file } = await writeBackup(join(place.folder, "backup"));
  using fsync = spyOn(fs, "fsyncSync");
  const synced: string[][] = [];
  using _syncPaths = spyOn(changes, "syncPaths").mockImplementation((_, paths) => {
    synced.push(Iterator.from(paths.values()).toArray());
    return Promise.resolve();
  });
  await unpackBackup(file, fs.mkdtempSync(join(place.folder, "unpacked-")));
  expect(fsync).not.toHaveBeenCalled();
  expect(synced).toEqual([expect.arrayContaining([...paths, "data/hello"])]);
});
