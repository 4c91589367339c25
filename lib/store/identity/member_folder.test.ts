import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { eachInFolder } from "../../base/testing/mod.ts";
import { MemberFolder, restoredFolders } from "./member_folder.ts";

let folder: string;
eachInFolder((path) => folder = path);

test("a folder whose member is just writing its name did not come from a backup", async () => {
  const { disk, path } = MemberFolder.claim(folder);
  // The file has this name until it is whole.
  writeFileSync(join(path, ".id.here.5d6d4c43"), "");
  expect(restoredFolders(folder)).toEqual([]);
  writeFileSync(join(path, "0000000001.log"), "");
  expect(restoredFolders(folder)).toEqual([path]);
  await disk.close();
});
