import { expect, test } from "bun:test";
import { rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { MIB } from "../base/mod.ts";
import { buildPackage, openPackage, type Package } from "../package/mod.ts";
import { FullDisk } from "../package/testing/full_disk.ts";
import { TestHome } from "../service/testing/mod.ts";
import { protectOtherReleases } from "./run_worker.ts";

test("without a sandbox, a full disk refuses the first start of a release that shares files, but no restart", async () => {
  await using place = new TestHome();
  using disk = FullDisk.at(join(place.home, "packages"), 2.5 * MIB);
  if (disk === undefined) return;
  place.write("job/photo", "x".repeat(1 * MIB));
  const release = async (word: string): Promise<Package> => {
    const folder = dirname(place.write("job/cell.toml", `[cell]\ncommand = ["echo", "${word}"]\n`));
    return openPackage((await buildPackage(folder)).sha256);
  };
  await release("first");
  const second = await release("second");
  const ballast = join(place.home, "packages", "ballast");
  writeFileSync(ballast, Buffer.alloc(1 * MIB));
  await expect(protectOtherReleases(second)).rejects.toMatchObject({ code: "RESOURCE_EXHAUSTED" });

  rmSync(ballast);
  await protectOtherReleases(second);
  expect(() => writeFileSync(ballast, Buffer.alloc(1 * MIB))).toThrow("ENOSPC");
  await protectOtherReleases(second);
});
