import { constants, fstatSync, openSync, readFileSync, type Stats } from "node:fs";
import { CellError, errorCode, shellText } from "../../base/mod.ts";
import { octal } from "../../host/home/mod.ts";
import { effectiveUserId, ownedFile } from "../../host/sys/mod.ts";

const FILE_MODE = 0o600;
/** The permission bits that a key file must not have, so that no other user can read or change the key. */
const FORBIDDEN_BITS = 0o077;

const { O_NOFOLLOW, O_NONBLOCK, O_RDONLY } = constants;

/**
 * Reads a key file; undefined if it does not exist. Throws PERMISSION_DENIED if others can access it or it belongs to
 * another user, and FAILED_PRECONDITION if it is not a regular file or exceeds `bytesMax`.
 */
export function readKeyFile(path: string, bytesMax: number): Uint8Array | undefined {
  let fd: number;
  try {
    // Do not follow a symlink, and do not block on a FIFO.
    fd = openSync(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK);
  } catch (error) {
    if (errorCode(error) === "ENOENT") return undefined;
    throw unreadable(path, error);
  }
  using _ = ownedFile(fd);
  assertSafe(path, fstatSync(fd), bytesMax);
  return new Uint8Array(readFileSync(fd));
}

/** Checks the file's type, owner, mode and size. */
function assertSafe(path: string, found: Stats, bytesMax: number): void {
  if (!found.isFile()) throw unusable(path, "expected a file, found something else. Move it away.");
  const uid = effectiveUserId();
  if (found.uid !== uid) throw denied(path, `it belongs to user ${found.uid} and this process acts as user ${uid}.`);
  if ((found.mode & FORBIDDEN_BITS) !== 0) {
    const why = `its mode ${octal(found.mode & 0o777)} lets other users access this node's key`;
    const advice = "If somebody may have read it, let this node be revoked and join again.";
    throw denied(path, `${why}. Expected ${octal(FILE_MODE)}: run chmod 600 ${shellText(path)}. ${advice}`);
  }
  if (found.size > bytesMax) {
    throw unusable(path, `expected at most ${bytesMax} bytes, found ${found.size}. Move it away.`);
  }
}

function unreadable(path: string, error: unknown): CellError {
  switch (errorCode(error)) {
    case "ELOOP":
    case "EMLINK":
      return unusable(path, "expected a file, found a symbolic link. Put the file itself there.");
    case "EACCES":
      return denied(path, "this user may not read it.");
    default:
      return unusable(path, String(error), error);
  }
}

function unusable(path: string, why: string, cause?: unknown): CellError {
  return new CellError("FAILED_PRECONDITION", `reading ${path}: ${why}`, { cause });
}

function denied(path: string, why: string): CellError {
  return new CellError("PERMISSION_DENIED", `reading ${path}: ${why}`);
}
