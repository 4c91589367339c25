import { groupedCallers } from "./caller_groups.ts";
import { CallerMeter } from "./caller_meter.ts";
import type { Distances, NearPlan } from "./near_planner.ts";
import { type CallerRate, type NearRecord, type NearReplica, roundAsRecorded, type ShortId } from "./near_record.ts";
import { TICK_MS } from "./timing_constants.ts";

/**
 * The delay between claiming a near replica and starting it. Concurrent claims of other nodes arrive within this time.
 */
const CLAIM_MS = 1.5 * TICK_MS;
/** A caller's rate is published again when it has changed by this factor. */
const RATE_FACTOR = 1.2;

/** This node's local state for one service, which decides whether it can run a replica near the service's callers. */
export interface OwnFacts {
  /** Whether this node may run a near replica. False if the placement already gives it a replica. */
  readonly isAllowed: boolean;
  /** Whether this node has the memory for another instance. */
  readonly hasRoom: boolean;
  /**
   * Whether this node runs an instance that was started for load or is about to end. That instance can become its near
   * replica.
   */
  readonly hasInstance: boolean;
  /**
   * Whether the running replicas and those that are about to stop together reach the service's maximum. If so, a new
   * near replica must wait to start.
   */
  readonly isFull: boolean;
  /** The replica ends when no caller has needed it for this long. */
  readonly idleMs: number;
}

/** Measures the callers of this node's instances of one service, and starts and ends its near replica as the plan says. */
export class NearController {
  readonly meter = new CallerMeter();
  #record: NearRecord = { isEligible: false, replica: undefined, callers: [] };
  #claimedAtMs = 0;
  #neededAtMs = 0;

  constructor(private readonly node: ShortId) {}

  /** To be called every `TICK_MS`. Returns this node's record: the same object as before unless it has to be published. */
  tick(plan: NearPlan, facts: OwnFacts, distances: Distances, nowMs: number): NearRecord {
    const before = this.#record;
    const { steady, active } = this.meter.tick(nowMs);
    const measured = groupedCallers(steady.filter(({ node }) => distances.hasCoordinate(node)), distances.rttMs);
    const callers = isAlike(measured, before.callers)
      ? before.callers
      : measured.map(({ node, rate }) => ({ node, rate: roundAsRecorded(rate) }));
    const isEligible = facts.isAllowed && (facts.hasRoom || facts.hasInstance);
    const replica = before.replica === undefined
      ? isEligible ? this.#claim(plan, facts, nowMs) : undefined
      : this.#continued(before.replica, plan, facts, active, nowMs);
    const isSame = replica === before.replica && callers === before.callers && isEligible === before.isEligible;
    return this.#record = isSame ? before : { isEligible, replica, callers };
  }

  #claim({ additions }: NearPlan, { hasInstance }: OwnFacts, nowMs: number): NearReplica | undefined {
    const cause = additions.find(({ node }) => node === this.node)?.cause;
    if (cause === undefined) return undefined;
    this.#claimedAtMs = this.#neededAtMs = nowMs;
    return { state: hasInstance ? "running" : "claimed", cause };
  }

  #continued(
    replica: NearReplica,
    plan: NearPlan,
    { isAllowed, isFull, idleMs }: OwnFacts,
    active: readonly ShortId[],
    nowMs: number,
  ): NearReplica | undefined {
    if (!isAllowed || plan.surplus.includes(this.node)) return undefined;
    if (!plan.isNeeded(this.node, active)) {
      return replica.state === "running" && nowMs - this.#neededAtMs < idleMs ? replica : undefined;
    }
    this.#neededAtMs = nowMs;
    const isDue = replica.state === "claimed" && nowMs - this.#claimedAtMs >= CLAIM_MS;
    return isDue && plan.surplus.length === 0 && !isFull ? { ...replica, state: "running" } : replica;
  }
}

function isAlike(measured: readonly CallerRate[], published: readonly CallerRate[]): boolean {
  return measured.length === published.length && measured.every(({ node, rate }) => {
    const before = published.find((one) => one.node === node)?.rate ?? 0;
    return roundAsRecorded(rate) <= before * RATE_FACTOR && before <= rate * RATE_FACTOR;
  });
}
