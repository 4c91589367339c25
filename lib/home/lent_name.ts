/**
 * The name of a sandboxed instance. Its worker can only read `run/`, so the agent makes the files: it signs the lock with
 * the pid that the kernel names, and links the socket from the worker's own folder. Callers of any version find the same two
 * files as for every other instance.
 *
 * The lock passes without a gap. The agent turns its exclusive lock into a shared one, the worker takes a shared one too, and
 * the agent closes its own. Callers try the exclusive lock, so the name is held for them while either has it.
 */
import { closeSync, constants, linkSync, lstatSync, openSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { CellError, errorCode } from "../base/mod.ts";
import { tryLockShared } from "../sys/mod.ts";
import { claimInstance } from "./claim.ts";
import type { InstanceOrigin } from "./held_claim.ts";
import { home, runDirectory } from "./home.ts";
import { formatInstanceId } from "./instance_id.ts";
import { isStillThere, namePaths, readRecord } from "./name_lock.ts";

/** The socket of a sandboxed worker in its own folder. */
export function ownSocket(folder: string): string {
  return join(folder, "socket");
}

/**
 * For the agent: takes an instance's name for the worker `pid`. Returns the open lock, which the agent closes once the worker
 * has borrowed it. Throws like `claimInstance`.
 */
export async function lendName(service: string, number: number, origin: InstanceOrigin, pid: number): Promise<number> {
  const claim = await claimInstance(service, number, origin, pid);
  if (tryLockShared(claim.lockFd)) return claim.lockFd;
  claim.release();
  throw new CellError("UNAVAILABLE", `lending the name ${formatInstanceId({ service, number })}: its lock is busy`);
}

/** For the worker: shares the lock that the agent has signed with `pid`. Undefined if the agent has let go of it already. */
export function borrowName(instance: string, pid: number): number | undefined {
  const { lock } = namePaths(join(home(), "run"), instance);
  let fd: number;
  try {
    fd = openSync(lock, constants.O_RDONLY | constants.O_NOFOLLOW);
  } catch (error) {
    if (errorCode(error) === "ENOENT") return undefined;
    throw error;
  }
  if (tryLockShared(fd) && isStillThere(fd, lock) && readRecord(fd)?.pid === pid) return fd;
  closeSync(fd);
  return undefined;
}

/** For the worker: whether callers find its lock, and a socket beside it. */
export function isNameShown(instance: string, lockFd: number): boolean {
  const { lock, socket } = namePaths(join(home(), "run"), instance);
  return isStillThere(lockFd, lock) && lstatSync(socket, { throwIfNoEntry: false }) !== undefined;
}

/**
 * For the agent: makes the socket in a worker's own folder that of `instance`. It is a hard link, checked after it was made:
 * a symbolic link of the worker could lead callers to any socket. Nothing happens while the worker does not listen.
 */
export function showSocket(instance: string, folder: string): void {
  const { socket } = namePaths(runDirectory(), instance);
  const draft = join(runDirectory(), `.${instance}.link`);
  rmSync(draft, { force: true });
  try {
    linkSync(ownSocket(folder), draft);
    if (!lstatSync(draft).isSocket()) {
      throw new CellError("FAILED_PRECONDITION", `showing the socket of ${instance}: its file is no socket`);
    }
    renameSync(draft, socket);
  } catch (error) {
    if (errorCode(error) !== "ENOENT") throw error;
  } finally {
    // Renaming does nothing where both names are of one file.
    rmSync(draft, { force: true });
  }
}
