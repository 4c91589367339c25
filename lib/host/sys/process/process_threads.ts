import { setPriority } from "node:os";
import { succeeds, sum } from "../../../base/mod.ts";
import { namesIfReadable, textIfReadable } from "../files/read_if_readable.ts";
import { processEntry } from "./process_table_entry.ts";

/** The maximum number of threads that are read. `isWorking` takes a larger tree as working. */
const THREADS_MAX = 256;

/** Sets the nice value of a process. Returns false if it has ended, or if this user may not set that value. */
export function setNice(pid: number, nice: number): boolean {
  if (!succeeds(() => setPriority(pid, nice))) return false;
  // Linux has a value for each thread. A thread may end meanwhile.
  for (const thread of threadsOf(pid)) succeeds(() => setPriority(thread, nice));
  return true;
}

/**
 * Whether a thread of a process or of its descendants runs, or waits for a processor or a disk, at this moment. Always
 * false outside of Linux.
 */
export function isWorking(pid: number): boolean {
  return treeThreads(pid).some(({ folder }, index) =>
    index >= THREADS_MAX || /\) [RD] [^)]*$/.test(textIfReadable(`${folder}/stat`) ?? "")
  );
}

/** The CPU time of a process and its descendants, including those that have ended. Always 0 outside of Linux. */
export function treeCpuMs(pid: number): number {
  const pids = new Set(treeThreads(pid).take(THREADS_MAX).map((thread) => thread.pid));
  return sum([...pids].flatMap((one) => processEntry(one) ?? []).map((entry) => entry.cpuMs + entry.childrenCpuMs));
}

function* treeThreads(root: number): Generator<{ readonly pid: number; readonly folder: string }> {
  const pids = [root];
  for (const pid of pids) {
    for (const thread of threadsOf(pid)) {
      const folder = `/proc/${pid}/task/${thread}`;
      yield { pid, folder };
      pids.push(...textIfReadable(`${folder}/children`)?.match(/\d+/g)?.map(Number) ?? []);
    }
  }
}

function threadsOf(pid: number): number[] {
  return namesIfReadable(`/proc/${pid}/task`).map(Number);
}
