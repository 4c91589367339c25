import { $ } from "bun";
import { expect, test } from "bun:test";
import { randomBytes } from "node:crypto";
import { mkdirSync, statfsSync } from "node:fs";
import { join } from "node:path";
import { MIB } from "../../base/mod.ts";
import { eachInFolder, skipsWithout } from "../../base/testing/mod.ts";
import { type Change, encodeChanges, type FileTable, PLAIN_BLOCK_BYTES } from "../changes/mod.ts";
import type { CopyState } from "../replication/mod.ts";
import { FolderCopy } from "./folder_copy.ts";

const DISK_BYTES = 16 * MIB;
const FOLLOWER: CopyState = {
  id: "one",
  dataId: "data",
  history: 1,
  epoch: 1,
  fence: 1,
  role: "follower",
  isForced: false,
};
const lacksRoot = process.geteuid!() !== 0 && skipsWithout("root");

let root: string;
eachInFolder((folder) => root = folder);

/** A follower on a disk of `DISK_BYTES`. */
async function onSmallDisk(): Promise<{ copy: FolderCopy } & AsyncDisposable> {
  await $`mount -t tmpfs -o size=${DISK_BYTES} none ${root}`;
  const folder = join(root, "data");
  const copy = new FolderCopy({
    folder,
    metaFolder: join(root, "meta"),
    prepareFolder: () => void mkdirSync(folder, { recursive: true }),
    exclude: () => [],
    takeovers: () => Promise.resolve([]),
    log() {},
  });
  return { copy, [Symbol.asyncDispose]: async () => void await $`umount --lazy ${root}` };
}

/** Sends a whole file in a session of its own, with one block in each piece. */
async function sendFile(copy: FolderCopy, path: string, size: number): Promise<void> {
  const table: FileTable = await copy.follow(FOLLOWER, undefined);
  const send = (change: Change): Promise<void> => {
    table.apply(change);
    return copy.receive(encodeChanges([change]), undefined);
  };
  await send({ kind: "file", path, size, mode: 0o644, blockBytes: PLAIN_BLOCK_BYTES, modifiedMs: 0 });
  for (let offset = 0; offset < size; offset += PLAIN_BLOCK_BYTES) {
    await send({ kind: "write", path, offset, bytes: randomBytes(PLAIN_BLOCK_BYTES) });
  }
  await copy.receive(encodeChanges([]), { epoch: 1, counter: 1, checksum: table.checksum });
}

test.skipIf(lacksRoot)("a follower refuses a batch that fits into its journal but not beside it", async () => {
  await using disk = await onSmallDisk();
  await sendFile(disk.copy, "first", 1 * MIB);
  await expect(sendFile(disk.copy, "large", 10 * MIB)).rejects.toMatchObject({ code: "ENOSPC" });
  const { bavail, bsize } = statfsSync(root);
  expect(bavail * bsize).toBeGreaterThan(14 * MIB);
  await sendFile(disk.copy, "small", 1 * MIB);
  expect(disk.copy.state!.id).toBe(FOLLOWER.id);
});

test.skipIf(lacksRoot)("a batch that overwrites a file needs no room beside the journal", async () => {
  await using disk = await onSmallDisk();
  await sendFile(disk.copy, "large", 7 * MIB);
  const before = await disk.copy.position();
  await sendFile(disk.copy, "large", 7 * MIB);
  expect(await disk.copy.position()).not.toEqual(before);
});
