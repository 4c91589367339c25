import { expect, test as anyTest } from "bun:test";
import { randomBytes } from "node:crypto";
import { ftruncateSync, readFileSync, statSync, truncateSync, writeFileSync, writeSync } from "node:fs";
import { join } from "node:path";
import { KIB, MIB } from "../../base/mod.ts";
import { copyWithHoles, PLAIN_BLOCK_BYTES } from "../changes/mod.ts";
import { CapturedFolder, type TestCopy } from "./testing/captured_folder.ts";

const test = anyTest.skipIf(process.platform !== "linux");

function diskBytes(path: string): number {
  return statSync(path).blocks * 512;
}

function expectSame(folder: CapturedFolder, copy: TestCopy): void {
  expect(readFileSync(join(copy.path, "a")).equals(readFileSync(folder.at("a")))).toBe(true);
}

test("a reservation is neither sent nor stored, also to a copy that is new", async () => {
  using folder = new CapturedFolder();
  const copies = [folder.newCopy()];
  folder.write("a", "head");
  await copies[0]!.pull();
  const fd = folder.open("a", "r+");
  ftruncateSync(fd, 32 * MIB + 5);
  writeSync(fd, "middle", 9 * MIB);
  folder.closeFiles();
  copies.push(folder.newCopy());
  for (const copy of copies) {
    expect(await copy.pull()).toBeLessThan(MIB);
    expect(diskBytes(join(copy.path, "a"))).toBeLessThan(64 * KIB);
    expectSame(folder, copy);
  }
  await folder.expectEqual(...copies);
});

test("zeros replace the data of a copy, and free its space", async () => {
  using folder = new CapturedFolder();
  const copy = folder.newCopy();
  folder.write("a", randomBytes(4 * MIB));
  await copy.pull();
  folder.write("a", Buffer.concat([Buffer.alloc(3 * MIB), Buffer.from("end"), Buffer.alloc(5 * MIB)]));
  await copy.pull();
  expectSame(folder, copy);
  expect(diskBytes(join(copy.path, "a"))).toBeLessThan(64 * KIB);
});

test("a hole replaces a file of which the copy's table knows nothing", async () => {
  using folder = new CapturedFolder();
  const copy = folder.newCopy();
  writeFileSync(join(copy.path, "a"), randomBytes(MIB));
  folder.write("a", "");
  truncateSync(folder.at("a"), 2 * MIB);
  await copy.pull();
  expectSame(folder, copy);
});

test("a copy follows any series of writes, zeros and truncations", async () => {
  using folder = new CapturedFolder();
  const copy = folder.newCopy();
  let seed = 7;
  const below = (end: number): number => (seed = seed * 48271 % 0x7fffffff) % end;
  const position = (): number => below(12) * PLAIN_BLOCK_BYTES + below(2) * below(PLAIN_BLOCK_BYTES);
  folder.write("a", "");
  for (let round = 0; round < 60; round++) {
    const fd = folder.open("a", "r+");
    for (let calls = 1 + below(3); calls > 0; calls--) {
      const bytes = Buffer.alloc(position() >> 2, below(2) * (round + 1));
      if (below(2) === 0) ftruncateSync(fd, position());
      else writeSync(fd, bytes, 0, bytes.length, position());
    }
    folder.closeFiles();
    await copy.pull();
    expectSame(folder, copy);
  }
  await folder.expectEqual(copy);
});

test("a duplicate of a file keeps its holes", async () => {
  using folder = new CapturedFolder();
  folder.write("a", "head");
  writeSync(folder.open("a", "r+"), "middle", 5 * MIB);
  truncateSync(folder.at("a"), 8 * MIB + 1);
  await copyWithHoles(folder.at("a"), folder.at("b"));
  expect(readFileSync(folder.at("b")).equals(readFileSync(folder.at("a")))).toBe(true);
  expect(diskBytes(folder.at("b"))).toBeLessThan(64 * KIB);
});
