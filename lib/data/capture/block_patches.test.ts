import { expect, test } from "bun:test";
import { KIB } from "../../base/mod.ts";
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

test("a table refuses a patch beyond the file's end", () => {
  expect(() => tableWith(OLD).apply({ ...WRITE, kind: "patch", offset: 1, hash: 1n })).toThrow("not within one block");
});
