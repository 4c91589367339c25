import { readFileSync } from "node:fs";
import { CellError } from "../base/mod.ts";
import { libc } from "./libc.ts";
import { systemCall } from "./system_call.ts";

/** Of libc's `cpu_set_t`: a bit for each of 1,024 processors. */
const MASK_BYTES = 128;

/** Lets other processes run that wait for this one's processor (sched_yield(2)); returns at once where none does. */
export function yieldProcessor(): void {
  libc().sched_yield();
}

/**
 * Moves this thread to another of the processors that it may use; it may use all of them again afterwards. False where that is
 * not possible: there is no other one, the system is not Linux, or the kernel refuses.
 */
export function leaveProcessor(): boolean {
  if (process.platform !== "linux") return false;
  let allowed: Uint8Array;
  try {
    allowed = affinity();
    setAffinity(without(allowed, currentProcessor()));
  } catch (error) {
    if (error instanceof CellError) return false;
    throw error;
  }
  // The kernel remembers a mask, and would keep the thread from processors that its control group is given later.
  setAffinity(new Uint8Array(MASK_BYTES).fill(0xff));
  if (affinity().some((bits, index) => bits !== allowed[index])) setAffinity(allowed);
  return true;
}

/** How many threads of the whole machine run or wait for a processor now; undefined where the system does not say. */
export function runnableThreads(): number | undefined {
  if (process.platform !== "linux") return undefined;
  let text: string;
  try {
    text = readFileSync("/proc/loadavg", "latin1");
  } catch {
    // A sandbox may hide the file.
    return undefined;
  }
  const count = /(\d+)\//.exec(text)?.[1];
  return count === undefined ? undefined : Number(count);
}

/** The number of the processor that this thread runs on. Linux only. */
export function currentProcessor(): number {
  const processor = new Uint32Array(1);
  systemCall("asking for this thread's processor", "getcpu", processor);
  return processor[0]!;
}

function affinity(): Uint8Array {
  const mask = new Uint8Array(MASK_BYTES);
  systemCall("asking which processors this thread may use", "sched_getaffinity", 0, MASK_BYTES, mask);
  return mask;
}

function setAffinity(mask: Uint8Array): void {
  systemCall("choosing this thread's processors", "sched_setaffinity", 0, MASK_BYTES, mask);
}

function without(mask: Uint8Array, processor: number): Uint8Array {
  return mask.map((bits, index) => index === processor >> 3 ? bits & ~(1 << (processor & 7)) : bits);
}
