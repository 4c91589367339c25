import type { InstanceLoad } from "../service/agent_api/mod.ts";
import { MIB } from "../base/mod.ts";

/** An idle instance collects garbage after this many heartbeats. That costs 2 ms every 5 minutes. */
const GC_BEATS = 60;
/**
 * The number of the heartbeat at which an idle worker first collects garbage. Start-up is over by then, and leaves more
 * garbage than hours of heartbeats.
 */
const FIRST_GC_BEAT = 2;
/**
 * An instance with fewer calls per second counts as idle. This allows for store members, which poll each other every
 * second.
 */
const IDLE_CALLS_PER_SECOND_MAX = 10;
/**
 * An instance with more memory skips the idle garbage collection, which would gain little and pause calls: 0.3 s at 400
 * MB.
 */
const GC_BYTES_MAX = 64 * MIB;

/**
 * Whether an instance should collect garbage at this heartbeat, counted from 1. With only heartbeats, the runtime would
 * wait for hours, and hundreds of idle instances would each hold megabytes of garbage.
 */
export function isIdleGcDue(
  beat: number,
  { callsPerSecond, memoryBytes }: Pick<InstanceLoad, "callsPerSecond" | "memoryBytes">,
): boolean {
  if (beat !== FIRST_GC_BEAT && beat % GC_BEATS !== 0) return false;
  return callsPerSecond < IDLE_CALLS_PER_SECOND_MAX && memoryBytes < GC_BYTES_MAX;
}
