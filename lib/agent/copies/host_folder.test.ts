import { expect, test } from "bun:test";
import { mkdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eachInHome, thrownBy } from "../../base/testing/mod.ts";
import { PathFilter } from "../../data/watch/mod.ts";
import { home } from "../../host/home/mod.ts";
import { HostFolder } from "./host_folder.ts";

eachInHome(() => {});

function folder(name: string): string {
  const path = join(home(), "..", name);
  mkdirSync(path, { recursive: true });
  return path;
}

function open(path: string, place = "s3://bucket/home"): HostFolder {
  return new HostFolder(path, folder("meta"), () => place);
}

test.each(["backup", "a/[my] *backup ", "#!b\\c"])("a place at %p is left out, also by another path", (name) => {
  symlinkSync(folder("nas"), join(folder("."), "link"));
  const filter = new PathFilter(open(folder("nas"), join(folder("link"), name)).exclude);
  const ignored = [name, `${name}2`, `deeper/${name}`].map((path) => filter.ignores(`${path}/file`, false));
  expect(ignored).toEqual([true, false, false]);
});

test("the home is left out", () => {
  expect(open(folder(".")).exclude).toEqual(["/home/"]);
});

test("a folder within the place is backed up, unless the backup writes to it", () => {
  expect(open(folder("nas/photos"), folder("nas")).exclude).toEqual([]);
  for (const name of ["nas", "nas/data"]) expect(() => open(folder(name), folder("nas"))).toThrow("the backup itself");
});

test("a folder is refused while its disk is away, until the record is removed as the error advises", () => {
  writeFileSync(join(folder("meta"), "disk.json"), JSON.stringify({ mountPoint: folder("nas") }));
  writeFileSync(join(folder("nas"), "written meanwhile"), "");
  rmSync(/not mounted.*: rm (.*)$/.exec(thrownBy(() => open(folder("nas"))).message)![1]!);
  expect(open(folder("nas")).isOutdated).toBe(false);
});

test("a folder is outdated by its replacement, and by another place", () => {
  let place = "s3://bucket/home";
  const first = new HostFolder(folder("nas"), folder("meta"), () => place);
  place = folder("nas/backup");
  expect(first.isOutdated).toBe(true);
  const second = open(folder("nas"));
  renameSync(folder("nas"), folder("old"));
  folder("nas");
  expect(second.isOutdated).toBe(true);
});
