import { expect, test } from "bun:test";
import { KIB } from "../../base/mod.ts";
import { forEachSeed, Random } from "../../base/sim/mod.ts";
import { decodeChanges, encodeChanges, FileTable, hashBlock, PLAIN_BLOCK_BYTES } from "../changes/mod.ts";
import { BlockPatches } from "./block_patches.ts";

const OLD = Buffer.alloc(20 * KIB);
const NEW = Buffer.from(OLD).fill(1, 0, 1).fill(1, 11 * KIB, 13 * KIB);
const OLD_HASH = hashBlock(OLD, 0);
const NEW_HASH = hashBlock(NEW, 0);
const WRITE = { kind: "write", path: "a", offset: 0, bytes: NEW } as const;

function tableWith(bytes: Uint8Array): FileTable {
  const table = new FileTable();
  table.apply({
    kind: "file",
    path: "a",
    size: bytes.length,
    mode: 0o600,
    blockBytes: PLAIN_BLOCK_BYTES,
    modifiedMs: 0,
  });
  table.apply({ ...WRITE, bytes });
  return table;
}

test("a known block gets its changed pages, and passes for neither version until it has all", () => {
  const patches = new BlockPatches();
  const table = tableWith(OLD);
  patches.remember(0n, OLD_HASH, OLD);
  patches.remember(OLD_HASH, NEW_HASH, NEW);
  const changes = decodeChanges(encodeChanges(patches.reduce(WRITE, NEW_HASH, OLD_HASH)));
  expect(changes.map((one) => "bytes" in one && [one.offset / KIB, one.bytes.length / KIB])).toEqual([[0, 4], [8, 8]]);
  table.apply(changes[0]!);
  expect([tableWith(OLD).checksum, tableWith(NEW).checksum]).not.toContain(table.checksum);
  table.apply(changes[1]!);
  expect(table.checksum).toBe(tableWith(NEW).checksum);
  expect(patches.reduce(WRITE, NEW_HASH, 7n)).toEqual([WRITE]);
});

test("a page that changes again gets only the bytes from its first change to its last", () => {
  const patches = new BlockPatches();
  const third = Buffer.from(NEW).fill(2, 100, 103).fill(2, 110, 111);
  patches.remember(0n, OLD_HASH, OLD);
  patches.remember(OLD_HASH, NEW_HASH, NEW);
  patches.remember(NEW_HASH, hashBlock(third, 0), third);
  expect(patches.reduce({ ...WRITE, bytes: third }, hashBlock(third, 0), NEW_HASH)).toEqual([
    { kind: "patch", path: "a", offset: 100, bytes: third.subarray(100, 111), hash: hashBlock(third, 0) },
  ]);
});

test("the changes turn each earlier version of a growing block into the latest", () => {
  forEachSeed({ count: 20, file: import.meta.path, test: "each earlier version" }, (seed) => {
    const random = new Random(seed);
    const patches = new BlockPatches();
    const versions = [Buffer.alloc(random.integer(5 * KIB, 9 * KIB))];
    patches.remember(0n, hashBlock(versions[0]!, 0), versions[0]!);
    while (versions.length < 30) {
      const last = versions.at(-1)!;
      const bytes = Buffer.concat([last, Buffer.alloc(random.pick([0, 0, 1, 700]))]);
      const start = random.integer(0, bytes.length - 1);
      bytes.fill(random.integer(0, 2), start, Math.min(bytes.length, start + random.pick([1, 50, 5000])));
      const hash = hashBlock(bytes, 0);
      patches.remember(hashBlock(last, 0), hash, bytes);
      const theirs = random.pick(versions);
      const copy = Buffer.concat([theirs], bytes.length);
      for (const change of patches.reduce({ ...WRITE, bytes }, hash, hashBlock(theirs, 0))) {
        if ("bytes" in change) copy.set(change.bytes, change.offset);
      }
      expect(copy.equals(bytes)).toBeTrue();
      versions.push(bytes);
    }
  });
});

test("a table refuses a patch beyond the file's end", () => {
  expect(() => tableWith(OLD).apply({ ...WRITE, kind: "patch", offset: 1, hash: 1n })).toThrow("not within one block");
});
