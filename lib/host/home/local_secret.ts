import { constants, fstatSync, lstatSync, openSync, readSync, type Stats } from "node:fs";
import { join } from "node:path";
import { CellError, errorCode, orElse } from "../../base/mod.ts";
import { createFile, effectiveUserId, ownedFile } from "../sys/mod.ts";
import { home, keysDirectory, octal } from "./home_paths.ts";

const SECRET_BYTES = 32;
const FILE_NAME = "local.key";
const FILE_MODE = 0o600;
/**
 * The maximum number of attempts to create and read the file, which another process could remove between the two steps.
 */
const ATTEMPTS_MAX = 10;

/** A cached secret, with the inode and change time that its file had. */
interface Remembered {
  readonly secret: Uint8Array;
  readonly inode: number;
  readonly changedMs: number;
}

const remembered = new Map<string, Remembered>();

/**
 * Returns the secret that this user's processes share, from `keys/local.key` in the home. A process that proves that it
 * knows the secret may share memory with the others. The first call creates the file; racing processes get the same
 * secret. The value is cached until the file changes.
 *
 * Throws PERMISSION_DENIED if the file or a folder above it is open to others or belongs to another user, and
 * FAILED_PRECONDITION if the file is invalid or cannot be created.
 */
export function localSecret(): Uint8Array {
  const path = join(home(), "keys", FILE_NAME);
  const known = remembered.get(path);
  if (known !== undefined && isUnchanged(path, known)) return known.secret;
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    keysDirectory();
    const found = read(path);
    if (found !== undefined) {
      remembered.set(path, found);
      return found.secret;
    }
    make(path);
  }
  throw new CellError("FAILED_PRECONDITION", `making ${path}: something removes it as often as it is made`);
}

/** Makes the file, unless another process has. */
function make(path: string): void {
  try {
    createFile(path, crypto.getRandomValues(new Uint8Array(SECRET_BYTES)));
  } catch (error) {
    // The folder was removed meanwhile; the next attempt makes it again.
    if (errorCode((error as CellError).cause) !== "ENOENT") throw error;
  }
}

function isUnchanged(path: string, { inode, changedMs }: Remembered): boolean {
  // After an error the caller reads the file again, which reports the actual error.
  const found = orElse(() => lstatSync(path), undefined);
  return found?.ino === inode && found.ctimeMs === changedMs;
}

/** The secret in the file; undefined where there is none. */
function read(path: string): Remembered | undefined {
  let fd: number;
  try {
    // Do not follow a symlink, and do not block on a FIFO.
    fd = openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  } catch (error) {
    if (errorCode(error) === "ENOENT") return undefined;
    throw unreadable(path, error);
  }
  using _ = ownedFile(fd);
  const found = fstatSync(fd);
  check(path, found);
  const secret = new Uint8Array(SECRET_BYTES);
  if (readSync(fd, secret) !== SECRET_BYTES) throw refused(path, `${SECRET_BYTES} bytes`, "fewer");
  return { secret, inode: found.ino, changedMs: found.ctimeMs };
}

/** Throws unless the file has the type, owner, mode and size that `make` gives it. */
function check(path: string, found: Stats): void {
  if (!found.isFile()) throw refused(path, "a file", "something else");
  const uid = effectiveUserId();
  if (found.uid !== uid) throw refused(path, `a file of user ${uid}`, `one of user ${found.uid}`, "PERMISSION_DENIED");
  const mode = found.mode & 0o7777;
  if (mode !== FILE_MODE) throw refused(path, `mode ${octal(FILE_MODE)}`, octal(mode), "PERMISSION_DENIED");
  if (found.size !== SECRET_BYTES) throw refused(path, `${SECRET_BYTES} bytes`, `${found.size}`);
}

/** The error for a file that is there and cannot be opened. */
function unreadable(path: string, error: unknown): CellError {
  const code = errorCode(error);
  if (code === "ELOOP" || code === "EMLINK") return refused(path, "a file", "a symbolic link");
  if (code === "EACCES") {
    return refused(path, "a file that this user may read", "one that it may not", "PERMISSION_DENIED");
  }
  return new CellError("FAILED_PRECONDITION", `reading ${path}: ${String(error)}`, { cause: error });
}

function refused(
  path: string,
  expected: string,
  found: string,
  code: "FAILED_PRECONDITION" | "PERMISSION_DENIED" = "FAILED_PRECONDITION",
): CellError {
  return new CellError(
    code,
    `reading ${path}: expected ${expected}, found ${found}. Remove it: the next connection makes a new one.`,
  );
}
