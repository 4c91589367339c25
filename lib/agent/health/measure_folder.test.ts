import { expect, test } from "bun:test";
import { linkSync, mkdirSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { dataDirectory } from "../../host/home/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { measureFolder } from "./measure_folder.ts";

test("a folder has the size that du gives it, with links of both kinds", async () => {
  await using _home = new TestHome();
  const folder = dataDirectory("photos");
  mkdirSync(join(folder, "a/b"), { recursive: true });
  for (const path of [join(folder, "a/b/cat"), join(dataDirectory("other"), "dog")]) {
    writeFileSync(path, crypto.getRandomValues(new Uint8Array(60_000)));
  }
  linkSync(join(folder, "a/b/cat"), join(folder, "same-cat"));
  symlinkSync("../other", join(folder, "link"));
  const { dev } = statSync(folder);
  const { bytes, ...rest } = await measureFolder(folder, dev);
  expect(Math.ceil(bytes / 1024)).toBe(Number.parseInt(await Bun.$`du -sk ${folder}`.text()));
  expect(rest).toEqual({ inodes: 5, hasOtherDisk: false });
  expect(await measureFolder(folder, dev + 1)).toEqual({ bytes: 0, inodes: 0, hasOtherDisk: true });
});
