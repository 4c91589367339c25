import type { ServerStats } from "../call_conventions/mod.ts";

/** The busiest method's median and the slowest method's 99th percentile. Streams do not count; null without a call. */
export function serverLatencySummary(
  methods: ServerStats["methods"],
): { p50Micros: number | null; p99Micros: number | null } {
  const called = Object.values(methods).filter(({ calls, hasStreams }) => calls > 0 && !hasStreams);
  if (called.length === 0) return { p50Micros: null, p99Micros: null };
  const busiest = called.reduce((most, method) => method.calls > most.calls ? method : most);
  return { p50Micros: busiest.p50Micros, p99Micros: Math.max(...called.map(({ p99Micros }) => p99Micros)) };
}
