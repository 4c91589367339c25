import { MINUTE, SECOND } from "../../../base/mod.ts";
import { CALM_MS, HALVING_MS, STEP_MS } from "./timing_constants.ts";
import { MemoryScaling } from "./memory_scaling.ts";
import type { ClusterDemand } from "./cluster_demand.ts";
import { SlidingWindow } from "./sliding_window.ts";
import type { Policy } from "./scaling_policy.ts";

/** The instance count stays unchanged while the demand differs from it by at most this fraction. */
export const TOLERANCE = 0.1;
/** Alarm mode begins when the demand in the short window is this many times the running instances. */
const ALARM_FACTOR = 2;
/** One scale-out step may double the instance count, or add this many instances if that is more. */
const STEP_INSTANCES = 4;
/** The fraction of the instance count that one scale-out for high latency adds. It adds at least one instance. */
const LATENCY_STEP_SHARE = 0.25;
/** An instance count that proved too small is avoided for this long, unless the demand falls. */
const TOO_FEW_MEMORY_MS = 30 * MINUTE;
/** An instance count that caused high latency is tried again when the call rate has fallen to this fraction. */
const TOO_FEW_RPS_SHARE = 0.5;
/** The tolerance for floating-point sums that end slightly above a whole number. */
const ROUNDING = 1e-6;

/** The instance count that a tick decides on. */
export interface CountDecision {
  readonly count: number;
  /** The reason for the change, or for leaving the number although the demand differs from it. */
  readonly reason: string | undefined;
}

/** Adjusts the instance count to the demand. It scales out fast and scales in slowly. */
export class ReplicaController {
  readonly #loads = new SlidingWindow();
  readonly #stepCounts = new SlidingWindow();
  readonly #minuteCounts = new SlidingWindow();
  readonly #memory = new MemoryScaling();
  #hold: { readonly until: number; readonly why: string };
  #grownAt = -Infinity;
  #shrunkTo: number | undefined;
  /**
   * The last count that proved too small, and its load. Prevents flapping once per cooldown at the edge of the
   * tolerance.
   */
  #tooFew: { readonly count: number; readonly load: number; readonly rps: number; readonly until: number } | undefined;

  constructor(now: number) {
    this.#hold = { until: now + CALM_MS, why: "measuring has just begun" };
  }

  /**
   * Blocks scaling in until the windows have refilled. Call it when the past measurements no longer describe the
   * service.
   */
  hold(why: string, now: number): void {
    this.#hold = { until: now + CALM_MS, why };
  }

  /** Clears the count history of the rate limits. Call it when nodes were lost with their instances. */
  forgetCounts(): void {
    this.#stepCounts.clear();
    this.#minuteCounts.clear();
  }

  /** Returns the next instance count, within the policy's bounds. `count` is the current one. */
  decide(count: number, measured: ClusterDemand, policy: Policy, now: number): CountDecision {
    const { serving } = measured;
    const memory = measured.gauges.find(({ metric }) => metric === "memory");
    const isOver = isAbove(memory?.instances ?? 0, count);
    const load = memory === undefined ? 0 : this.#memory.loadOf(memory, { count, serving, isOver }, now);
    const isByMemory = memory !== undefined && load > measured.load;
    const clusterDemand = isByMemory ? { ...measured, load, cause: memory.text } : measured;
    this.#loads.add(clusterDemand.load, now, policy.cooldownMs);
    this.#note(count, now);
    if (count > 0 && clusterDemand.alarm >= ALARM_FACTOR * count) this.hold("an alarm", now);
    if (clusterDemand.isChanging) this.hold("a swap or restart", now);
    const decision = this.#bounded(count, policy) ?? this.#grown(count, clusterDemand, policy, now) ??
      this.#shrunk(count, clusterDemand, policy, now);
    this.follow(count, decision.count, now);
    if (isByMemory && isOver && decision.count > count) this.#memory.onGrown(memory, serving, now);
    if (decision.reason !== undefined || !isOver || !this.#memory.isFutile) return decision;
    const why = "more instances have not lowered that: each instance uses that much regardless of its load";
    return { count, reason: `${memory!.text}, but ${why}` };
  }

  /** Records a change of the count for the rate limits. An increase also starts the cooldown. */
  follow(from: number, to: number, now: number): void {
    if (to > from) this.#grownAt = now;
    if (to !== from) this.#shrunkTo = to < from ? to : undefined;
    this.#note(to, now);
  }

  #bounded(count: number, { min, max, isFixed }: Policy): CountDecision | undefined {
    if (isFixed === true) return { count: max, reason: "fixed by cell scale" };
    if (count < min) return { count: min, reason: `the minimum is ${min}` };
    if (count > max) return { count: max, reason: `the maximum is ${max}` };
    return count === 0 ? { count, reason: undefined } : undefined;
  }

  /** Returns the scale-out decision; undefined if no metric needs more instances. */
  #grown(count: number, clusterDemand: ClusterDemand, { max }: Policy, now: number): CountDecision | undefined {
    const isShort = isAbove(clusterDemand.load, count);
    if (!isShort && clusterDemand.latency !== "slow") return undefined;
    const cause = isShort ? clusterDemand.cause : clusterDemand.gauges.at(-1)!.text;
    const stay = (why: string): CountDecision => ({ count, reason: `${cause}, but ${why}` });
    if (clusterDemand.isCrashLooping) return stay("the service is crash-looping");
    if (count >= max) return stay(`the maximum is ${max}`);
    const base = this.#stepCounts.lowest;
    const wanted = isShort ? Math.ceil(clusterDemand.load - ROUNDING) : count + latencyStep(count);
    const next = Math.min(wanted, max, Math.max(2 * base, base + STEP_INSTANCES));
    if (next <= count || (!isShort && now - this.#grownAt < STEP_MS)) return stay("it has just grown");
    if (!isShort || count === this.#shrunkTo) {
      const { load, rps } = clusterDemand;
      this.#tooFew = { count, load, rps: isShort ? 0 : rps, until: now + TOO_FEW_MEMORY_MS };
    }
    const limit = next === wanted ? "" : `, which asks for ${wanted}`;
    return { count: next, reason: `${cause}${limit}${clusterDemand.alarm >= ALARM_FACTOR * count ? " (alarm)" : ""}` };
  }

  #shrunk(count: number, clusterDemand: ClusterDemand, { min, cooldownMs }: Policy, now: number): CountDecision {
    const least = Math.max(1, min);
    const fitting = (load: number): number =>
      load < (1 - TOLERANCE) * count ? Math.max(least, Math.ceil(load / (1 + TOLERANCE) - ROUNDING)) : count;
    const stay = (why: string): CountDecision => ({ count, reason: `${clusterDemand.cause}, but ${why}` });
    if (clusterDemand.isUnknown) this.#loads.add(Infinity, now, cooldownMs);
    if (clusterDemand.isUnknown || fitting(clusterDemand.load) >= count) return { count, reason: undefined };
    if (now < this.#hold.until) {
      return stay(`nothing shrinks for ${seconds(this.#hold.until - now)}: ${this.#hold.why}`);
    }
    const { highest } = this.#loads;
    if (fitting(highest) >= count || now - this.#grownAt < cooldownMs) {
      return stay(`the cooldown of ${seconds(cooldownMs)} is not over`);
    }
    const tooFew = this.#tooFew;
    const isKnownTooFew = tooFew !== undefined && now < tooFew.until && highest >= (1 - TOLERANCE) * tooFew.load &&
      clusterDemand.rps >= TOO_FEW_RPS_SHARE * tooFew.rps;
    if (isKnownTooFew && tooFew.count + 1 >= count) return stay(`${tooFew.count} were too few for such a load`);
    const next = Math.max(
      fitting(highest),
      isKnownTooFew ? tooFew.count + 1 : 0,
      Math.ceil(this.#minuteCounts.highest / 2),
    );
    return next >= count ? stay("at most half end per minute") : { count: next, reason: clusterDemand.cause };
  }

  #note(count: number, now: number): void {
    this.#stepCounts.add(count, now, STEP_MS);
    this.#minuteCounts.add(count, now, HALVING_MS);
  }
}

/** Returns how many instances to start when `waiting` callers wake a sleeping service; at most `STEP_INSTANCES`. */
export function burstOf(waiting: number, { targets, max }: Policy): number {
  return Math.min(Math.ceil(waiting / (targets.inFlight ?? Infinity)), max, STEP_INSTANCES);
}

function isAbove(load: number, count: number): boolean {
  return load > (1 + TOLERANCE) * count + ROUNDING;
}

function latencyStep(count: number): number {
  return Math.max(1, Math.floor(count * LATENCY_STEP_SHARE));
}

function seconds(durationMs: number): string {
  return `${Math.ceil(durationMs / SECOND)} s`;
}
