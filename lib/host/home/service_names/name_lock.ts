import {
  closeSync,
  constants,
  fstatSync,
  ftruncateSync,
  lstatSync,
  openSync,
  readFileSync,
  readSync,
  rmSync,
  writeSync,
} from "node:fs";
import { join } from "node:path";
import { CellError, errorCode, isDiskFull, orElse, tolerating } from "../../../base/mod.ts";
import { carriesSandboxMark, tryLockExclusive, unlessReadOnly } from "../../sys/mod.ts";
import { home } from "../home_paths.ts";
import { ownFolder } from "../sandbox_environment.ts";

const LOCK_MODE = 0o600;
/** If a lock file is replaced this many times during one attempt to lock it, the name is reported as held. */
const REMOVALS_MAX = 100;
/** An upper bound on the size of a `LockRecord`. */
const RECORD_BYTES_MAX = 512;

const buffer = Buffer.allocUnsafe(RECORD_BYTES_MAX);

/** The paths of the socket and the lock file of a service name. */
export interface NamePaths {
  readonly socket: string;
  readonly lock: string;
}

/** The contents of a lock file: one line of JSON that describes the owner. */
export interface LockRecord {
  readonly pid: number;
  /** For a deployed instance: its schema's fingerprint and its release number. */
  readonly species?: string;
  readonly release?: number;
  /** The transports that the owner supports; absent for an old version that supports only sockets. */
  readonly transports?: readonly string[];
  /** An agent of Cell 0.4.0 starts no service of a stage while a lock lacks this. */
  readonly stages?: true | undefined;
  /** For the agent: whether its network is on; absent while it is starting. */
  readonly network?: boolean;
  /** The reason why the process serves nothing until its source file changes. */
  readonly broken?: string | undefined;
}

/** Returns the paths of the socket and the lock file for a valid service name or instance id. */
export function namePaths(runDirectory: string, id: string): NamePaths {
  return { socket: join(runDirectory, `${id}.sock`), lock: join(runDirectory, `${id}.lock`) };
}

/**
 * Opens and locks the file at `path`. Returns its descriptor (close it to unlock), "held" if another process has the
 * lock, or "missing" if the file does not exist and `absent` is "leave".
 *
 * If the lock is held, `whenHeld` is called with the descriptor before it is closed.
 *
 * An owner removes the file before unlocking it, so this function may lock a file that has just been unlinked. It then
 * retries with the file that is now at `path`.
 */
export function openLocked(
  path: string,
  absent: "create" | "leave",
  whenHeld: (fd: number) => void = () => {},
): number | "held" | "missing" {
  for (let removals = 0; removals < REMOVALS_MAX; removals++) {
    const fd = open(path, absent);
    if (fd === undefined) return "missing";
    let isOurs = false;
    try {
      if (!tryLockExclusive(fd)) {
        whenHeld(fd);
        return "held";
      }
      isOurs = isStillThere(fd, path);
      if (isOurs) return fd;
    } finally {
      if (!isOurs) closeSync(fd);
    }
  }
  return "held";
}

/**
 * Writes the owner's record into a lock file. It uses a single write, so a concurrent reader finds either the old or
 * the new record in the first line. Throws RESOURCE_EXHAUSTED on a full disk.
 */
export function signLock(fd: number, record: LockRecord): void {
  try {
    ftruncateSync(fd, writeSync(fd, `${JSON.stringify(record)}\n`, 0));
  } catch (error) {
    if (!isDiskFull(error)) throw error;
    const message = `writing a lock file: the disk of ${home()} is full. Make room and try again.`;
    throw new CellError("RESOURCE_EXHAUSTED", message, { cause: error });
  }
}

/** Reads the last owner's record from a lock file; undefined if there is none. */
export function recordOf(path: string): LockRecord | undefined {
  return orElse(() => parseRecord(readFileSync(path, "utf8")), undefined);
}

/** Like `recordOf`, for an open file. */
export function readRecord(fd: number): LockRecord | undefined {
  const length = readSync(fd, buffer, 0, RECORD_BYTES_MAX, 0);
  return parseRecord(buffer.toString("utf8", 0, length));
}

function parseRecord(text: string): LockRecord | undefined {
  const [line = ""] = text.split("\n", 1);
  const value: unknown = orElse(() => JSON.parse(line), undefined);
  if (typeof value !== "object" || value === null) return undefined;
  const { pid, species, release, transports, stages, network, broken } = value as { [field: string]: unknown };
  if (!isPositive(pid)) return undefined;
  return {
    pid,
    ...(typeof species === "string" ? { species } : {}),
    ...(isPositive(release) ? { release } : {}),
    ...(Array.isArray(transports) ? { transports: transports.map(String) } : {}),
    ...(stages === true ? { stages } : {}),
    ...(typeof network === "boolean" ? { network } : {}),
    ...(typeof broken === "string" ? { broken } : {}),
  };
}

function isPositive(value: unknown): value is number {
  return typeof value === "number" && Number.isSafeInteger(value) && value > 0;
}

/** Whether a process exists, whoever it belongs to. */
export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return errorCode(error) === "EPERM";
  }
}

/** Removes the socket and lock file of a crashed owner. The caller must hold the lock. Does nothing in a sandbox. */
export function removeStaleFiles(paths: NamePaths): void {
  if (ownFolder() !== undefined || carriesSandboxMark()) return;
  unlessReadOnly(() => {
    removeSocket(paths.socket);
    rmSync(paths.lock, { force: true });
  });
}

/** Removes a socket that nobody listens on any more. Throws FAILED_PRECONDITION when something else is in its place. */
export function removeSocket(path: string): void {
  tolerating(["ENOENT"], () => {
    if (!lstatSync(path).isSocket()) {
      throw new CellError(
        "FAILED_PRECONDITION",
        `listening at ${path}: something that is not a socket is there. Move it away.`,
      );
    }
    rmSync(path);
  });
}

function open(path: string, absent: "create" | "leave"): number | undefined {
  const access = absent === "leave" && ownFolder() !== undefined ? constants.O_RDONLY : constants.O_RDWR;
  const flags = access | constants.O_NOFOLLOW | (absent === "create" ? constants.O_CREAT : 0);
  try {
    return openSync(path, flags, LOCK_MODE);
  } catch (error) {
    if (absent === "leave") {
      if (errorCode(error) === "ENOENT") return undefined;
      // Open the lock file read-only if writing is forbidden, which is enough for a lookup. Read-write is tried first,
      // because NFS cannot lock a file that is open read-only.
      const isClosed = errorCode(error) === "EROFS" || (errorCode(error) === "EACCES" && carriesSandboxMark());
      if (isClosed) return openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW);
    }
    throw new CellError("FAILED_PRECONDITION", `opening the lock file ${path}: ${String(error)}`, { cause: error });
  }
}

/** Whether the open file is the one that others find at `path`. */
export function isStillThere(fd: number, path: string): boolean {
  const opened = fstatSync(fd);
  const found = tolerating(["ENOENT"], () => lstatSync(path));
  return found?.ino === opened.ino && found.dev === opened.dev;
}
