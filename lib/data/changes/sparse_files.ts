/** Writes files so that their pages of zeros take no disk space. */
import { constants, readSync, writeSync } from "node:fs";
import { copyFile, open, stat } from "node:fs/promises";
import { KIB, setBounded } from "../../base/mod.ts";
import { isHole, punchHole } from "../../host/sys/file_events/mod.ts";
import { WRITE_BYTES_MAX } from "./change.ts";
import { hashBlock, PLAIN_BLOCK_BYTES } from "./file_table.ts";

const PAGE_BYTES = 4 * KIB;
/** The unit of `Stats.blocks`. */
export const SECTOR_BYTES = 512;
const ZEROS = Buffer.alloc(WRITE_BYTES_MAX);
/** The hashes of whole plain blocks of zeros, by index. Each copy needs them again. The bound covers 4 GiB. */
const zeroHashes = new Map<number, bigint>();
const ZERO_HASHES_MAX = 32_768;

/** Returns up to `WRITE_BYTES_MAX` zeros. All callers share them, so none may change them. */
export function zeros(length: number): Buffer {
  return ZEROS.subarray(0, length);
}

/** Whether all bytes are zero. There must be at most `WRITE_BYTES_MAX`. */
export function isZeros(bytes: Uint8Array): boolean {
  return !bytes[0] && !bytes[bytes.length - 1] && zeros(bytes.length).equals(bytes);
}

/** Blocks in a row that all have only zeros, or all have something else. */
export interface BlockRun {
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly areZeros: boolean;
}

/** Splits bytes into runs of blocks. A block has at most `WRITE_BYTES_MAX`, and the last one may be shorter. */
export function* runsOf(bytes: Uint8Array, blockBytes: number): Generator<BlockRun, void, void> {
  const areZerosAt = (at: number): boolean => isZeros(bytes.subarray(at, at + blockBytes));
  for (let start = 0, end = 0; start < bytes.length; start = end) {
    const areZeros = areZerosAt(start);
    do end += blockBytes; while (end < bytes.length && areZerosAt(end) === areZeros);
    yield { bytes: bytes.subarray(start, end), start, areZeros };
  }
}

/** Returns `hashBlock` of a block of zeros. */
export function hashZeros(length: number, index: number): bigint {
  if (length !== PLAIN_BLOCK_BYTES) return hashBlock(zeros(length), index);
  if (!zeroHashes.has(index)) setBounded(zeroHashes, index, hashBlock(zeros(length), index), ZERO_HASHES_MAX);
  return zeroHashes.get(index)!;
}

/**
 * Writes up to `WRITE_BYTES_MAX` bytes, and leaves holes for their pages of zeros. The file must be open for reading and
 * writing, and have its full size already, because a hole does not extend it. Throws file system errors.
 */
export function writeWithHoles(fd: number, bytes: Uint8Array, offset: number): void {
  for (const { bytes: run, start, areZeros } of runsOf(bytes, PAGE_BYTES)) {
    if (areZeros && makeHole(fd, offset + start, run.length)) continue;
    for (let at = 0; at < run.length;) at += writeSync(fd, run, at, run.length - at, offset + start + at);
  }
}

/** Like `copyFile` with these flags, which would fill the file's holes on most disks. */
export async function copyWithHoles(from: string | Buffer, to: string | Buffer, flags = 0): Promise<void> {
  const { size, blocks, mode } = await stat(from);
  if (blocks * SECTOR_BYTES >= size) return await copyFile(from, to, flags | constants.COPYFILE_FICLONE);
  // A clone shares the data too. Only some disks can make one.
  if (await copyFile(from, to, flags | constants.COPYFILE_FICLONE_FORCE).then(() => true, () => false)) return;
  await using source = await open(from);
  await using target = await open(to, flags & constants.COPYFILE_EXCL ? "wx+" : "w+", mode & 0o777);
  await target.truncate(size);
  const buffer = Buffer.allocUnsafe(WRITE_BYTES_MAX);
  for (let offset = 0; offset < size; offset += buffer.length) {
    if (isHole(source.fd, offset, buffer.length)) continue;
    const { bytesRead } = await source.read(buffer, 0, buffer.length, offset);
    writeWithHoles(target.fd, buffer.subarray(0, bytesRead), offset);
  }
}

/** Returns false if the range has other bytes than zeros, and the disk cannot punch holes. */
function makeHole(fd: number, offset: number, length: number): boolean {
  if (punchHole(fd, offset, length)) return true;
  const present = Buffer.allocUnsafe(length);
  return readSync(fd, present, 0, length, offset) === length && isZeros(present);
}
