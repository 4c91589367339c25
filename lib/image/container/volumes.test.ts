import { expect, spyOn, test } from "bun:test";
import * as fs from "node:fs";
import { join } from "node:path";
import { eachInFolder } from "../../base/testing/mod.ts";
import { openVolume } from "./volumes.ts";

let folder: string;
eachInFolder((path) => folder = path);

test.skipIf(process.platform !== "linux")("the next start completes an interrupted fill of a volume", async () => {
  const image = join(folder, "image");
  const data = join(folder, "data");
  for (const name of ["a", "b"]) await Bun.write(join(image, "srv", name), name);
  fs.mkdirSync(data);
  const names = (): string[] => fs.readdirSync(join(data, "volumes/srv")).sort();
  const { renameSync } = fs;
  {
    using _ = spyOn(fs, "renameSync").mockImplementation((from, to) => {
      if (names().length > 0) throw new Error("interrupted");
      renameSync(from, to);
    });
    await expect(openVolume(data, "/srv", image, [])).rejects.toThrow("interrupted");
  }
  using _ = await openVolume(data, "/srv", image, []);
  expect(names()).toEqual(["a", "b"]);
  expect(fs.readdirSync(data)).toEqual(["volumes"]);
});

test.skipIf(process.platform !== "linux").each([
  { pushed: ["www/uploads/own"], added: ["index", "www/style"] },
  { pushed: ["www/uploads/own", "www/own"], added: [] },
])("a volume counts as empty if only a volume within it has files: %j", async ({ pushed, added }) => {
  const image = join(folder, "image");
  const data = join(folder, "data");
  for (const name of ["index", "www/style", "www/uploads/sample"]) await Bun.write(join(image, "srv", name), name);
  for (const name of pushed) await Bun.write(join(data, "volumes/srv", name), name);
  using _ = await openVolume(data, "/srv", image, ["/srv", "/srv/www/uploads"]);
  expect([...new Bun.Glob("**").scanSync(join(data, "volumes/srv"))].sort()).toEqual([...pushed, ...added].sort());
});
