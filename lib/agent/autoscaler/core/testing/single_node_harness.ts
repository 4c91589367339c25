import { SECOND } from "../../../../base/mod.ts";
import { Autoscaler, type TickInput } from "../autoscaler.ts";
import type { Demand } from "../demand_record.ts";
import type { Sample } from "../demand_meter.ts";
import { amounts, type Policy } from "../scaling_policy.ts";

const IDLE: Sample = { spanMs: SECOND, cpu: 0, inFlight: 0, rps: 0, memory: 0, custom: 0, latencies: [] };

/** The record of a node without load or instances. */
export const QUIET: Demand = {
  calm: amounts(() => 0),
  alarm: amounts(() => 0),
  p99Ms: 0,
  slowPerSecond: 0,
  latencyMs: 10,
  serving: 0,
  isUnknown: false,
  extra: 0,
  wanted: 0,
  weight: 1,
  room: 100,
  isChanging: false,
  isCrashLooping: false,
  isAsking: false,
};

/** One node whose instances are up at once and share a load evenly, for tests of single scenarios. */
export class SingleNodeHarness {
  now = 0;
  readonly autoscaler = new Autoscaler("here", 0);
  readonly policy: Policy;
  /** Replaces facts of each tick. */
  facts: Partial<TickInput> = {};

  constructor(public count: number, policy: Partial<Policy> = {}) {
    this.policy = { min: 1, max: 100, targets: { rps: 100 }, cooldownMs: 60 * SECOND, ...policy };
  }

  /** Lets seconds pass under a load, given as sums over all instances. Returns each new count with its second. */
  run(
    seconds: number,
    load: Partial<Sample> | ((count: number) => Partial<Sample>),
  ): [second: number, count: number][] {
    const changes: [number, number][] = [];
    for (let second = 2; second <= seconds; second += 2) {
      const before = this.count;
      this.#tick({ ...IDLE, ...typeof load === "function" ? load(this.count) : load });
      if (this.count !== before) changes.push([second, this.count]);
    }
    return changes;
  }

  get notes(): string {
    return this.autoscaler.explain().notes.join("\n");
  }

  #tick({ cpu, inFlight, rps, memory, custom, latencies }: Sample): void {
    const each = (sum: number): number => sum / this.count;
    const instances = this.facts.instances ??
      Array.from({ length: this.count }, (_, index) => ({ key: String(index), group: "1", upMs: Infinity }));
    const sample = {
      spanMs: 2 * SECOND,
      cpu: each(cpu),
      inFlight: each(inFlight),
      rps: each(rps),
      memory: each(memory),
      custom: custom === undefined ? undefined : each(custom),
      latencies: latencies.map(([micros, calls]) => [micros, each(calls)] as const),
    };
    for (const { key } of instances) this.autoscaler.meter.report(key, sample);
    this.count = this.autoscaler.tick({
      policy: this.policy,
      instances,
      members: [{ node: "here", base: 0, capacity: 1, demand: undefined }],
      extra: this.count,
      weight: 1,
      room: 1000,
      isChanging: false,
      isCrashLooping: false,
      ...this.facts,
    }, this.now += 2 * SECOND).share;
  }
}
