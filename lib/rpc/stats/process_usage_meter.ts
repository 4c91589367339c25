import { MS, orElse } from "../../base/mod.ts";

/** How long a measurement is cached. */
const KEPT_MS = 500 * MS;

/** A process's use of one core and of the memory available to it, each from 0 to 1. */
export interface Usage {
  readonly cpu: number;
  readonly memory: number;
}

/** Measures this process's CPU and memory use, for callers that choose the least loaded instance. */
export class UsageMeter {
  private usage: Usage | undefined;
  private measuredAt = 0;
  private cpuMs = 0;

  /** Returns the current usage. The CPU figure is the average since the previous measurement. */
  now(): Usage {
    const now = performance.now();
    if (this.usage !== undefined && now - this.measuredAt < KEPT_MS) return this.usage;
    const { user, system } = process.cpuUsage();
    const cpuMs = (user + system) / 1000;
    // Reading it fails at the limit of open files.
    const usedBytes = orElse(() => process.memoryUsage.rss(), 0);
    this.usage = {
      cpu: Math.min(1, (cpuMs - this.cpuMs) / (now - this.measuredAt)),
      memory: usedBytes && usedBytes / (usedBytes + process.availableMemory()),
    };
    this.measuredAt = now;
    this.cpuMs = cpuMs;
    return this.usage;
  }
}
