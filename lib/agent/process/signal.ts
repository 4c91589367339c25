import { tolerating } from "../../base/mod.ts";
import { processEntry } from "../../host/sys/mod.ts";

/** Identifies a process by pid and start time, because pids are reused. */
export interface ProcessIdentity {
  readonly pid: number;
  /** See `ProcessEntry`; undefined where there is no table of processes. */
  readonly startTicks: number | undefined;
}

/** The process that has a pid now. */
export function identityOf(pid: number): ProcessIdentity {
  return { pid, startTicks: processEntry(pid)?.startTicks };
}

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
