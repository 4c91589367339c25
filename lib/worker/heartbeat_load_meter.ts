import { SECOND } from "../base/mod.ts";
import type { InstanceLoad } from "../service/agent_api/mod.ts";
import { serverLatencySummary, type ServerStats } from "../rpc/mod.ts";
import { ownUsage } from "../host/sys/mod.ts";

/** Measures what an instance does between one heartbeat and the next. */
export class LoadMeter {
  #at = performance.now();
  #cpuMs = ownUsage().cpuMs;
  #calls = 0;

  /** Returns the load since the last call. `lateMs` is the delay of this measurement. */
  measure({ inFlight, calls, errors, methods }: ServerStats, lateMs: number): InstanceLoad {
    const now = performance.now();
    const elapsedMs = Math.max(1, now - this.#at);
    const { memoryBytes, cpuMs } = ownUsage();
    const usedMs = cpuMs - this.#cpuMs;
    const newCalls = calls - this.#calls;
    this.#at = now;
    this.#cpuMs = cpuMs;
    this.#calls = calls;
    return {
      inFlight,
      calls,
      errors,
      callsPerSecond: newCalls / (elapsedMs / SECOND),
      ...serverLatencySummary(methods),
      memoryBytes,
      cpuShare: usedMs / elapsedMs,
      eventLoopLagMs: Math.max(0, lateMs),
    };
  }
}
