import { accessSync, constants, openSync, readSync, type Stats, statSync } from "node:fs";
import { dirname } from "node:path";
import { attempting, CellError, errorCode, shellText } from "../base/mod.ts";
import { effectiveUserId, ownedFile } from "../host/sys/mod.ts";
import { notAState } from "./state_errors.ts";

/** The first bytes of a SQLite database. */
const MAGIC = "SQLite format 3\0";
const OWNER_WRITES = 0o200;
const OWNER_WRITES_AND_ENTERS = 0o300;

/**
 * Checks the folder of the state before SQLite opens it, since SQLite would silently open an unwritable database
 * read-only. Throws PERMISSION_DENIED or FAILED_PRECONDITION, with the path and advice.
 */
export function checkFolder(path: string): void {
  const folder = dirname(path);
  const found = statIfPresent(folder);
  if (found === undefined) {
    throw new CellError("FAILED_PRECONDITION", `opening ${path}: there is no folder ${folder}. Run cell init.`);
  }
  assertOwn(folder, found);
  assertWritable(folder, found, OWNER_WRITES_AND_ENTERS, `chmod u+rwx ${shellText(folder)}`);
}

/** Returns whether a state file exists at `path`. Throws if the file there cannot be a usable state. */
export function checkFile(path: string): "present" | "missing" {
  const found = statIfPresent(path);
  if (found === undefined) return "missing";
  if (!found.isFile()) throw notAState(path, "it is not a file");
  assertOwn(path, found);
  assertWritable(path, found, OWNER_WRITES, `chmod u+w ${shellText(path)}`);
  // Cell creates the file atomically, so a valid one is never empty.
  if (found.size === 0) throw notAState(path, "it is empty");
  if (found.size < MAGIC.length || beginningOf(path, MAGIC.length).toString("latin1") !== MAGIC) {
    throw notAState(path, "it is not a SQLite database");
  }
  return "present";
}

function statIfPresent(path: string): Stats | undefined {
  return attempting(`opening ${path}`, "PERMISSION_DENIED", () => statSync(path, { throwIfNoEntry: false }));
}

function assertOwn(path: string, { uid }: Stats): void {
  const own = effectiveUserId();
  if (uid === own) return;
  throw new CellError(
    "PERMISSION_DENIED",
    `opening ${path}: it belongs to the user with uid ${uid}, and this process acts as uid ${own}. ` +
      "Set CELL_HOME to a directory of your own.",
  );
}

/** Throws unless `path` is writable. It also checks the mode bits, so that root respects them too. */
function assertWritable(path: string, { mode }: Stats, bits: number, advice: string): void {
  try {
    accessSync(path, constants.R_OK | constants.W_OK);
    if ((mode & bits) === bits) return;
  } catch (error) {
    if (errorCode(error) === "EROFS") {
      throw new CellError(
        "FAILED_PRECONDITION",
        `opening ${path}: the file system is read-only. Mount it for writing, or set CELL_HOME to a directory elsewhere.`,
        { cause: error },
      );
    }
  }
  throw new CellError("FAILED_PRECONDITION", `opening ${path}: it may not be written. Allow it: ${advice}`);
}

/** Returns the first `length` bytes of a file. Zeros stand in for those that a shorter file lacks. */
export function beginningOf(path: string, length: number): Buffer {
  const fd = openSync(path, "r");
  using _ = ownedFile(fd);
  const bytes = Buffer.alloc(length);
  readSync(fd, bytes, 0, length, 0);
  return bytes;
}
