import { setPriority } from "node:os";
import { succeeds } from "../../../base/mod.ts";
import { namesIfReadable, textIfReadable } from "../files/read_if_readable.ts";

/** `isWorking` reads no more threads than this, and takes a larger tree as working. */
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
  const pids = [pid];
  let count = 0;
  for (const one of pids) {
    for (const thread of threadsOf(one)) {
      const read = (file: string): string => textIfReadable(`/proc/${one}/task/${thread}/${file}`) ?? "";
      if (++count > THREADS_MAX || /\) [RD] [^)]*$/.test(read("stat"))) return true;
      pids.push(...read("children").match(/\d+/g)?.map(Number) ?? []);
    }
  }
  return false;
}

function threadsOf(pid: number): number[] {
  return namesIfReadable(`/proc/${pid}/task`).map(Number);
}
