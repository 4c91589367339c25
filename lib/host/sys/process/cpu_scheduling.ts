import { getPriority } from "node:os";
import { CellError, tolerating } from "../../../base/mod.ts";
import { textIfReadable } from "../files/read_if_readable.ts";
import { libc } from "../ffi/libc.ts";
import { isMarkedAsSandboxed } from "../confinement/sandbox_mark.ts";
import { systemCall } from "../ffi/system_call.ts";

/** The size of libc's `cpu_set_t`: one bit for each of 1,024 processors. */
const MASK_BYTES = 128;
/** The shortest time slice that Linux grants. */
const SLICE_NS_MIN = 100_000;
const SCHED_ATTR_BYTES = 48;
const SCHED_FLAG_KEEP_POLICY = 8;

/** Yields the processor to other runnable processes (sched_yield(2)). Returns immediately if there are none. */
export function yieldProcessor(): void {
  libc().sched_yield();
}

/**
 * Migrates this thread to another allowed processor, then restores its affinity. Returns false if there is no other
 * processor, the system is not Linux, a seccomp filter might forbid it, or the kernel refuses.
 *
 * A `taskset -p` during the move is undone. Cell never pins a thread, because it does not know what else the machine
 * runs.
 */
export function leaveProcessor(): boolean {
  if (process.platform !== "linux" || mayHaveForeignFilter()) return false;
  const allowed = tolerating(CellError, affinity);
  const processor = tolerating(CellError, currentProcessor);
  if (allowed === undefined || processor === undefined || !trySetAffinity(without(allowed, processor))) return false;
  // Try the full mask first: a narrower one would keep the thread off processors that its control group gets later.
  trySetAffinity(new Uint8Array(MASK_BYTES).fill(0xff));
  const isRestored = tolerating(CellError, affinity)?.every((bits, index) => bits === allowed[index]);
  // The kernel refuses the old mask if the control group has lost all of its processors meanwhile.
  if (!isRestored) trySetAffinity(allowed);
  return true;
}

/**
 * Asks for short time slices, with which this thread runs sooner after it wakes. Its share of the processor stays the
 * same. This has no effect before Linux 6.12, or if a seccomp filter might forbid it.
 */
export function requestShortSlices(): void {
  if (process.platform !== "linux" || mayHaveForeignFilter()) return;
  const attributes = new Int32Array(SCHED_ATTR_BYTES / 4);
  attributes.set([SCHED_ATTR_BYTES, 0, SCHED_FLAG_KEEP_POLICY, 0, getPriority(), 0, SLICE_NS_MIN]);
  tolerating(CellError, () => systemCall("asking for short time slices", "sched_setattr", 0, attributes));
}

/** How many threads of the whole machine run or wait for a processor now; undefined where the system does not say. */
export function runnableThreads(): number | undefined {
  if (process.platform !== "linux") return undefined;
  const count = /(\d+)\//.exec(textIfReadable("/proc/loadavg") ?? "")?.[1];
  return count === undefined ? undefined : Number(count);
}

/** The number of the processor that this thread runs on. Linux only. */
export function currentProcessor(): number {
  const processor = new Uint32Array(1);
  systemCall("asking for this thread's processor", "getcpu", processor);
  return processor[0]!;
}

/**
 * Whether this thread may be under a seccomp filter other than the one of Cell's sandbox. Such a filter may kill the process
 * for a system call, and nobody can ask it beforehand. Linux before 5.9 does not count filters.
 */
function mayHaveForeignFilter(): boolean {
  const status = textIfReadable("/proc/thread-self/status");
  if (status === undefined) return true;
  if (!/^Seccomp:\s[^0]/m.test(status)) return false;
  return !(isMarkedAsSandboxed() && /^Seccomp_filters:\s1$/m.test(status));
}

function affinity(): Uint8Array {
  const mask = new Uint8Array(MASK_BYTES);
  systemCall("asking which processors this thread may use", "sched_getaffinity", 0, MASK_BYTES, mask);
  return mask;
}

/** Sets this thread's CPU affinity. Returns false if the kernel refuses. */
function trySetAffinity(mask: Uint8Array): boolean {
  const attempted = "choosing this thread's processors";
  return tolerating(CellError, () => systemCall(attempted, "sched_setaffinity", 0, MASK_BYTES, mask)) !== undefined;
}

function without(mask: Uint8Array, processor: number): Uint8Array {
  return mask.map((bits, index) => index === processor >> 3 ? bits & ~(1 << (processor & 7)) : bits);
}
