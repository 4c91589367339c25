import { statfsSync } from "node:fs";
import { join } from "node:path";
import { MIB, orElse } from "../../base/mod.ts";
import { home, hungDiskAt, isHomeReadOnly } from "../../host/home/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";

/** A disk with less free space counts as full. One instance's log may grow by this much. */
const FREE_BYTES_MIN = 8 * MIB;
/** The folders of the home that grow. Each may be on its own disk. */
export const GROWING_FOLDERS: readonly string[] = ["", "logs", "packages", "images", "data"];

/** Returns a finding for each full or read-only disk under the home. Running services continue despite them. */
export function diskFindings(): KnownFinding[] {
  if (isHomeReadOnly()) {
    return [{
      code: "disk-read-only",
      text:
        `the disk of ${home()} is read-only. What runs goes on, and nothing can be deployed, changed or started again. ` +
        "dmesg says what is wrong with it",
    }];
  }
  const found = new Map<string, string>();
  for (const path of GROWING_FOLDERS.map((folder) => join(home(), folder))) {
    const why = lackOf(path);
    // Report each disk once: folders on the same disk give the same text.
    if (why !== undefined && !found.has(why)) found.set(why, path);
  }
  return [...found].map(([why, path]) => ({
    code: "disk-full",
    subject: path,
    text: `the disk of ${path} is full: ${why}. Deploys and changes fail and log lines are lost until there is room`,
  }));
}

/** Whether `diskFindings` would call the disk of this path full. */
export function hasFullDisk(path: string): boolean {
  return lackOf(path) !== undefined;
}

function lackOf(path: string): string | undefined {
  const disk = hungDiskAt(path) ? undefined : orElse(() => statfsSync(path), undefined);
  // A missing folder is no disk problem, and some network file systems do not tell their size.
  if (disk === undefined || disk.blocks === 0) return undefined;
  const { bavail, bsize, blocks, files, ffree } = disk;
  const free = bavail * bsize;
  const size = blocks * bsize;
  if (free < FREE_BYTES_MIN) return `${(free / MIB).toFixed(1)} of ${Math.round(size / MIB)} MiB free`;
  // Some file systems do not count files.
  return files > 0 && ffree === 0 ? `it has used all of its ${files} inodes` : undefined;
}
