import { Database } from "bun:sqlite";
import { readFileSync } from "node:fs";
import type { Random } from "../../../base/sim/mod.ts";

const PAGE_BYTES = 512;
const HEADER_BYTES = 32;
const FRAME_BYTES = 24 + PAGE_BYTES;

/** Creates a database at `path`, and returns its files as they are with five commits in the write-ahead log. */
export function databaseWithWal(path: string): { database: Buffer; wal: Buffer } {
  using database = new Database(path);
  database.run(`PRAGMA synchronous=OFF; PRAGMA page_size=${PAGE_BYTES}; CREATE TABLE t(a); PRAGMA journal_mode=WAL`);
  for (let commit = 0; commit < 5; commit++) database.run("INSERT INTO t VALUES (zeroblob(300))");
  return { database: readFileSync(path), wal: readFileSync(`${path}-wal`) };
}

/** Returns the log with an odd page size, page number or database size, and with checksums that match. */
export function withOddField(original: Buffer, random: Random): Buffer {
  const wal = Buffer.from(original);
  const frameAt = HEADER_BYTES + FRAME_BYTES * random.integer(0, (wal.length - HEADER_BYTES) / FRAME_BYTES - 1);
  wal.writeUInt32BE(
    random.pick([0, 1, 3, 100, 513, 1024, 2 ** 31, 2 ** 32 - 1]),
    random.pick([8, frameAt, frameAt + 4]),
  );
  let first = 0;
  let second = 0;
  const add = (from: number, end: number, sumAt: number): void => {
    for (let at = from; at < end; at += 8) {
      first = first + wal.readUInt32LE(at) + second >>> 0;
      second = second + wal.readUInt32LE(at + 4) + first >>> 0;
    }
    wal.writeUInt32BE(first, sumAt);
    wal.writeUInt32BE(second, sumAt + 4);
  };
  add(0, 24, 24);
  for (let at = HEADER_BYTES; at < wal.length; at += FRAME_BYTES) {
    add(at, at + 8, at + 16);
    add(at + 24, at + FRAME_BYTES, at + 16);
  }
  return wal;
}
