/**
 * Publishes the name of a sandboxed instance. Its worker can only read `run/`, so the agent creates the files. The
 * worker locks an empty file beside its own folder, but cannot write that file. The agent writes the
 * worker's pid, as the kernel reports it, into that file, and hard-links the file and the worker's socket into `run/`.
 * So callers of any version find the same two files as for any other instance.
 *
 * Turned down: the agent holding the lock, because names would end with the agent; and an inherited descriptor, which
 * the worker could reopen for writing through `/proc/self/fd`.
 */
import { closeSync, linkSync, lstatSync, openSync, renameSync, rmSync, type Stats } from "node:fs";
import { join } from "node:path";
import { CellError, tolerating } from "../../../base/mod.ts";
import { tryLockExclusive, unlessReadOnly } from "../../sys/mod.ts";
import { claimInstance, TRANSPORTS_OFFERED } from "./claim_name.ts";
import type { InstanceOrigin } from "./held_claim.ts";
import { home, runDirectory } from "../home_paths.ts";
import { formatInstanceId } from "./instance_id.ts";
import {
  isStillThere,
  type NamePaths,
  namePaths,
  recordOf,
  removeSocket,
  removeStaleFiles,
  signLock,
} from "./name_lock.ts";

/** The socket of a sandboxed worker in its own folder. */
export function ownSocket(folder: string): string {
  return join(folder, "socket");
}

/**
 * Returns the path of a sandboxed worker's lock file. The agent creates that file together with `folder`, the worker's
 * private folder.
 */
export function ownLock(folder: string): string {
  return `${folder}.lock`;
}

/** For the worker: takes its lock, and returns the open file. Throws ALREADY_EXISTS if another process has it. */
export function holdOwnLock(folder: string): number {
  const fd = openSync(ownLock(folder), "r");
  if (tryLockExclusive(fd)) return fd;
  closeSync(fd);
  throw new CellError("ALREADY_EXISTS", `locking ${ownLock(folder)}: another process has it`);
}

/** For the worker: whether callers find its lock, and a socket beside it. */
export function isNameShown(instance: string, lockFd: number): boolean {
  const { lock, socket } = pathsOf(instance);
  return isStillThere(lockFd, lock) && lstatSync(socket, { throwIfNoEntry: false }) !== undefined;
}

/** For the agent: publishes the lock of the worker `pid` as an instance's lock. Throws like `claimInstance`. */
export async function publishName(
  service: string,
  number: number,
  origin: InstanceOrigin,
  pid: number,
  folder: string,
): Promise<void> {
  const fd = openSync(ownLock(folder), "r+");
  try {
    signLock(fd, { pid, ...origin, transports: TRANSPORTS_OFFERED, stages: true });
    if (isStillThere(fd, pathsOf(formatInstanceId({ service, number })).lock)) return;
  } finally {
    closeSync(fd);
  }
  // The agent takes the instance's lock itself until the worker's lock file has replaced the agent's, so that no other
  // process can claim the name in between.
  const claim = await claimInstance(service, number, origin, pid);
  try {
    linkOver(ownLock(folder), pathsOf(claim.instance).lock, (found) => found.isFile());
  } finally {
    claim.release();
  }
}

/**
 * For the agent: publishes the socket of the worker `pid` as its instance's socket, if the worker holds the name and
 * listens. Throws FAILED_PRECONDITION if the file is not a socket, because a symlink could redirect callers to any
 * socket.
 */
export function showSocket(instance: string, pid: number, folder: string): void {
  const { lock, socket } = pathsOf(instance);
  if (recordOf(lock)?.pid !== pid) return;
  tolerating(["ENOENT"], () => linkOver(ownSocket(folder), socket, (found) => found.isSocket()));
}

/** For the agent: removes the published socket, so that no new callers reach the worker `pid`. */
export function hideSocket(instance: string, pid: number): void {
  const { lock, socket } = pathsOf(instance);
  if (recordOf(lock)?.pid === pid) unlessReadOnly(() => removeSocket(socket));
}

/**
 * For the agent: removes the files of an instance whose worker `pid` has ended. It does not test the lock, because any
 * sandbox can read the file and could have locked it since.
 */
export function withdrawName(instance: string, pid: number): void {
  const paths = pathsOf(instance);
  if (recordOf(paths.lock)?.pid === pid) removeStaleFiles(paths);
}

function pathsOf(instance: string): NamePaths {
  return namePaths(join(home(), "run"), instance);
}

/**
 * Atomically replaces `target` with a hard link to `source`. Checks the file's type after linking, because the worker
 * could replace the file between a check and the link.
 */
function linkOver(source: string, target: string, isRight: (found: Stats) => boolean): void {
  const draft = join(runDirectory(), ".link");
  rmSync(draft, { force: true });
  try {
    linkSync(source, draft);
    if (!isRight(lstatSync(draft))) {
      throw new CellError("FAILED_PRECONDITION", `showing ${source}: it is another kind of file`);
    }
    renameSync(draft, target);
  } finally {
    // `rename` leaves the draft in place if both names are links to the same file.
    rmSync(draft, { force: true });
  }
}
