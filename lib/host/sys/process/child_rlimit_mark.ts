import { CellError } from "../../../base/mod.ts";
import { textIfReadable } from "../files/read_if_readable.ts";
import type { ProcessEntry } from "./process_table_entry.ts";
import { systemCall } from "../ffi/system_call.ts";

/** The number of the limit of real-time CPU. */
export const RLIMIT_RTTIME = 15;
const LIMIT_LINE = /^Max realtime timeout +\S+ +(\d+) /m;
/** Every pid of Linux fits into so many bits. */
export const PID_BITS = 22n;

/** A process, told from later ones with its pid. */
export type Start = Pick<ProcessEntry, "pid" | "startTicks">;

/**
 * Marks a child of this process, and all that it starts from now on, whatever becomes of their parents, sessions and variables.
 * The mark is a limit of real-time CPU of many thousand years. False if the child has a lower limit, or has ended.
 */
export function markStart(start: Start): boolean {
  // The soft limit may be the mark of a `ProcessTree` by now.
  if (hasMarkOf(start, start.pid)) return true;
  const limits = BigUint64Array.of(markOf(start), markOf(start));
  try {
    return systemCall(`marking pid ${start.pid}`, "prlimit64", start.pid, RLIMIT_RTTIME, limits) === 0;
  } catch (error) {
    if (error instanceof CellError) return false;
    throw error;
  }
}

/** Whether the process `pid` carries the mark of `start`; false if it has ended. */
export function hasMarkOf(start: Start, pid: number): boolean {
  return LIMIT_LINE.exec(textIfReadable(`/proc/${pid}/limits`) ?? "")?.[1] === String(markOf(start));
}

function markOf({ pid, startTicks }: Start): bigint {
  return (1n << 62n) - (BigInt(startTicks) << PID_BITS | BigInt(pid));
}
