import { readlinkSync, realpathSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { orElse } from "../../base/mod.ts";
import { isAlive } from "../../host/home/mod.ts";
import { SANDBOXES_FOLDER } from "../../host/sandbox/mod.ts";
import {
  allPids,
  commandOf,
  environmentOf,
  namesIfReadable,
  type ProcessEntry,
  processEntry,
  type ProcessIdentity,
} from "../../host/sys/mod.ts";
import { INSTANCE_VARIABLE } from "./worker_environment.ts";

/** An instance's worker, or a process that the worker has started. */
export interface InstanceProcess extends ProcessEntry {
  /** The instance, as SERVICE@NUMBER. */
  readonly instance: string;
  readonly command: readonly string[];
}

/** Whether the process that had `pid` and `startTicks` still runs; without `startTicks` whether any has the pid. */
export function isRunning({ pid, startTicks }: ProcessIdentity): boolean {
  if (!isAlive(pid)) return false;
  const entry = processEntry(pid);
  return entry === undefined || !entry.isZombie && (startTicks === undefined || entry.startTicks === startTicks);
}

/**
 * Whether a process may be the worker of an instance. True if its environment is unreadable: it then has exited or is
 * another user's, and cannot be harmed.
 */
export function mayBeWorkerOf(instance: string, pid: number): boolean {
  const variables = environmentOf(pid);
  return variables.length === 0 || variables.includes(`${INSTANCE_VARIABLE}=${instance}`);
}

/**
 * Whether a process holds a lock of this home that is no longer in `run/`, because the folder was emptied or replaced.
 * `file` is the lock's name. False if the process cannot be inspected.
 */
export function holdsLostLock(pid: number, home: string, file: string): boolean {
  const run = join(orElse(() => realpathSync(home), home), "run");
  const open = openPaths(pid);
  if (open.includes(`${join(run, file)} (deleted)`)) return true;
  // A sandboxed worker has its lock open under another name, and closes it when it drains.
  if (open.some((path) => basename(dirname(path)) === SANDBOXES_FOLDER && /\.lock( \(deleted\))?$/.test(path))) {
    return isOfHome(pid, home);
  }
  return open.some((path) => basename(path) === file && dirname(path) !== run) && isOfHome(pid, home);
}

/** Every process of this user that carries an instance's name and this home in its environment. */
export function instanceProcesses(home: string): InstanceProcess[] {
  return allPids().flatMap((pid) => {
    if (pid === process.pid) return [];
    if (!isOfHome(pid, home)) return [];
    const instance = environmentOf(pid).find((text) => text.startsWith(`${INSTANCE_VARIABLE}=`));
    const entry = processEntry(pid);
    if (instance === undefined || entry === undefined) return [];
    return [{ ...entry, instance: instance.slice(INSTANCE_VARIABLE.length + 1), command: commandOf(pid) }];
  });
}

/** Whether a process was started with this `$CELL_HOME`. */
function isOfHome(pid: number, home: string): boolean {
  return environmentOf(pid).includes(`CELL_HOME=${home}`);
}

/** The files that a process has open, by the paths that they have now. */
function openPaths(pid: number): string[] {
  const folder = `/proc/${pid}/fd`;
  return namesIfReadable(folder).map((fd) => orElse(() => readlinkSync(`${folder}/${fd}`), ""));
}
