import { CellError, tolerating } from "../../../base/mod.ts";
import { textIfReadable } from "../files/read_if_readable.ts";
import type { ProcessEntry } from "./process_table_entry.ts";
import { systemCall } from "../ffi/system_call.ts";

/** The setrlimit(2) resource number for real-time CPU time. */
export const RLIMIT_RTTIME = 15;
const LIMIT_LINE = /^Max realtime timeout +\S+ +(\d+) /m;
/** The number of bits that hold any Linux pid. */
export const PID_BITS = 22n;

/** Identifies a process by pid and start time, which stays unique when the pid is reused. */
export type Start = Pick<ProcessEntry, "pid" | "startTicks">;

/**
 * Marks a child process and its future descendants. The mark survives changes of parent, session and environment,
 * because it is stored as a real-time CPU limit of many thousand years. Returns false if the child has a lower limit or
 * has ended.
 */
export function markStart(start: Start): boolean {
  // Do not set the limits again: the soft limit may hold the mark of a `ProcessTree` by now.
  if (hasMarkOf(start, start.pid)) return true;
  const limits = BigUint64Array.of(markOf(start), markOf(start));
  const attempted = `marking pid ${start.pid}`;
  return tolerating(CellError, () => systemCall(attempted, "prlimit64", start.pid, RLIMIT_RTTIME, limits)) === 0;
}

/** Whether the process `pid` carries the mark of `start`; false if it has ended. */
export function hasMarkOf(start: Start, pid: number): boolean {
  return LIMIT_LINE.exec(textIfReadable(`/proc/${pid}/limits`) ?? "")?.[1] === String(markOf(start));
}

function markOf({ pid, startTicks }: Start): bigint {
  return (1n << 62n) - (BigInt(startTicks) << PID_BITS | BigInt(pid));
}
