import { MS, SECOND } from "../../base/mod.ts";
import { listInstances } from "../discovery/mod.ts";
import { mergeProcesses, type ServiceProcess } from "./service_processes.ts";

/** The time between the two readings of a listing. The kernel's CPU-time resolution of 10 ms is 2 % of it. */
const MEASURE_MS = 500 * MS;

/**
 * Adds rates to the local processes that send no heartbeats, such as those of `cell run`, by reading their counters a
 * second time. Returns at once if there are none.
 */
export async function withMeasuredRates<T extends ServiceProcess>(processes: readonly T[]): Promise<T[]> {
  if (!processes.some(lacksRates)) return [...processes];
  await Bun.sleep(MEASURE_MS);
  return withRatesUntil(processes, mergeProcesses(await listInstances({ withinMs: MEASURE_MS }), []));
}

/** Fills in missing rates from the growth of the counters. A process that has ended or fallen silent gets none. */
export function withRatesUntil<T extends ServiceProcess>(
  processes: readonly T[],
  later: readonly ServiceProcess[],
): T[] {
  return processes.map((process) => {
    const next = later.find(({ instance, pid }) => instance === process.instance && pid === process.pid);
    if (next === undefined || !lacksRates(process)) return process;
    const grown = (key: "uptimeMs" | "calls" | "cpuMs"): number | null =>
      process[key] === null || next[key] === null ? null : next[key] - process[key];
    const passedMs = grown("uptimeMs");
    const calls = grown("calls");
    const cpuMs = grown("cpuMs");
    if (passedMs === null || passedMs <= 0 || calls === null) return process;
    return {
      ...process,
      callsPerSecond: calls * SECOND / passedMs,
      cpuShare: cpuMs === null ? null : cpuMs / passedMs,
    };
  });
}

function lacksRates({ calls, callsPerSecond }: ServiceProcess): boolean {
  return calls !== null && callsPerSecond === null;
}
