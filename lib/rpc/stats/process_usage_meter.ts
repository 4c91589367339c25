import { MS } from "../../base/mod.ts";

/** A measurement is repeated after this time at the earliest. */
const KEPT_MS = 500 * MS;

/** Shares from 0 to 1: of one core, and of the memory that this process could have. */
export interface Usage {
  readonly cpu: number;
  readonly memory: number;
}

/** What this process uses, for callers that choose the least loaded instance. */
export class UsageMeter {
  private usage: Usage | undefined;
  private measuredAt = 0;
  private cpuMs = 0;

  /** The CPU's share is that since the measurement before. */
  now(): Usage {
    const now = performance.now();
    if (this.usage !== undefined && now - this.measuredAt < KEPT_MS) return this.usage;
    const { user, system } = process.cpuUsage();
    const cpuMs = (user + system) / 1000;
    const usedBytes = process.memoryUsage.rss();
    this.usage = {
      cpu: Math.min(1, (cpuMs - this.cpuMs) / (now - this.measuredAt)),
      memory: usedBytes / (usedBytes + process.availableMemory()),
    };
    this.measuredAt = now;
    this.cpuMs = cpuMs;
    return this.usage;
  }
}
