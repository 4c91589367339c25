import { DAY, MIB } from "../../base/mod.ts";

/**
 * A backup reads the whole folder again once the changes since the last time exceed both this size and four times the
 * folder's size at that time. This bounds what a restore replays.
 */
const ADDED_BYTES_MAX = 256 * MIB;

/** With less data, a full snapshot takes no longer than the requests for building on the last one. */
const RESUMED_BYTES_MIN = 4 * MIB;

/** The parts of a snapshot: one full reading of the folder, and the differences that later owners have added. */
export interface SnapshotBasis {
  readonly fullAtMs: number;
  /** The sizes are those before compression, and include reused chunks. */
  readonly fullBytes: number;
  readonly addedBytes: number;
}

/** Validates stored JSON. Returns undefined if it is absent or malformed. */
export function parseBasis(json: unknown): SnapshotBasis | undefined {
  const { fullAtMs, fullBytes, addedBytes } = Object(json);
  return [fullAtMs, fullBytes, addedBytes].every(Number.isSafeInteger)
    ? { fullAtMs, fullBytes, addedBytes }
    : undefined;
}

/** Whether a snapshot is so small that the next owner simply writes a full one. */
export function isSmall({ fullBytes, addedBytes }: SnapshotBasis): boolean {
  return fullBytes + addedBytes < RESUMED_BYTES_MIN;
}

/** Whether the changes up to `timeMs` call for a full snapshot. Only a full one lets deleted data expire. */
export function needsFullSnapshot(
  { fullAtMs, fullBytes, addedBytes }: SnapshotBasis,
  timeMs: number,
  keepMs: number,
): boolean {
  if (addedBytes === 0) return false;
  return addedBytes > Math.max(ADDED_BYTES_MAX, 4 * fullBytes) || timeMs - fullAtMs > Math.min(DAY, keepMs);
}
