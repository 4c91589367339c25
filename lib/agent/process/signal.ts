import { tolerating } from "../../base/mod.ts";
import { processEntry, type ProcessIdentity } from "../../host/sys/mod.ts";

/** Sends SIGTERM to a process, unless it has exited. */
export function askToEnd(process: ProcessIdentity): void {
  if (!isPidReused(process)) send(process.pid, "SIGTERM");
}

/**
 * Kills a worker's process group, whose id is the worker's pid. The kernel does not reuse an id while the group exists.
 * So if another process has the pid, the group is gone and nothing is killed.
 */
export function killGroup(leader: ProcessIdentity): void {
  if (!isPidReused(leader)) send(-leader.pid, "SIGKILL");
}

/** Whether another process has the pid by now. */
export function isPidReused({ pid, startTicks }: ProcessIdentity): boolean {
  const found = startTicks === undefined ? undefined : processEntry(pid);
  return found !== undefined && found.startTicks !== startTicks;
}

/** Sends a signal. Ignores a process that has exited or belongs to another user. */
export function send(pid: number, signal: NodeJS.Signals): void {
  tolerating(["ESRCH", "EPERM"], () => process.kill(pid, signal));
}
