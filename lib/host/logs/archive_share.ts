/** How much of the disk the archive takes, and which pieces give way. */
import { DAY, KIB, MIB, sum } from "../../base/mod.ts";

/** How long the archive keeps a piece. */
export const KEPT_MS = 14 * DAY;
const DISK_SHARE = 0.05;
const ARCHIVE_BYTES_MAX = 4096 * MIB;
/** The archive stops growing when less than its share, or less than this, is free. */
const RESERVE_BYTES_MAX = 1024 * MIB;
/** A smaller piece counts as this much, which bounds the number of files. */
const PIECE_BYTES_MIN = 64 * KIB;
/** A full archive shrinks to this part of its limit, so that the next piece does not fill it again. */
const PRUNED_SHARE = 0.9;

/** The size of a disk, and its free space. */
export interface DiskSpace {
  readonly sizeBytes: number;
  readonly freeBytes: number;
}

/** A piece as the archive's limit sees it. */
export interface StoredPiece {
  /** The service, or the access log, whose share it uses. */
  readonly owner: string;
  readonly sizeBytes: number;
  readonly archivedMs: number;
}

/** The bytes that a piece of this size counts for. */
export function countedBytes(sizeBytes: number): number {
  return Math.max(PIECE_BYTES_MIN, sizeBytes);
}

/** Returns the limit of an archive that has `usedBytes`. */
export function archiveLimit(disk: DiskSpace, usedBytes: number): number {
  // Some network file systems do not tell their size.
  if (disk.sizeBytes === 0) return ARCHIVE_BYTES_MAX;
  return Math.min(shareOf(disk), usedBytes + spareBytes(disk));
}

/** Whether so little is free that the archive may not grow. */
export function isTight(disk: DiskSpace): boolean {
  return spareBytes(disk) === 0;
}

function shareOf({ sizeBytes }: DiskSpace): number {
  return Math.min(ARCHIVE_BYTES_MAX, sizeBytes * DISK_SHARE);
}

function spareBytes(disk: DiskSpace): number {
  return Math.max(0, disk.freeBytes - Math.min(shareOf(disk), RESERVE_BYTES_MAX));
}

/**
 * Returns the pieces to remove, oldest first for each owner: those that have expired, and then the oldest of whichever
 * owner has the most. So a noisy service displaces only its own lines, until all are level.
 */
export function piecesToRemove<Stored extends StoredPiece>(
  pieces: readonly Stored[],
  limitBytes: number,
  nowMs: number,
): Stored[] {
  const byAge = pieces.toSorted((one, other) => one.archivedMs - other.archivedMs);
  const { removed = [], kept = [] } = Object.groupBy(
    byAge,
    ({ archivedMs }) => nowMs - archivedMs > KEPT_MS ? "removed" : "kept",
  );
  const owners = [...Map.groupBy(kept, ({ owner }) => owner).values()].map((own) => ({
    bytes: sum(own.map(({ sizeBytes }) => countedBytes(sizeBytes))),
    newestFirst: own.reverse(),
  }));
  let usedBytes = sum(owners.map(({ bytes }) => bytes));
  if (usedBytes <= limitBytes) return removed;
  while (usedBytes > limitBytes * PRUNED_SHARE) {
    const largest = owners.reduce((one, other) => other.bytes > one.bytes ? other : one);
    const oldest = largest.newestFirst.pop()!;
    largest.bytes -= countedBytes(oldest.sizeBytes);
    usedBytes -= countedBytes(oldest.sizeBytes);
    removed.push(oldest);
  }
  return removed;
}
