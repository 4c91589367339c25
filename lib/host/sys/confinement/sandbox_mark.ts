import { readlinkSync } from "node:fs";
import { orElse } from "../../../base/mod.ts";
import { lastError } from "../ffi/errno.ts";
import { textIfReadable } from "../files/read_if_readable.ts";
import { type Errno, openLibrary } from "../ffi/open_library.ts";
import { currentPlatform } from "../ffi/platform_table.ts";

/**
 * The two resource limits that store the number identifying a sandboxed process's service: `RLIMIT_LOCKS` and
 * `RLIMIT_RSS`. Linux has ignored both since 2.4.30.
 */
const MARK_LIMIT = { resource: 10, line: /^Max file locks +\S+ +(\d+) /m };
const COUNTER_LIMIT = { resource: 5, line: /^Max resident set +\S+ +(\d+) /m };
/**
 * The fixed sum of the two resource limits that store a sandbox's mark, so that lowering either is detected. For all
 * but one mark in millions, both are far above any real number of locks or bytes.
 */
const SUM = 2n ** 63n;

/** The mark of a sandboxed process, read from its resource limits. */
export interface SandboxMark {
  /**
   * The number that was passed to `markAsSandboxed`. Undefined if the process has changed one of the limits that store
   * it, or could not set it.
   */
  readonly mark: bigint | undefined;
}

let hasMarked = false;
let isProcOwn: boolean | undefined;

/**
 * Marks this process and its future descendants as sandboxed, with a number below 2^63. One resource limit stores the
 * mark, and another its difference from a fixed sum. A sandboxed process can lower a limit but never raise it, so it
 * can neither remove the mark nor forge another. Throws if the kernel refuses.
 */
export function markAsSandboxed(mark: bigint): void {
  const { prlimit, errno } = openLibrary<Errno & { prlimit(...args: [number, number, BigUint64Array, null]): number }>(
    currentPlatform().libraries,
    { prlimit: { args: ["int", "int", "ptr", "ptr"], returns: "int" } },
  );
  const lower = (pid: number, resource: number, value: bigint): boolean =>
    prlimit(pid, resource, BigUint64Array.of(value, value), null) === 0;
  // Also mark the init process of the pid namespace, because a worker can write into its memory. AppArmor may
  // refuse that, which is harmless if `markingCommand` has started the sandbox.
  const pids = process.ppid === 1 && textIfReadable("/proc/1/comm") === "bwrap\n" ? [0, 1] : [0];
  for (const pid of pids) {
    // A resource limit that is already below the wanted value keeps its value, so the mark is not stored. The process
    // still counts as sandboxed, and its ancestors identify its service.
    lower(pid, MARK_LIMIT.resource, mark);
    if (lower(pid, COUNTER_LIMIT.resource, SUM - mark)) continue;
    const error = lastError("marking this process as sandboxed", errno());
    if (limitsOf(pid === 0 ? "self" : pid)?.counter === undefined) throw error;
  }
  hasMarked = true;
}

/**
 * Returns the words that start a program with the mark of `markAsSandboxed`. There are none without util-linux's
 * prlimit, or if this process has lowered the two limits, since prlimit would fail to raise them.
 */
export function markingCommand(mark: bigint): string[] {
  const prlimit = Bun.which("prlimit");
  const own = limitsOf("self");
  if (prlimit === null || (own?.mark ?? own?.counter) !== undefined) return [];
  return [prlimit, `--locks=${mark}`, `--rss=${SUM - mark}`, "--"];
}

/** Whether this process has called `markAsSandboxed`. */
export function isMarkedAsSandboxed(): boolean {
  return hasMarked;
}

/**
 * Whether this process has set or inherited a sandbox mark. This works even in a child whose environment was cleared.
 */
export function carriesSandboxMark(): boolean {
  const { mark, counter } = limitsOf("self") ?? {};
  return mark !== undefined && counter !== undefined && mark + counter === SUM;
}

/**
 * Returns the mark of a sandboxed process; undefined for any other process. A process that has ended cannot be checked,
 * so it counts as sandboxed without a mark.
 *
 * `ulimit -m` alone does not count as a sandbox: the process must also have no_new_privs, which every sandbox sets. A
 * sandbox that this process was itself started in does not count either.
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

/** Returns the two hard limits of a process; an undefined field means "unlimited". */
function limitsOf(pid: number | "self"): { mark: bigint | undefined; counter: bigint | undefined } | undefined {
  const text = textIfReadable(`/proc/${pid}/limits`);
  // `/proc/PID/limits` is empty while the kernel is removing the process.
  if (!text) return undefined;
  const [mark, counter] = [MARK_LIMIT, COUNTER_LIMIT].map(({ line }) => {
    const digits = line.exec(text)?.[1];
    return digits === undefined ? undefined : BigInt(digits);
  });
  return { mark, counter };
}

/** Whether /proc exists and shows this process's pid namespace. Otherwise it cannot be used to look up a peer. */
function showsOwnNamespace(): boolean {
  return orElse(() => hasMarked || readlinkSync("/proc/self") === String(process.pid), false);
}
