import { seededRandom } from "../../../../base/mod.ts";
import { Timeline } from "../../../../base/sim/mod.ts";
import { Balancer, TICK_MS } from "../balancer.ts";
import { type Distance, TrackedInstance } from "../tracked_instance.ts";
import type { Outcome } from "../failure_penalty.ts";
import { STRATEGIES, type StrategyName } from "../strategies/strategy_table.ts";

/** An instance whose behaviour a test sets. */
export class ScriptedInstance extends TrackedInstance {
  /** How long a call takes when so many others are in flight; Infinity for one that answers nothing, pings included. */
  takesMs: (inFlight: number) => number = () => 1;
  outcome: () => Outcome = () => "served";
  /** What it reports: by default the truth. */
  says: (inFlight: number, latencyMs: number) => readonly [number, number] = (...truth) => truth;
  pings = 0;
  /** How long a ping takes. */
  pingMs = 0.1;
}

/** One caller with a balancer, and its instances, in virtual time. */
export class SimulatedCaller {
  readonly timeline = new Timeline();
  readonly random: () => number;
  readonly balancer: Balancer<ScriptedInstance>;
  readonly instances: ScriptedInstance[] = [];
  /** Added to the time that the balancer is told. */
  skewMs = 0;
  #tickedAtMs = -Infinity;

  constructor(strategy: StrategyName, count: number, seed = 1) {
    this.random = seededRandom(seed);
    this.balancer = new Balancer(STRATEGIES[strategy], this.random);
    this.add(count);
  }

  get nowMs(): number {
    return this.timeline.now + this.skewMs;
  }

  add(
    count: number,
    distance: Distance = 0,
    self: Parameters<TrackedInstance["describe"]>[0] = {},
  ): ScriptedInstance[] {
    const added = Array.from(
      { length: count },
      (_, index) => new ScriptedInstance(`s@${this.instances.length + index}`, distance),
    );
    for (const instance of added) {
      instance.describe(self, this.nowMs);
      this.instances.push(instance);
    }
    this.balancer.update([...this.instances], [], this.nowMs);
    return added;
  }

  /** Makes calls at a fixed rate; returns how many each instance got. */
  call(count: number, everyMs = 2): number[] {
    const before = this.instances.map(({ picks }) => picks);
    for (let made = 0; made < count; made++) {
      this.#callOnce();
      this.timeline.runUntil(this.timeline.now + everyMs);
    }
    return this.instances.map(({ picks }, index) => picks - before[index]!);
  }

  #callOnce(): void {
    const { balancer, timeline } = this;
    if (timeline.now - this.#tickedAtMs >= TICK_MS) {
      this.#tickedAtMs = timeline.now;
      for (const instance of balancer.tick(this.nowMs)) this.#ping(instance);
    }
    const instance = balancer.pick(this.nowMs, Math.floor(this.random() * 2 ** 32))!;
    const tookMs = instance.takesMs(instance.inFlight);
    balancer.begin(instance, this.nowMs);
    if (tookMs === Infinity) return;
    timeline.after(tookMs, () => {
      const outcome = instance.outcome();
      balancer.end(instance, outcome, this.nowMs);
      instance.report(...instance.says(instance.inFlight, tookMs), this.nowMs);
      if (outcome === "served") instance.measure(tookMs, this.nowMs);
    });
  }

  #ping(instance: ScriptedInstance): void {
    instance.pings++;
    const answer = (): void => {
      if (instance.takesMs(0) === Infinity) return this.timeline.after(TICK_MS, answer);
      instance.report(...instance.says(instance.inFlight, instance.latency.meanMs), this.nowMs);
      instance.measureTrip(instance.pingMs);
      this.balancer.pong(instance, this.nowMs);
    };
    this.timeline.after(instance.pingMs, answer);
  }
}
