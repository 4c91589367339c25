import { readFileSync, realpathSync, statfsSync } from "node:fs";
import { release } from "node:os";
import { orElse } from "../../base/mod.ts";
import { takeNext } from "../paged/mod.ts";

/** The number of files that are synced concurrently, so that they share a flush of the drive. */
const SYNCS_AT_ONCE = 16;
/** The number of paths beyond which the file system is synced too. */
export const SINGLE_SYNCS_MAX = 256;
/** The file systems on which `syncfs` is as durable as `fsync`: ext4, XFS, Btrfs, F2FS, overlayfs and tmpfs. */
const FILE_SYSTEMS = [0xef53, 0x58465342, 0x9123683e, 0xf2f52010, 0x794c7630, 0x01021994];

/**
 * Makes paths below `folder` durable with `syncOne`, and throws its errors. Each such sync flushes the drive, even for a
 * clean file. One sync of the file system is faster for many paths, unless other programs have written much. So both
 * run, and the first to finish ends the other.
 */
export async function syncPaths(
  folder: string,
  paths: { readonly size: number; values(): Iterator<string, unknown> },
  syncOne: (path: string) => Promise<void>,
): Promise<void> {
  const whole = paths.size > SINGLE_SYNCS_MAX ? orElse(() => startFileSystemSync(folder), undefined) : undefined;
  try {
    const remaining = paths.values();
    for (let next; whole?.exitCode !== 0 && (next = takeNext(remaining, SYNCS_AT_ONCE)).length > 0;) {
      await Promise.all(next.map(syncOne));
    }
  } finally {
    whole?.kill();
  }
}

/** Starts `syncfs` in a child, because the call blocks. Returns undefined where its success would prove too little. */
function startFileSystemSync(folder: string): Bun.Subprocess | undefined {
  // Before Linux 5.8, `syncfs` succeeds after a failed write.
  const reportsErrors = process.platform === "linux" && !/^([34]\.|5\.[0-7]\.)/.test(release());
  const path = realpathSync(folder);
  if (!reportsErrors || !FILE_SYSTEMS.includes(statfsSync(path).type >>> 0) || hasMountsBelow(path)) return undefined;
  return Bun.spawn(["/bin/sync", "-f", path], { stdio: ["ignore", "ignore", "ignore"] });
}

/** Whether a further disk is mounted within a folder. Throws if the folder is missing. */
export function hasMountsBelow(folder: string): boolean {
  const escaped = realpathSync(folder).replace(
    /[ \t\n\\]/g,
    (letter) => `\\${letter.charCodeAt(0).toString(8).padStart(3, "0")}`,
  );
  return readFileSync("/proc/self/mounts", "utf8").includes(` ${escaped}/`);
}
