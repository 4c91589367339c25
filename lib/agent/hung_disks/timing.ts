/** When a silent disk costs the agent its place, and when it counts as hung. */
import { MS, SECOND } from "../../base/mod.ts";

/** The interval at which the main thread shows that it runs, and the watchdog looks. */
export const BEAT_MS: number = 150 * MS;
/** A disk that is silent for this long counts as hung. A sleeping drive spins up sooner. */
export const HUNG_MS: number = 10 * SECOND;
/** The longest stall of the main thread. Within 2.5 s of its beginning, the next agent has to renew the leases. */
const STALL_MS_MAX = 600 * MS;
/** The same while a disk is avoided. It is longer, because nothing shows that this disk is the cause. */
const AVOIDED_STALL_MS_MAX = 5 * SECOND;

/** What the watchdog knows about a disk that has not answered. */
export interface DiskFacts {
  /** A "slow" disk may block the agent until it counts as hung, and "avoided" is among `hungDisks`. */
  readonly kind: "ordinary" | "slow" | "avoided";
  readonly silentMs: number;
}

/** Whether an agent whose main thread has stood still for `stalledMs` has to give way because of this disk. */
export function mustReplace({ kind, silentMs }: DiskFacts, stalledMs: number): boolean {
  if (kind === "avoided") return stalledMs >= AVOIDED_STALL_MS_MAX;
  // The main thread may still run while the workers, or its own asynchronous calls, wait.
  if (silentMs >= HUNG_MS) return true;
  // A main thread that is merely busy does not count: the probe must have waited for much of the stall.
  return kind === "ordinary" && stalledMs >= STALL_MS_MAX && silentMs >= STALL_MS_MAX / 2;
}
