import { MS, SECOND } from "../../../base/mod.ts";
import { CircuitBreaker } from "./circuit_breaker.ts";
import { LatencyEstimate } from "./latency_estimate.ts";
import { FailurePenalty } from "./failure_penalty.ts";

/** 0: this machine; 1: another one of the same zone; 2: the same region; 3: somewhere else. */
export type Distance = 0 | 1 | 2 | 3;
/** An instance that is "degraded" answers late or not at all; one that is "down" has not answered for long. */
export type Health = "up" | "degraded" | "down";

/**
 * How a call ended. "rejected": with an error that blames the call. "failed": with one that blames the instance. "refused":
 * the instance had no headroom. "withdrawn": the end says nothing of the instance, as when the caller cancels.
 */
export type Outcome = "served" | "rejected" | "failed" | "refused" | "withdrawn";

/** What an instance says of its load counts this long. */
export const REPORT_MS_MAX = 1 * SECOND;
/** A report is also removed when so many calls were sent since: they have changed what it describes. */
export const REPORT_USES_MAX = 8;
/** A larger weight counts as this one: an instance cannot ask for all calls. */
export const WEIGHT_MAX = 1000;
/** A new instance begins with a small part of its weight, and has all of it after this time. */
export const SLOW_START_MS = 5 * SECOND;
/** An instance that has not answered a ping for this long is degraded... */
export const DEGRADED_AFTER_MS = 1 * SECOND;
/** ...and after this long down. */
export const DOWN_AFTER_MS = 5 * SECOND;
/** The longest rest that an instance can ask for with a refusal. */
export const PUSH_BACK_MS_MAX = 30 * SECOND;

/** A longer estimate counts as this one. */
const TRIP_MS_MAX = 10 * SECOND;
const WARMTH_MIN = 0.1;
/** The part of its weight that an instance keeps. A weight of 0 counts as `WEIGHT_MIN`, so that shares are always defined. */
const HEALTH_FACTORS: { readonly [health in Health]: number } = { up: 1, degraded: 0.5, down: 0.01 };
const WEIGHT_MIN = 0.001;
/** An answer's weight in the moving averages of load. */
const LOAD_WEIGHT = 1 / 8;
/** A report of more calls in flight counts as this many, so that the average forgets it soon. */
const REPORTED_LOAD_MAX = 2 ** 16;
/** Below this load an instance has headroom, whatever its latency. */
const STRAINED_LOAD_MIN = 4;
/** An instance is strained when its latency is more than `times` that at rest, plus `plusMs`. */
const STRAIN = { times: 2.5, plusMs: 20 * MS };

/** Judged by so many samples, an instance is slow beside a farther one when it takes `trips` round trips, plus `plusMs`. */
const SLOW = { samples: 8, trips: 20, plusMs: 100 * MS };

/** What one caller knows of one instance. The `Balancer` writes it, strategies read it. */
export class TrackedInstance {
  /** Its id as callers on all nodes know it. */
  globalId: string;
  /** Calls of this caller that have no answer yet. */
  inFlight = 0;
  /** The weight as it counts now: the instance's own, less during a slow start and in bad health. Above 0. */
  share = 1;
  /** One over `share`, which spares each pick a division for each instance. */
  inverseShare = 1;
  /** The worse one of what its node says and what pings show. */
  health: Health = "up";
  /** Shares of a core and of the available memory, from 0 to 1, as last reported. */
  cpu = 0;
  memory = 0;
  /** How many times slower it counts for its failures and refusals; 1 without any. */
  penalty = 1;
  /** Whether its penalty or its breaker would take note of a call that is served. */
  hasMissed = false;
  /** The round trip to it: its node's estimate, then the fastest ping since. Undefined without an estimate. */
  tripMs: number | undefined = undefined;
  /** Whether `tripMs` is an estimate that no ping has checked yet. */
  isTripUnchecked = false;
  readonly latency = new LatencyEstimate();
  readonly breaker = new CircuitBreaker();

  /** When its last report came; -Infinity when that counts no more. */
  reportedAtMs = -Infinity;
  /** When it last said its weight. */
  describedAtMs = 0;
  /** When it was given a call after which nothing at all was heard; Infinity without one. */
  unansweredSinceMs = Infinity;
  /** When the ping was sent that has no answer yet; Infinity without one. */
  pingedAtMs = Infinity;
  /** It has asked to be left alone until then. */
  restsUntilMs = -Infinity;
  /** Its last pick: the number among the balancer's picks, and the time. */
  lastPick = 0;
  pickedAtMs = 0;
  /** Calls that it would have got if all instances took turns by their weights, less those that it got. */
  owedCalls = 0;

  picks = 0;
  successes = 0;
  failures = 0;
  refusals = 0;

  #estimatedTripMs: number | undefined = undefined;
  #weight = 1;
  #hasSaidUsage = false;
  #startedAtMs = -Infinity;
  #listedHealth: Health = "up";
  #reportedMs = 0;
  #reportUses = 0;
  #meanOthers = 0;
  #meanLoad = 0;
  readonly #penalty = new FailurePenalty();
  /** Calls of other callers: those of the last report while that counts, else their mean. */
  #others = 0;
  /** Latency by load is this times (load + 1). */
  #msPerCall = 0;

  constructor(readonly id: string, readonly distance: Distance) {
    this.globalId = id;
  }

  /** The weight that the instance has stated. */
  get weight(): number {
    return this.#weight;
  }

  /** Whether it is ejected or unwell, so that the caller needs another one in its place. */
  get isSpent(): boolean {
    return this.health !== "up" || this.breaker.state !== "closed";
  }

  /** Whether it is unwell by its own silence, not only by its node's word. */
  get isUnresponsive(): boolean {
    return this.health === "down" || (this.health === "degraded" && this.pingedAtMs !== Infinity);
  }

  /** Calls in flight of all callers, as far as that is known. */
  get load(): number {
    return this.inFlight + this.#others;
  }

  /** How long one more call would take at its load, by Little's law; at least as long as the instance has been silent. */
  expectedMs(nowMs: number): number {
    const byLoadMs = this.#msPerCall * (this.load + 1);
    const silentMs = nowMs - this.unansweredSinceMs;
    return silentMs > byLoadMs ? silentMs : byLoadMs;
  }

  /** Whether one more call would wait in a queue, or be refused. */
  isStrained(nowMs: number): boolean {
    if (nowMs < this.restsUntilMs) return true;
    if (this.load < STRAINED_LOAD_MIN) return false;
    return this.expectedMs(nowMs) > STRAIN.times * this.latency.restMs + STRAIN.plusMs;
  }

  /** Whether its calls have become slow, or take so long that a round trip of `tripMs` to another one would not count. */
  isSlow(tripMs: number): boolean {
    const { meanMs, restMs, samples } = this.latency;
    const slowMs = Math.min(STRAIN.times * restMs + STRAIN.plusMs + tripMs, SLOW.trips * tripMs + SLOW.plusMs);
    return samples >= SLOW.samples && meanMs > slowMs;
  }

  /** Takes what the instance says of itself. A value that cannot be is passed over. */
  describe({ weight, uptimeMs, cpu, memory }: SelfReport, nowMs: number): void {
    this.describedAtMs = nowMs;
    this.#weight = within(weight, WEIGHT_MAX) ?? this.#weight;
    this.#startedAtMs = nowMs - (within(uptimeMs, Infinity) ?? Infinity);
    this.#hasSaidUsage ||= cpu !== undefined;
    this.cpu = within(cpu, 1) ?? this.cpu;
    this.memory = within(memory, 1) ?? this.memory;
  }

  /** Takes what the instance's node says of it. `load` stands for the CPU until the instance has said it. */
  list(health: Health | undefined, load: number | undefined): void {
    this.#listedHealth = health === "degraded" || health === "down" ? health : "up";
    if (!this.#hasSaidUsage) this.cpu = within(load, 1) ?? this.cpu;
  }

  /** Takes the round trip that the caller's node estimates. */
  estimateTrip(rttMs: number | undefined): void {
    const estimatedMs = within(rttMs, TRIP_MS_MAX);
    if (estimatedMs === this.#estimatedTripMs) return;
    this.tripMs = this.#estimatedTripMs = estimatedMs;
    this.isTripUnchecked = estimatedMs !== undefined;
  }

  /** A ping was answered after `rttMs`. That corrects an estimate, also of an instance that gets no calls. */
  measureTrip(rttMs: number): void {
    if (this.tripMs !== undefined) this.tripMs = this.isTripUnchecked ? rttMs : Math.min(this.tripMs, rttMs);
  }

  /** Assumes a latency until there are samples. */
  guess(latencyMs: number): void {
    this.latency.meanMs = this.latency.peakMs = latencyMs;
    this.#estimate();
  }

  /** It was given a call, as the caller's pick of this number. */
  take(pick: number, nowMs: number): void {
    this.inFlight++;
    this.picks++;
    this.lastPick = pick;
    this.pickedAtMs = nowMs;
    if (this.unansweredSinceMs > nowMs) this.unansweredSinceMs = nowMs;
    if (++this.#reportUses > REPORT_USES_MAX && this.reportedAtMs !== -Infinity) this.#dropReport();
  }

  /** Takes the load report of an answer or of a ping: the instance's calls in flight, and their mean latency. */
  report(inFlight: number, latencyMs: number, nowMs: number): void {
    const others = inFlight > this.inFlight ? Math.min(inFlight - this.inFlight, REPORTED_LOAD_MAX) : 0;
    this.#others = others;
    this.reportedAtMs = nowMs;
    this.#reportUses = 0;
    this.unansweredSinceMs = Infinity;
    this.#reportedMs = latencyMs > 0 ? latencyMs : 0;
    this.#meanOthers += (others - this.#meanOthers) * LOAD_WEIGHT;
    this.#estimate();
  }

  /** A call was answered after `latencyMs`, or given up then. */
  measure(latencyMs: number, nowMs: number): void {
    this.latency.add(latencyMs, nowMs);
    const weight = Math.max(LOAD_WEIGHT, 1 / this.latency.samples);
    this.#meanLoad += (this.load - this.#meanLoad) * weight;
    this.#estimate();
  }

  /** Takes the outcome of a call that went wrong, or that follows one. */
  count(outcome: Exclude<Outcome, "withdrawn">): void {
    if (outcome === "refused") this.refusals++;
    if (outcome === "failed") this.failures++;
    this.#penalty.count(outcome);
    this.#weighMisses();
  }

  /** Lets time pass. A time that lies in the future is one of a clock that went back, and is taken for now. */
  tick(nowMs: number): void {
    if (Math.abs(nowMs - this.reportedAtMs) >= REPORT_MS_MAX) this.#dropReport();
    if (this.#startedAtMs > nowMs) this.#startedAtMs = nowMs;
    if (this.restsUntilMs > nowMs + PUSH_BACK_MS_MAX) this.restsUntilMs = nowMs;
    this.breaker.tick(nowMs);
    this.#penalty.tick(nowMs);
    this.#weighMisses();
    const pingMs = nowMs - this.pingedAtMs;
    if (pingMs >= DOWN_AFTER_MS || this.#listedHealth === "down") this.health = "down";
    else this.health = pingMs >= DEGRADED_AFTER_MS ? "degraded" : this.#listedHealth;
    const warmth = Math.min(1, Math.max(WARMTH_MIN, (nowMs - this.#startedAtMs) / SLOW_START_MS));
    this.share = Math.max(WEIGHT_MIN, this.#weight) * warmth * HEALTH_FACTORS[this.health];
    this.inverseShare = 1 / this.share;
  }

  #dropReport(): void {
    this.reportedAtMs = -Infinity;
    this.#others = this.#meanOthers;
    this.#estimate();
  }

  #weighMisses(): void {
    this.penalty = this.#penalty.factor;
    this.hasMissed = !this.#penalty.isClear || this.breaker.state !== "closed";
  }

  /**
   * The instance's own average covers the calls of all its callers, so it is the better figure where there are others. It
   * knows nothing of the network, and may be a lie: half of what this caller has measured counts at least.
   */
  #estimate(): void {
    const { meanMs } = this.latency;
    const isShared = this.reportedAtMs !== -Infinity && this.#meanOthers > (this.inFlight + 1) / 4;
    this.#msPerCall = (isShared ? Math.max(this.#reportedMs, meanMs / 2) : meanMs) / (this.#meanLoad + 1);
  }
}

/** What an instance says of itself when it is greeted or pinged; an older version says nothing. */
export interface SelfReport {
  readonly weight?: unknown;
  readonly uptimeMs?: unknown;
  readonly cpu?: unknown;
  readonly memory?: unknown;
}

function within(value: unknown, max: number): number | undefined {
  return typeof value === "number" && value >= 0 ? Math.min(value, max) : undefined;
}
