/** Releases share their unchanged files, stay apart all the same, and make room for the next one. */
import { expect, test } from "bun:test";
import { randomBytes } from "node:crypto";
import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { MIB } from "../../lib/base/mod.ts";
import { FullDisk } from "../../lib/package/testing/full_disk.ts";
import { TestCluster } from "../harness/mod.ts";

/** A script that overwrites a file of its package. */
const OVERWRITE = 'file=$(readlink -f photo); chmod u+w "$file"; echo changed >"$file"; true';
const PHOTO_BYTES = 2 * MIB;

test.skipIf(process.platform !== "linux")("packages on the disks of two nodes", async () => {
  await using cluster = await TestCluster.start({ ann: {}, bob: {} });
  const ann = cluster.node("ann");
  const bob = cluster.node("bob");
  const newPhoto = (): string => randomBytes(PHOTO_BYTES / 2).toString("hex");
  /** Deploys from ann to bob, and returns the path of the photo there. */
  const deploy = async (folder: string): Promise<string> => {
    const { stdout } = await ann.ok(["deploy", folder, "--on", "bob", "--observe", "0", "--json", "--yes"]);
    return join(bob.home, "packages", JSON.parse(stdout).package, "app/photo");
  };

  // The disk holds the five releases that a node keeps, and two more.
  using _disk = FullDisk.at(join(bob.home, "packages"), 7.5 * PHOTO_BYTES);
  ann.write("site/index.html", "hello");
  for (let count = 0; count < 8; count++) {
    ann.write("site/photo", newPhoto());
    await deploy("site");
  }
  ann.write("site/index.html", "one changed line");
  expect(statSync(await deploy("site")).nlink).toBe(2);
  await bob.ok(["rm", "site"]);

  // The package of a failed first deploy is the base of the next.
  const photo = newPhoto();
  ann.write("job/photo", photo);
  ann.write("job/cell.toml", '[cell]\ncommand = ["no-such-program"]\n');
  expect((await ann.cell(["deploy", "job", "--on", "bob"])).exit).not.toBe(0);
  const failed = join(bob.home, "packages", await bob.ask<string>("latestPackage", "job"), "app/photo");

  const deployJob = (sandbox: string): Promise<string> => {
    ann.write("job/cell.toml", `[cell]\ncommand = ["sleep", "1000"]\n[cell.capsid]\nsandbox = "${sandbox}"\n`);
    return deploy("job");
  };
  const earlier = await deployJob("auto");
  expect(Math.abs(statSync(earlier).mtimeMs - statSync(failed).mtimeMs)).toBeLessThanOrEqual(2);

  // Without a sandbox, a program can change only its own release.
  const running = await deployJob("off");
  await bob.ok(["exec", "job", "--", "sh", "-c", OVERWRITE]);
  expect([earlier, running].map((path) => readFileSync(path, "utf8") === photo)).toEqual([true, false]);
});
