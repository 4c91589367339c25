import { expect, test } from "bun:test";
import { existsSync, mkdirSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../base/mod.ts";
import { eachInHome, thrownBy } from "../../base/testing/mod.ts";
import { checkDataDisk } from "./data_disk.ts";
import { dataDirectory, home } from "./home_paths.ts";

eachInHome(() => {});

/** Returns the record of a service whose folder was on a disk at `data`. */
function recordDisk(): string {
  dataDirectory("notes");
  mkdirSync(join(home(), "mounts"));
  const record = join(home(), "mounts", "notes");
  writeFileSync(record, "data");
  return record;
}

test("a folder on the home's disk needs no record", () => {
  dataDirectory();
  checkDataDisk("notes");
  expect(existsSync(join(home(), "mounts"))).toBe(false);
});

test("a service starts without its disk when the record is removed, as the error advises", () => {
  const record = recordDisk();
  expect(thrownBy(() => checkDataDisk("notes")).message).toMatch(/not mounted.*: rm \/.*\/mounts\/notes$/);
  rmSync(record);
  expect(() => checkDataDisk("notes")).not.toThrow();
});

test("files that were moved to the home's disk end the wait", () => {
  const record = recordDisk();
  writeFileSync(join(dataDirectory("notes"), "notes.db"), "");
  checkDataDisk("notes");
  expect(existsSync(record)).toBe(false);
});

test("older files under the mount point do not end the wait", () => {
  writeFileSync(join(dataDirectory("notes"), "notes.db"), "");
  const record = recordDisk();
  const later = new Date(Date.now() + MINUTE);
  utimesSync(record, later, later);
  expect(thrownBy(() => checkDataDisk("notes")).message).toContain("not mounted");
});
