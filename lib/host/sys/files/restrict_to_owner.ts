import { chmodSync, statSync } from "node:fs";
import { errorCode } from "../../../base/mod.ts";

/** The permission bits of the group and others, plus the setuid, setgid and sticky bits. */
const OTHERS_BITS = 0o7077;
const FOLDER_BITS = 0o700;
const FILE_BITS = 0o600;

/**
 * Removes all permissions of the group and others from a file or folder. Returns whether it had any; false if it does
 * not exist. Throws if chmod fails.
 */
export function restrictToOwner(path: string): boolean {
  const found = statSync(path, { throwIfNoEntry: false });
  if (found === undefined || (found.mode & OTHERS_BITS) === 0) return false;
  try {
    chmodSync(path, found.mode & (found.isDirectory() ? FOLDER_BITS : FILE_BITS));
    return true;
  } catch (error) {
    // The file may have just been deleted, as a database's WAL file is by its last user.
    if (errorCode(error) === "ENOENT") return false;
    throw error;
  }
}
