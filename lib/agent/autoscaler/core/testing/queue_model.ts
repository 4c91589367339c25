import type { Sample } from "../demand_meter.ts";

/** An instance answers this many calls a second: each takes 10 ms of one core. */
export const CALLS_PER_INSTANCE = 100;
/** The target that all rules get: calls a second per instance. */
export const RPS_TARGET = 70;
/** An instance answers this many seconds after its start. */
export const START_SECONDS = 2;
/** A call may wait so long and still meet the latency target of 100 ms. */
const WAIT_SECONDS = 0.09;

/** One second of a service. */
export interface Second {
  /** The report of each serving instance. */
  readonly sample: Sample;
  /** Calls over the latency target, refused ones included. */
  readonly slow: number;
}

/**
 * One queue before all instances, as callers that choose the least loaded instance make it. It holds one second of work, and
 * refuses the rest. Below saturation, waits follow the heavy-traffic approximation of M/D/c.
 */
export class QueueModel {
  #backlog = 0;

  second(calls: number, serving: number): Second {
    const capacity = serving * CALLS_PER_INSTANCE;
    const served = Math.min(capacity, this.#backlog + calls);
    const before = this.#backlog;
    this.#backlog = Math.min(capacity, before + calls - served);
    const isStanding = calls >= capacity || (before + this.#backlog) / 2 > WAIT_SECONDS * capacity;
    const slow = isStanding ? calls : calls * (calls / capacity) * Math.exp(-2 * (capacity - calls) * WAIT_SECONDS);
    const each = (amount: number): number => amount / Math.max(1, serving);
    const cpu = each(served) / CALLS_PER_INSTANCE;
    const latencies = [[10_000, each(calls - slow)], [500_000, each(slow)]] as const;
    const inFlight = cpu + each(this.#backlog);
    return { slow, sample: { spanMs: 1000, cpu, rps: each(calls), inFlight, memory: 0, custom: undefined, latencies } };
  }
}

/** The instances of one node or one reference autoscaler, by the second of their start. */
export class Pool {
  readonly #instances: { readonly key: string; readonly upAt: number }[] = [];
  #started = 0;

  constructor(count: number) {
    this.resize(count, -100);
  }

  get size(): number {
    return this.#instances.length;
  }

  serving(second: number): { readonly key: string; readonly upAt: number }[] {
    return this.#instances.filter(({ upAt }) => upAt <= second);
  }

  resize(count: number, second: number): void {
    while (this.size < count) this.#instances.push({ key: String(this.#started++), upAt: second + START_SECONDS });
    this.#instances.length = count;
  }
}
