import { dlopen } from "bun:ffi";
import { readdirSync, readFileSync } from "node:fs";
import { textIfReadable } from "../../lib/host/sys/mod.ts";

/** Clock ticks of /proc/PID/stat per second: what Linux reports to user space on every architecture. */
const TICKS_PER_SECOND = 100;

/** What a process and its descendants have used so far. */
export interface ProcessCosts {
  /** Private memory: RssAnon of /proc/PID/status. */
  privateBytes: number;
  /** User and system time. */
  cpuMs: number;
  /** By thread, how often it gave up or lost its processor: once per wake-up at least. */
  contextSwitches: Map<number, number>;
}

/** Reads /proc, so Linux only. */
export function readCosts(pid: number): ProcessCosts {
  const costs = readOwnCosts(pid);
  for (const child of children(pid)) {
    const more = readCosts(child);
    costs.privateBytes += more.privateBytes;
    costs.cpuMs += more.cpuMs;
    for (const [thread, count] of more.contextSwitches) costs.contextSwitches.set(thread, count);
  }
  return costs;
}

/** Context switches between two readings; those of threads that ended in between are lost. */
export function contextSwitchesSince(before: ProcessCosts, now: ProcessCosts): number {
  let sum = 0;
  for (const [thread, count] of now.contextSwitches) sum += count - (before.contextSwitches.get(thread) ?? 0);
  return sum;
}

/** The same without the descendants. */
export function readOwnCosts(pid: number): ProcessCosts {
  const status = readFileSync(`/proc/${pid}/status`, "utf8");
  const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
  // The second field is the program's name in parentheses and may hold anything; utime and stime are fields 14 and 15.
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  const contextSwitches = new Map<number, number>();
  for (const thread of readdirSync(`/proc/${pid}/task`)) {
    const text = textIfReadable(`/proc/${pid}/task/${thread}/status`);
    // The runtime ends its compiler threads when they are idle.
    if (text === undefined) continue;
    const count = numberOf(text, "voluntary_ctxt_switches") + numberOf(text, "nonvoluntary_ctxt_switches");
    contextSwitches.set(Number(thread), count);
  }
  return {
    privateBytes: numberOf(status, "RssAnon") * 1024,
    cpuMs: ((Number(fields[11]) + Number(fields[12])) * 1000) / TICKS_PER_SECOND,
    contextSwitches,
  };
}

/** Makes a function that reads the CPU time of a process to the microsecond; `cpuMs` counts in steps of 10 ms. Needs glibc. */
export function cpuClockOf(pid: number): () => number {
  const { clock_getcpuclockid, clock_gettime } = dlopen("libc.so.6", {
    clock_getcpuclockid: { args: ["int", "ptr"], returns: "int" },
    clock_gettime: { args: ["int", "ptr"], returns: "int" },
  }).symbols;
  const clock = new Int32Array(1);
  const time = new BigInt64Array(2);
  return () => {
    if (clock_getcpuclockid(pid, clock) !== 0 || clock_gettime(clock[0]!, time) !== 0) {
      throw new Error(`reading the CPU time of process ${pid}: it has ended`);
    }
    return Number(time[0]) * 1000 + Number(time[1]) / 1e6;
  };
}

function numberOf(status: string, field: string): number {
  return Number(new RegExp(`^${field}:\\s*(\\d+)`, "m").exec(status)?.[1] ?? Number.NaN);
}

function children(pid: number): number[] {
  return readdirSync(`/proc/${pid}/task`).flatMap((thread) =>
    textIfReadable(`/proc/${pid}/task/${thread}/children`)?.split(" ").filter(Boolean).map(Number) ?? []
  );
}

/** These processes and all their descendants, each once. */
export function withDescendants(pids: readonly number[]): number[] {
  return [...new Set(pids.flatMap((pid) => [pid, ...withDescendants(children(pid))]))];
}
