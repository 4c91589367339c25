import { readFileSync, realpathSync, unlinkSync } from "node:fs";
import { join } from "node:path";
import { errorCode, tolerating } from "../../../base/mod.ts";

/** No file has this name. */
const NOBODY = ".no-such-file";

/**
 * Whether a folder lies on a disk that takes no changes: it was mounted so, or it turned so after an error. A file is removed
 * there that does not exist, which changes nothing, and which a read-only disk refuses before it looks for the file.
 */
export function isReadOnly(folder: string): boolean {
  try {
    unlinkSync(join(folder, NOBODY));
    return false;
  } catch (error) {
    return errorCode(error) === "EROFS" || hasGivenUp(folder);
  }
}

/** Newer kernels leave an ext4 mounted for writing after an error, refuse every change, and say so among its options. */
function hasGivenUp(folder: string): boolean {
  try {
    const path = `${realpathSync(folder)}/`;
    // Of the mounts above the folder, the innermost one holds it.
    const mount = readFileSync("/proc/self/mounts", "utf8").split("\n").map((line) => line.split(" "))
      .filter(([, point]) => point !== undefined && path.startsWith(join(unescaped(point), "/"))).sort((a, b) =>
        a[1]!.length - b[1]!.length
      ).at(-1);
    return mount?.[3]?.split(",").includes("emergency_ro") === true;
  } catch {
    return false;
  }
}

/** The kernel writes a space in a path as \040. */
function unescaped(path: string): string {
  return path.replace(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(parseInt(octal, 8)));
}

/**
 * Changes files that may as well stay as they are. A disk that has turned read-only, as a worn card does, is no reason to
 * fail: whatever it keeps was there for others, who find nobody behind it.
 */
export function unlessReadOnly(change: () => void): void {
  tolerating(["EROFS"], change);
}
