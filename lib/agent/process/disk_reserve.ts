import { mkdirSync, statfsSync, statSync, truncateSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { KIB, MIB, succeeds } from "../../base/mod.ts";
import { home } from "../../host/home/mod.ts";

/** More than the folders, the record and the lock file of a start take. */
const START_BYTES = 128 * KIB;
const RESERVE_BYTES = 1 * MIB;

/**
 * Makes room for the start of a worker, so that a program that crashes on a full disk starts again. It frees a part of
 * `cache/reserve` if the disk is full, and otherwise fills that file up. Never throws, since the start may succeed anyway.
 */
export function makeRoomForStart(): void {
  const path = join(home(), "cache", "reserve");
  succeeds(() => {
    const { bavail, bsize } = statfsSync(home());
    const freeBytes = bavail * bsize;
    const keptBytes = statSync(path, { throwIfNoEntry: false })?.size ?? 0;
    if (freeBytes < START_BYTES) truncateSync(path, Math.max(0, keptBytes - START_BYTES));
    else if (keptBytes < RESERVE_BYTES && freeBytes > 2 * RESERVE_BYTES) {
      mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
      writeFileSync(path, new Uint8Array(RESERVE_BYTES), { mode: 0o600 });
    }
  });
}
