import { readFileSync, realpathSync, unlinkSync } from "node:fs";
import { join } from "node:path";
import { errorCode, orElse, tolerating } from "../../../base/mod.ts";

/** The name of a nonexistent file, which `isReadOnly` tries to unlink. */
const NOBODY = ".no-such-file";

/**
 * Whether a folder is on a read-only file system, by its mount options or after an error. The test unlinks a
 * nonexistent file, which changes nothing but fails with EROFS on such a file system.
 */
export function isReadOnly(folder: string): boolean {
  try {
    unlinkSync(join(folder, NOBODY));
    return false;
  } catch (error) {
    return errorCode(error) === "EROFS" || hasGivenUp(folder);
  }
}

/**
 * Whether an ext4 file system refuses writes after an error. Newer kernels leave it mounted read-write, and add the
 * option `emergency_ro`.
 */
function hasGivenUp(folder: string): boolean {
  return orElse(() => {
    const path = `${realpathSync(folder)}/`;
    // Of the mounts above the folder, the innermost one holds it.
    const mount = readFileSync("/proc/self/mounts", "utf8").split("\n").map((line) => line.split(" "))
      .filter(([, point]) => point !== undefined && path.startsWith(join(unescaped(point), "/"))).sort((a, b) =>
        a[1]!.length - b[1]!.length
      ).at(-1);
    return mount?.[3]?.split(",").includes("emergency_ro") === true;
  }, false);
}

/** Decodes the octal escapes in a path from /proc/self/mounts, such as \040 for a space. */
function unescaped(path: string): string {
  return path.replace(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(parseInt(octal, 8)));
}

/**
 * Runs an optional change of files, and ignores EROFS. On a disk that has turned read-only, such as a worn SD card, the
 * stale files do no harm.
 */
export function unlessReadOnly(change: () => void): void {
  tolerating(["EROFS"], change);
}
