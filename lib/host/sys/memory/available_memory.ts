import { totalmem } from "node:os";
import { join } from "node:path";
import { KIB } from "../../../base/mod.ts";
import { controlGroups } from "../process/own_cgroups.ts";
import { textIfReadable } from "../files/read_if_readable.ts";

/** By cgroup version: the names of the files with memory limits and usage, and of the lines in `memory.stat`. */
const MEMORY_FILES = {
  1: {
    limit: "memory.limit_in_bytes",
    usage: "memory.usage_in_bytes",
    // In cgroup v1, the two `memsw` files count memory and swap space together.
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
/** By cgroup version: the file with the group's count of out-of-memory kills. */
const KILLS_FILES = { 1: "memory.oom_control", 2: "memory.events" } as const;
const UNLIMITED_BYTES = 2 ** 60;

/** The total and available memory of a machine or control group. */
export interface Memory {
  readonly bytes: number;
  readonly availableBytes: number;
  /** The free swap space, which is available in addition. */
  readonly swapBytes: number;
  /** Whether the figures come from a control group's limit and not from the machine. */
  readonly isLimited: boolean;
}

/**
 * Returns the memory figures that constrain a process most: the machine's, or those of its container or systemd unit.
 * Without `pid`, it is this process.
 */
export function tightestMemory(pid?: number): Memory {
  return tightestOf(machineMemory(), memoryLimits("/", pid));
}

/** Returns whichever of the machine and its limits has the least headroom. */
export function tightestOf(machine: Memory, limits: readonly Memory[]): Memory {
  return limits.reduce((least, one) => headroomIn(one) < headroomIn(least) ? one : least, machine);
}

/** Returns the available memory plus the free swap space. */
export function headroomIn({ availableBytes, swapBytes }: Memory): number {
  return availableBytes + swapBytes;
}

/**
 * Returns the machine's memory. Available memory is the amount that can be allocated without swapping, which only Linux
 * reports. The "free" figure of other systems is far too low, so all memory counts as available there.
 */
export function machineMemory(root = "/"): Memory {
  const bytes = totalmem();
  return { bytes, availableBytes: meminfo(root, "MemAvailable") ?? bytes, swapBytes: freeSwap(root), isLimited: false };
}

/** Returns the memory figures of each of a process's control groups that has a limit. */
export function memoryLimits(root?: string, pid?: number): Memory[] {
  return controlGroups("memory", root, pid).flatMap(({ version, read }) => {
    const files = MEMORY_FILES[version];
    const bytes = Number(read(files.limit) ?? NaN);
    // Version 2 says "max" where there is no limit, version 1 a number that no machine has.
    if (!(bytes < UNLIMITED_BYTES)) return [];
    const usage = Number(read(files.usage) ?? 0);
    const stat = read("memory.stat");
    const [inactive = 0, active = 0, mapped = 0] = [files.inactive, files.active, files.mapped]
      .map((name) => figureIn(stat, name));
    // The kernel can reclaim the page cache, except for mapped files, which belong to running programs.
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

/** Returns the number of out-of-memory kills in this process's control group, or else on the machine. */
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
