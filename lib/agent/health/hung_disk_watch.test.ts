import { expect, spyOn, test } from "bun:test";
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { dataDirectory, home, runDirectory, setHungDisk } from "../../host/home/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { findHungDisks, suspectOnlyHungDisks } from "./hung_disk_watch.ts";

/** Makes an agent's home, in which the folders of two services are links to another disk. */
function prepareHome(): void {
  runDirectory();
  for (const service of ["notes", "photos"]) {
    symlinkSync("/nowhere/disk", join(dataDirectory(), service));
    mkdirSync(join(home(), "mounts"), { recursive: true });
    writeFileSync(join(home(), "mounts", service), "/nowhere");
  }
}

/** Returns the services whose disks a starting agent asks. */
async function askedAtStart(): Promise<string[]> {
  using spawn = spyOn(Bun, "spawn");
  await findHungDisks(() => {});
  return ["notes", "photos"].filter((service) => JSON.stringify(spawn.mock.calls).includes(`/data/${service}/`));
}

test("an agent asks the disks only if its predecessor has not ended in order", async () => {
  await using _home = new TestHome();
  prepareHome();
  expect(await askedAtStart()).toEqual([]);
  expect(await askedAtStart()).toEqual(["notes", "photos"]);
  suspectOnlyHungDisks();
  expect(await askedAtStart()).toEqual([]);
});

test("after an orderly end, an agent still asks the disks that were known to hang", async () => {
  await using _home = new TestHome();
  prepareHome();
  setHungDisk("photos", "/nowhere");
  suspectOnlyHungDisks();
  setHungDisk("photos", undefined);
  expect(await askedAtStart()).toEqual(["photos"]);
});
