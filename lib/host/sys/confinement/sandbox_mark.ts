import { readlinkSync } from "node:fs";
import { orElse } from "../../../base/mod.ts";
import { lastError } from "../ffi/errno.ts";
import { textIfReadable } from "../files/read_if_readable.ts";
import { type Errno, openLibrary } from "../ffi/open_library.ts";
import { currentPlatform } from "../ffi/platform_table.ts";

/** `RLIMIT_LOCKS` and `RLIMIT_RSS`. No kernel since Linux 2.4.30 looks at either. */
const MARK_LIMIT = { resource: 10, line: /^Max file locks +\S+ +(\d+) /m };
const COUNTER_LIMIT = { resource: 5, line: /^Max resident set +\S+ +(\d+) /m };
/** The two limits add up to this. Both are far above any real number of locks or bytes, but for one mark in millions. */
const SUM = 2n ** 63n;

/** The limits of a process in a sandbox. */
export interface SandboxMark {
  /** Undefined if the process has changed a limit, or could not set it. */
  readonly mark: bigint | undefined;
}

let hasMarked = false;
let isProcOwn: boolean | undefined;

/**
 * Marks this process and all that it will start as sandboxed, with a number below 2^63. A process in a sandbox can lower a
 * limit but never raise it. So it cannot get rid of the mark, and it cannot turn it into another one: one limit is the mark,
 * the other one its difference to a fixed sum. Throws when the kernel refuses.
 */
export function markAsSandboxed(mark: bigint): void {
  const { prlimit, errno } = openLibrary<Errno & { prlimit(...args: [number, number, BigUint64Array, null]): number }>(
    currentPlatform().libraries,
    { prlimit: { args: ["int", "int", "ptr", "ptr"], returns: "int" } },
  );
  const lower = (pid: number, resource: number, value: bigint): boolean =>
    prlimit(pid, resource, BigUint64Array.of(value, value), null) === 0;
  // The first process of a pid namespace is in the sandbox, too, and a worker can write into its memory.
  const pids = process.ppid === 1 && textIfReadable("/proc/1/comm") === "bwrap\n" ? [0, 1] : [0];
  for (const pid of pids) {
    // A limit that is lower already stays. The process then counts as sandboxed, and its parents tell its service.
    lower(pid, MARK_LIMIT.resource, mark);
    if (lower(pid, COUNTER_LIMIT.resource, SUM - mark)) continue;
    const error = lastError("marking this process as sandboxed", errno());
    if (limitsOf(pid === 0 ? "self" : pid)?.counter === undefined) throw error;
  }
  hasMarked = true;
}

/** Whether this process has called `markAsSandboxed`. */
export function isMarkedAsSandboxed(): boolean {
  return hasMarked;
}

/** Whether this process has the mark, its own or an inherited one. A child may have lost all variables that would tell. */
export function carriesSandboxMark(): boolean {
  const { mark, counter } = limitsOf("self") ?? {};
  return mark !== undefined && counter !== undefined && mark + counter === SUM;
}

/**
 * The mark of a sandboxed process; undefined for any other. A process that has ended may have been anything, so it counts as
 * sandboxed without a mark.
 *
 * `ulimit -m` alone makes no sandbox: the process must also be barred from gaining privileges, as every sandbox bars it. Nor
 * does a sandbox count that this process was started in.
 */
export function sandboxMarkOf(pid: number): SandboxMark | undefined {
  if (!(isProcOwn ??= showsOwnNamespace())) return undefined;
  const limits = limitsOf(pid);
  if (limits === undefined) return { mark: undefined };
  const { mark, counter } = limits;
  if (counter === undefined || /^NoNewPrivs:\s0$/m.test(textIfReadable(`/proc/${pid}/status`) ?? "")) return undefined;
  const own = hasMarked ? undefined : limitsOf("self");
  if (own?.counter === counter && own.mark === mark) return undefined;
  return { mark: mark !== undefined && mark + counter === SUM ? mark : undefined };
}

/** The hard limits; undefined stands for "unlimited". */
function limitsOf(pid: number | "self"): { mark: bigint | undefined; counter: bigint | undefined } | undefined {
  const text = textIfReadable(`/proc/${pid}/limits`);
  // The file of a process that is being removed is empty.
  if (!text) return undefined;
  const [mark, counter] = [MARK_LIMIT, COUNTER_LIMIT].map(({ line }) => {
    const digits = line.exec(text)?.[1];
    return digits === undefined ? undefined : BigInt(digits);
  });
  return { mark, counter };
}

/** False without /proc, and where it shows the pids of another namespace: it then says nothing of a peer. */
function showsOwnNamespace(): boolean {
  return orElse(() => hasMarked || readlinkSync("/proc/self") === String(process.pid), false);
}
