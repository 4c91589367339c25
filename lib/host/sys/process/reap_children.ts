import { errnoName, lastError } from "../ffi/errno.ts";
import { libc } from "../ffi/libc.ts";
import { WAIT_NOT } from "../ffi/platform_table.ts";

/** Any child, for waitpid(2). */
const ANY_CHILD = -1;

/** How a child ended. */
export interface ChildStatus {
  /** The exit code; null if a signal killed the child. */
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

/**
 * Reaps a child that the runtime does not know because it was started before `exec`. Returns its exit status, "running"
 * if it has not ended, or "foreign" if it is not, or no longer, a child.
 */
export function reapChild(pid: number): ChildStatus | "running" | "foreign" {
  const status = new Int32Array(1);
  const result = libc().waitpid(pid, new Uint8Array(status.buffer), WAIT_NOT);
  if (result === 0) return "running";
  if (result === pid) return decode(status[0]!);
  const errno = libc().errno();
  const name = errnoName(errno);
  if (name === "ECHILD") return "foreign";
  if (name === "EINTR") return "running";
  throw lastError(`asking how process ${pid} ended`, errno);
}

/**
 * Reaps all ended children of this process, and returns their number. Do not call it if the runtime has spawned
 * children: the runtime would never see them exit.
 */
export function reapChildren(): number {
  let count = 0;
  while (libc().waitpid(ANY_CHILD, new Uint8Array(Int32Array.BYTES_PER_ELEMENT), WAIT_NOT) > 0) count++;
  return count;
}

/**
 * Decodes a wait(2) status like the macros WIFEXITED, WEXITSTATUS and WTERMSIG, which use the same bits on every
 * platform.
 */
function decode(status: number): ChildStatus {
  const signal = status & 0x7f;
  if (signal === 0) return { code: (status >> 8) & 0xff, signal: null };
  const numbers: { [name: string]: number } = process.getBuiltinModule("node:os").constants.signals;
  const name = Object.keys(numbers).find((candidate) => numbers[candidate] === signal);
  return { code: null, signal: (name ?? `signal ${signal}`) as NodeJS.Signals };
}
