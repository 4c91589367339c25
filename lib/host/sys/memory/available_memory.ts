import { totalmem } from "node:os";
import { join } from "node:path";
import { KIB } from "../../../base/mod.ts";
import { controlGroups } from "../process/own_cgroups.ts";
import { textIfReadable } from "../files/read_if_readable.ts";

/** Of a control group: the files with its limits and usage, and lines of `memory.stat`. */
const MEMORY_FILES = {
  1: {
    limit: "memory.limit_in_bytes",
    usage: "memory.usage_in_bytes",
    // Both count memory and swap space together.
    swapLimit: "memory.memsw.limit_in_bytes",
    swapUsage: "memory.memsw.usage_in_bytes",
    inactive: "total_inactive_file",
    active: "total_active_file",
    mapped: "total_mapped_file",
  },
  2: {
    limit: "memory.max",
    usage: "memory.current",
    swapLimit: "memory.swap.max",
    swapUsage: "memory.swap.current",
    inactive: "inactive_file",
    active: "active_file",
    mapped: "file_mapped",
  },
} as const;
/** Where a group says how many processes the kernel has ended in it for want of memory. */
const KILLS_FILES = { 1: "memory.oom_control", 2: "memory.events" } as const;
const UNLIMITED_BYTES = 2 ** 60;

/** Memory, and what is left of it. */
export interface Memory {
  readonly bytes: number;
  readonly availableBytes: number;
  /** Free swap space, which processes can have beside it. */
  readonly swapBytes: number;
  /** Whether it is a control group that has no more. */
  readonly isLimited: boolean;
}

/** The memory that this process can still have: the machine's, or what a container or a unit allows. */
export function tightestMemory(): Memory {
  return tightestOf(machineMemory(), memoryLimits());
}

/** Of a machine and of the limits that hold in it, what has least left. */
export function tightestOf(machine: Memory, limits: readonly Memory[]): Memory {
  return limits.reduce((least, one) => headroomIn(one) < headroomIn(least) ? one : least, machine);
}

/** What more processes can have of a memory, swap space included. */
export function headroomIn({ availableBytes, swapBytes }: Memory): number {
  return availableBytes + swapBytes;
}

/**
 * The memory of the machine. Available is what the kernel could hand out without swapping. Only Linux says so. What others call
 * free leaves out nearly all that they would hand out, so all of it is taken for available there.
 */
export function machineMemory(root = "/"): Memory {
  const bytes = totalmem();
  return { bytes, availableBytes: meminfo(root, "MemAvailable") ?? bytes, swapBytes: freeSwap(root), isLimited: false };
}

/** What control groups allow this process; none for those without a limit. */
export function memoryLimits(root?: string): Memory[] {
  return controlGroups("memory", root).flatMap(({ version, read }) => {
    const files = MEMORY_FILES[version];
    const bytes = Number(read(files.limit) ?? NaN);
    // Version 2 says "max" where there is no limit, version 1 a number that no machine has.
    if (!(bytes < UNLIMITED_BYTES)) return [];
    const usage = Number(read(files.usage) ?? 0);
    const stat = read("memory.stat");
    const [inactive = 0, active = 0, mapped = 0] = [files.inactive, files.active, files.mapped]
      .map((name) => figureIn(stat, name));
    // The kernel gives back the files that it keeps. Those that are mapped are programs that run.
    const cacheBytes = inactive + Math.max(0, active - mapped);
    const swapLeft = Number(read(files.swapLimit) ?? NaN) - Number(read(files.swapUsage) ?? 0) -
      (version === 1 ? bytes - usage : 0);
    return [{
      bytes,
      availableBytes: Math.max(0, bytes - usage + cacheBytes),
      swapBytes: Math.min(freeSwap(root), Number.isNaN(swapLeft) ? Infinity : Math.max(0, swapLeft)),
      isLimited: true,
    }];
  });
}

/** How many processes the kernel has ended for want of memory: in the control group of this one, or else on the machine. */
export function outOfMemoryKills(root?: string): number {
  for (const { version, read } of controlGroups("memory", root)) {
    const kills = figureIn(read(KILLS_FILES[version]), "oom_kill");
    if (kills !== undefined) return kills;
  }
  return figureIn(textIfReadable("/proc/vmstat"), "oom_kill") ?? 0;
}

function freeSwap(root = "/"): number {
  return meminfo(root, "SwapFree") ?? 0;
}

function meminfo(root: string, name: string): number | undefined {
  const [, kibibytes] =
    new RegExp(`^${name}:\\s+(\\d+) kB$`, "m").exec(textIfReadable(join(root, "proc/meminfo")) ?? "") ?? [];
  return kibibytes === undefined ? undefined : Number(kibibytes) * KIB;
}

function figureIn(text: string | undefined, name: string): number | undefined {
  const [, figure] = new RegExp(`^${name} (\\d+)$`, "m").exec(text ?? "") ?? [];
  return figure === undefined ? undefined : Number(figure);
}
