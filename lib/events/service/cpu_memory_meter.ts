import { availableParallelism, cpus } from "node:os";
import { SECOND } from "../../base/mod.ts";
import { machineMemory, memoryLimits, tightestMemory } from "../../host/sys/mod.ts";
import type { NodeResources } from "../core/mod.ts";

/** How long a measurement is cached. */
const FRESH_MS = 2 * SECOND;

/** Measures this machine's total and recently free cores and memory. */
export class CpuMemoryMeter {
  #last:
    | { readonly atMs: number; readonly idle: number; readonly all: number; readonly resources: NodeResources }
    | undefined;

  get resources(): NodeResources {
    const last = this.#last;
    const atMs = performance.now();
    if (last !== undefined && atMs - last.atMs < FRESH_MS) return last.resources;
    let idle = 0;
    let all = 0;
    for (const { times } of cpus()) {
      idle += times.idle;
      all += times.user + times.nice + times.sys + times.irq + times.idle;
    }
    const idleShare = last === undefined || all <= last.all ? 1 : (idle - last.idle) / (all - last.all);
    const cores = availableParallelism();
    const resources = {
      cores,
      memoryBytes: Math.min(machineMemory().bytes, ...memoryLimits().map(({ bytes }) => bytes)),
      freeCores: cores * Math.max(0, Math.min(1, idleShare)),
      freeBytes: Math.max(0, tightestMemory().availableBytes),
    };
    this.#last = { atMs, idle, all, resources };
    return resources;
  }
}
