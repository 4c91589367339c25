import { MINUTE, SECOND } from "../../base/mod.ts";

/** The share of a core between two samples that ends a rest at once. A garbage collection alone stays below it. */
const BUSY_SHARE = 0.25;
/** This much CPU time within `RECENT_MS` also ends a rest. On a crowded machine, a busy process gets no larger share. */
const RECENT_CPU_MS_MAX = 1 * SECOND;
const RECENT_MS = 10 * SECOND;
/** A process rests if it has used less than this share of a core over a whole window. */
const IDLE_SHARE = 0.05;
/**
 * The window doubles with each rest. So a process is small soon after its start, but one with bursts of load does not
 * compile the same code over and over.
 */
const WINDOW_MS_MIN = 10 * SECOND;
const WINDOW_MS_MAX = 5 * MINUTE;
/** Among more live members, gossip never pauses for long, and is expensive without compiled code. */
const RESTING_MEMBERS_MAX = 9;

/** Whether an agent's cluster is small enough for a rest. */
export function mayAgentRest(members: readonly { readonly isLive: boolean }[]): boolean {
  return members.filter(({ isLive }) => isLive).length <= RESTING_MEMBERS_MAX;
}

/** The CPU time that a process has used until `atMs`. */
export interface CpuSample {
  readonly atMs: number;
  readonly cpuMs: number;
}

/** Decides by its CPU time whether a process rests. */
export class RestPolicy {
  /** The samples of the last `RECENT_MS`, oldest first, but none from before the last load. Never empty. */
  #recent: CpuSample[];
  #windowStart: CpuSample;
  #windowMs = WINDOW_MS_MIN;
  #busyAtMs = -Infinity;

  constructor(first: CpuSample) {
    this.#recent = [first];
    this.#windowStart = first;
  }

  /** Returns the step that is due. "rest" repeats after each idle window, since a resting process compiles a little. */
  next(sample: CpuSample): "rest" | "work" | undefined {
    const shareSince = ({ atMs, cpuMs }: CpuSample): number => (sample.cpuMs - cpuMs) / (sample.atMs - atMs);
    const oldest = this.#recent[0]!;
    const last = this.#recent.at(-1)!;
    // After a late timer, the next sample may follow too soon to give a meaningful share.
    if (sample.atMs - last.atMs < SECOND / 2) return undefined;
    const isBusy = shareSince(last) >= BUSY_SHARE || sample.cpuMs - oldest.cpuMs >= RECENT_CPU_MS_MAX;
    this.#recent = isBusy ? [sample] : [...this.#recent, sample].filter(({ atMs }) => sample.atMs - atMs < RECENT_MS);
    const isIdle = shareSince(this.#windowStart) < IDLE_SHARE;
    if (isBusy) this.#busyAtMs = sample.atMs;
    // The periodic jobs of many services come in bursts. If each began a new window, the agent would never rest.
    if (isBusy && isIdle) return "work";
    const isDue = sample.atMs >= Math.max(this.#windowStart.atMs + this.#windowMs, this.#busyAtMs + RECENT_MS);
    if (!isBusy && !isDue) return undefined;
    this.#windowStart = sample;
    if (isIdle) this.#windowMs = Math.min(2 * this.#windowMs, WINDOW_MS_MAX);
    return isIdle ? "rest" : "work";
  }
}
