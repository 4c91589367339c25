import { chmodSync, statSync } from "node:fs";
import { errorCode } from "../../../base/mod.ts";

/** What a mode allows others than the owner, and to whom it gives the owner's or the group's rights. */
const OTHERS_BITS = 0o7077;
const FOLDER_BITS = 0o700;
const FILE_BITS = 0o600;

/**
 * Takes from a file or folder what others than its owner may do. Whether it was open to them; false where there is none.
 * Throws what the system says when its mode cannot be changed.
 */
export function restrictToOwner(path: string): boolean {
  const found = statSync(path, { throwIfNoEntry: false });
  if (found === undefined || (found.mode & OTHERS_BITS) === 0) return false;
  try {
    chmodSync(path, found.mode & (found.isDirectory() ? FOLDER_BITS : FILE_BITS));
    return true;
  } catch (error) {
    // A log of a database goes with the last process that uses it.
    if (errorCode(error) === "ENOENT") return false;
    throw error;
  }
}
