/** What an agent tells the next one about its disks, so that the next one need not touch them to find out. */
import { join } from "node:path";
import { succeeds } from "../../base/mod.ts";
import { home, readJson, writeJson } from "../../host/home/mod.ts";

const FORMAT = 1;

/** The content of `run/.disks`. */
export interface DiskRecord {
  /** See `watchedFolders`. */
  readonly folders: readonly (readonly [folder: string, mountPoint: string])[];
  /** For how long the disks that do not answer have been silent, by mount point. */
  readonly silentMs: Readonly<Record<string, number>>;
  /** Until when the disks that have stalled count as slow, in milliseconds since 1970, by mount point. */
  readonly slowUntilMs: Readonly<Record<string, number>>;
}

/** Returns an empty record if there is none. */
export function readDiskRecord(): DiskRecord {
  return readJson(
    recordFile(),
    (json: DiskRecord & { format: unknown }) => json.format === FORMAT ? json : undefined,
  ) ??
    { folders: [], silentMs: {}, slowUntilMs: {} };
}

/** Returns whether the record was written. An agent also runs on a full or read-only disk. */
export function writeDiskRecord(record: DiskRecord): boolean {
  return succeeds(() => writeJson(recordFile(), { format: FORMAT, ...record }, { isSynced: false }));
}

function recordFile(): string {
  // `runDirectory` would recreate a home that was removed.
  return join(home(), "run", ".disks");
}
