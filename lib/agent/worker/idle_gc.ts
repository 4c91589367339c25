import type { InstanceLoad } from "../../service/agent_api/mod.ts";
import { MIB } from "../../base/mod.ts";

/** After so many heartbeats the memory that they left is given back: 2 ms in 5 minutes. */
const GC_BEATS = 60;
/** At this one the start is over, which leaves more than hours of heartbeats do. */
const FIRST_GC_BEAT = 2;
/** An instance with fewer calls is idle. Members of a store ask each other every second who they are. */
const IDLE_CALLS_PER_SECOND_MAX = 10;
/** Beside more than this, garbage of heartbeats is little, and calls wait longer for its collection: 0.3 s at 400 MB. */
const GC_BYTES_MAX = 64 * MIB;

/**
 * Whether an instance collects its garbage at this heartbeat, counted from 1. The runtime does so when there is much of it,
 * which takes hours with nothing but heartbeats: hundreds of idle instances would keep megabytes of it each.
 */
export function isIdleGcDue(
  beat: number,
  { callsPerSecond, memoryBytes }: Pick<InstanceLoad, "callsPerSecond" | "memoryBytes">,
): boolean {
  if (beat !== FIRST_GC_BEAT && beat % GC_BEATS !== 0) return false;
  return callsPerSecond < IDLE_CALLS_PER_SECOND_MAX && memoryBytes < GC_BYTES_MAX;
}
