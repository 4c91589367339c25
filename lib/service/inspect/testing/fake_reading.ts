import type { ProcessReading } from "../../agent_api/mod.ts";
import type { Durations } from "../../../net/wire/mod.ts";
import { countersOf } from "../../server/final_counters.ts";

/** The calls of the method `greet` since a process started: by code, then by the upper bound of their bucket. */
export type FakeCalls = { [code: string]: { [upperMicros: number]: number } };

/** The facts of a reading that a test cares about. */
export interface FakeProcess {
  instance?: string;
  pid?: number;
  uptimeMs?: number;
  cpuMs?: number;
  caller?: string;
  method?: string;
}

/** A reading of hello@1, unless `process` says otherwise. */
export function fakeReading(calls: FakeCalls, process: FakeProcess = {}): ProcessReading {
  const { instance = "hello@1", pid = 7, uptimeMs = 60_000, cpuMs = 0, caller = "", method = "greet" } = process;
  const service = instance.split("@")[0]!;
  const outcomes = Object.entries(calls)
    .map(([code, buckets]) => ({ method, code, hasStreams: false, durations: durationsOf(buckets) }));
  const stats = { service, instance, uptimeMs, connections: 0, inFlight: 0, calls: 0, errors: 0, draining: false };
  const counters = countersOf({ ...stats, methods: {}, totals: { outcomes, callers: [] } });
  const { calls: all, errors } = counters;
  counters.totals!.callers.push({ service: caller, calls: all, errors, durations: durationsOf(calls["OK"] ?? {}) });
  return { service, instance, pid, cpuMs, memoryBytes: 1 << 20, counters };
}

/** The same reading from a worker of commit 5e40779, which has no buckets. */
export function withoutBuckets(reading: ProcessReading): ProcessReading {
  return { ...reading, counters: { ...reading.counters!, totals: null } };
}

function durationsOf(buckets: { [upperMicros: number]: number }): Durations {
  const upperMicros = Object.keys(buckets).map(Number);
  const counts = Object.values(buckets);
  return { upperMicros, counts, sumMicros: upperMicros.reduce((sum, upper, at) => sum + upper * counts[at]!, 0) };
}
