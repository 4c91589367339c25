import { rmSync } from "node:fs";
import { join } from "node:path";
import { succeeds } from "../../base/mod.ts";
import { readJson, writeJson } from "../../host/home/mod.ts";

const LAG_FILE = "backup-lag.json";
const FORMAT = 1;

interface StoredLag {
  readonly format: number;
  readonly place: string;
  readonly epoch: number;
  readonly sinceMs: number;
}

/** Since when the backup in `place` is behind, if this node has noted that as the owner in `epoch` or later. */
export function storedLagSinceMs(metaFolder: string, place: string, epoch: number): number | undefined {
  return readJson(join(metaFolder, LAG_FILE), (stored: StoredLag) => {
    const isOwn = stored.format === FORMAT && stored.place === place && stored.epoch >= epoch;
    return isOwn && stored.sinceMs < Date.now() ? stored.sinceMs : undefined;
  });
}

/**
 * Tells the next agent since when a backup is behind. Otherwise each restart would begin the count anew, and a node that
 * restarts often would never report its backup as down. The file exists only while the backup is behind.
 */
export class BackupLagFile {
  /** The time that this node's previous ownership has left, or else that of this object's creation. */
  readonly firstSinceMs: number;
  readonly #path: string;
  /** Null until the first `note`. */
  #notedMs: number | undefined | null = null;

  constructor(metaFolder: string, private readonly place: string, private readonly epoch: number) {
    this.#path = join(metaFolder, LAG_FILE);
    // After a longer interval of epochs, another owner may have caught up.
    this.firstSinceMs = storedLagSinceMs(metaFolder, place, epoch - 1) ?? Date.now();
  }

  /** Records that the backup lacks the writes from `sinceMs` on, or with undefined that it is not behind. */
  note(sinceMs: number | undefined): void {
    if (sinceMs === this.#notedMs) return;
    const { place, epoch } = this;
    // A full disk must not stop the backup. The next call tries again.
    const isNoted = succeeds(() => {
      if (sinceMs === undefined) rmSync(this.#path, { force: true });
      else writeJson(this.#path, { format: FORMAT, place, epoch, sinceMs } satisfies StoredLag, { isSynced: false });
    });
    if (isNoted) this.#notedMs = sinceMs;
  }
}
