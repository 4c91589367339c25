import { expect, test } from "bun:test";
import { closeSync, ftruncateSync, openSync, readFileSync, statSync, writeFileSync, writeSync } from "node:fs";
import { join } from "node:path";
import { KIB, MIB } from "../../base/mod.ts";
import { home } from "../../host/home/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { FIRST_LINE, FIRST_LINE_WITH_HOLES } from "./backup_format.ts";
import { restoreBackup, writeBackup } from "./mod.ts";
import { fillHome } from "./testing/backup_home.ts";

const SIZE = 8 * MIB + 5;

function sparsePath(): string {
  return join(home(), "data/hello/sparse");
}

/** Has holes at both ends and in the middle, and data across the border of two parts. */
function writeSparseFile(): Buffer {
  const fd = openSync(sparsePath(), "wx");
  for (const offset of [100 * KIB + 1, 3 * MIB - 2, 5 * MIB]) writeSync(fd, "data", offset);
  ftruncateSync(fd, SIZE);
  closeSync(fd);
  return readFileSync(sparsePath());
}

test("a sparse file comes back with its holes", async () => {
  await using place = new TestHome();
  fillHome("hello");
  const content = writeSparseFile();
  const { file, bytes } = await writeBackup(join(place.folder, "backup"));
  expect(readFileSync(file, "latin1")).toStartWith(FIRST_LINE_WITH_HOLES);
  expect(bytes).toBeLessThan(MIB);
  await restoreBackup(file);
  expect(readFileSync(sparsePath()).equals(content)).toBe(true);
  // Other systems decide for themselves which holes they keep.
  if (process.platform === "linux") expect(statSync(sparsePath()).blocks * 512).toBeLessThan(MIB);
});

test("a backup without holes has the format that every version reads", async () => {
  await using place = new TestHome();
  fillHome("hello");
  const { file } = await writeBackup(join(place.folder, "backup"));
  expect(readFileSync(file, "latin1")).toStartWith(FIRST_LINE);
});

test("the checksum covers the format of a backup with holes", async () => {
  await using place = new TestHome();
  fillHome("hello");
  writeSparseFile();
  const { file } = await writeBackup(join(place.folder, "backup"));
  writeFileSync(file, FIRST_LINE, { flag: "r+" });
  await expect(restoreBackup(file)).rejects.toThrow("changed since");
});
