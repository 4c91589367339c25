import { SECOND } from "../../base/mod.ts";
import type { InstanceLoad } from "../../service/agent_api/mod.ts";
import { serverLatencySummary, type ServerStats } from "../../rpc/mod.ts";
import { privateMemoryBytes } from "../../host/sys/mod.ts";

const MICROS_PER_MS = 1000;

/** Measures what an instance does between one heartbeat and the next. */
export class LoadMeter {
  #at = performance.now();
  #cpu = process.cpuUsage();
  #calls = 0;

  /** The load since the last time; `lateMs` is how late this measurement is. */
  measure({ inFlight, calls, errors, methods }: ServerStats, lateMs: number): InstanceLoad {
    const now = performance.now();
    const elapsedMs = Math.max(1, now - this.#at);
    const cpu = process.cpuUsage();
    const usedMicros = cpu.user - this.#cpu.user + cpu.system - this.#cpu.system;
    const newCalls = calls - this.#calls;
    this.#at = now;
    this.#cpu = cpu;
    this.#calls = calls;
    return {
      inFlight,
      calls,
      errors,
      callsPerSecond: newCalls / (elapsedMs / SECOND),
      ...serverLatencySummary(methods),
      memoryBytes: privateMemoryBytes(),
      cpuShare: usedMicros / (elapsedMs * MICROS_PER_MS),
      eventLoopLagMs: Math.max(0, lateMs),
    };
  }
}
