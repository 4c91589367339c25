import { MS, pathTimeoutMs, SECOND } from "../../../base/mod.ts";
import { CircuitBreaker } from "./circuit_breaker.ts";
import { LatencyEstimate } from "./latency_estimate.ts";
import { FailurePenalty, type Outcome } from "./failure_penalty.ts";

/** How far away an instance is. 0: this machine; 1: the same zone; 2: the same region; 3: anywhere else. */
export type Distance = 0 | 1 | 2 | 3;
/** An instance that is "degraded" answers late or not at all; one that is "down" has not answered for long. */
export type Health = "up" | "degraded" | "down";

/** How long an instance's load report stays valid. */
export const REPORT_MS_MAX = 1 * SECOND;
/** A load report also expires after this many further calls to the instance, which have changed its load. */
export const REPORT_USES_MAX = 8;
/** Weights are capped at this, so that an instance cannot attract all calls. */
export const WEIGHT_MAX = 1000;
/** A new instance begins with a small part of its weight, and has all of it after this time. */
export const SLOW_START_MS = 5 * SECOND;
/** An instance that has not answered a ping for this long is degraded. */
export const DEGRADED_AFTER_MS = 1 * SECOND;
/** An instance that has not answered a ping for this long is down. */
export const DOWN_AFTER_MS = 5 * SECOND;
/** The longest back-off that an instance can request in a refusal. */
export const PUSH_BACK_MS_MAX = 30 * SECOND;

/** Round-trip estimates are capped at this. */
const TRIP_MS_MAX = 10 * SECOND;
const WARMTH_MIN = 0.1;
/**
 * The factor on an instance's weight for each health state. A weight of 0 counts as `WEIGHT_MIN`, so that shares are
 * always defined.
 */
const HEALTH_FACTORS: { readonly [health in Health]: number } = { up: 1, degraded: 0.5, down: 0.01 };
const WEIGHT_MIN = 0.001;
/** An answer's weight in the moving averages of load. */
const LOAD_WEIGHT = 1 / 8;
/** A reported number of calls in flight is capped at this, so that the average recovers quickly. */
const REPORTED_LOAD_MAX = 2 ** 16;
/** An instance with fewer calls in flight than this never counts as overloaded because of its latency. */
const STRAINED_LOAD_MIN = 4;
/** An instance counts as overloaded when its latency exceeds `times` its unloaded latency, plus `plusMs`. */
const STRAIN = { times: 2.5, plusMs: 20 * MS };

/**
 * After `samples` samples, an instance counts as slow if its latency exceeds `trips` round trips to a farther instance,
 * plus `plusMs`.
 */
const SLOW = { samples: 8, trips: 20, plusMs: 100 * MS };

/**
 * One caller's state for one instance: its load, latency and health. The `Balancer` updates it, and strategies read it.
 */
export class TrackedInstance {
  /** The instance's cluster-wide id, which is the same for callers on all nodes. */
  globalId: string;
  /** Calls of this caller that have no answer yet. */
  inFlight = 0;
  /** The effective weight: the instance's own, reduced during slow start and while it is unhealthy. Always above 0. */
  share = 1;
  /** One over `share`, which spares each pick a division for each instance. */
  inverseShare = 1;
  /** The instance's health: the worse of its node's report and the result of pings. */
  health: Health = "up";
  /** The last reported use of one core and of the available memory, each from 0 to 1. */
  cpu = 0;
  memory = 0;
  /** The factor by which the instance counts as slower because of failures and refusals; 1 without any. */
  penalty = 1;
  /** Whether recent calls have failed, so that a success must update the penalty or the breaker. */
  hasMissed = false;
  /**
   * The round-trip time to the instance: first the node's estimate, then the fastest ping since. Undefined without an
   * estimate.
   */
  tripMs: number | undefined = undefined;
  /** Whether `tripMs` is an estimate that no ping has checked yet. */
  isTripUnchecked = false;
  /** The round trip that the connection has measured. On a slow path, a ping gets more time. */
  pathRttMs: number | undefined = undefined;
  readonly latency = new LatencyEstimate();
  readonly breaker = new CircuitBreaker();

  /** The time of the last load report; -Infinity once that has expired. */
  reportedAtMs = -Infinity;
  /** The time at which the instance last reported its weight. */
  describedAtMs = 0;
  /** The time of the first call since the instance last sent anything; Infinity if there is none. */
  unansweredSinceMs = Infinity;
  /** When the ping was sent that has no answer yet; Infinity without one. */
  pingedAtMs = Infinity;
  /** The end of the back-off that the instance has requested. */
  restsUntilMs = -Infinity;
  /** The sequence number and the time of the instance's last pick. */
  lastPick = 0;
  pickedAtMs = 0;
  /** The instance's deficit: the calls that weighted round robin would have given it, minus those that it got. */
  owedCalls = 0;

  picks = 0;
  successes = 0;
  failures = 0;
  refusals = 0;

  /** Whether the instance's program is in maintenance. It then gets calls only if no other instance can. */
  isInMaintenance = false;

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
  /** The calls in flight of other callers: from the last report while that is valid, or else their average. */
  #others = 0;
  /** The expected latency is this times (load + 1). */
  #msPerCall = 0;

  constructor(readonly id: string, readonly distance: Distance) {
    this.globalId = id;
  }

  /** The weight that the instance has stated. */
  get weight(): number {
    return this.#weight;
  }

  /**
   * Whether the caller needs another instance in place of this one, because this one is unhealthy or its circuit
   * breaker is not closed.
   */
  get isSpent(): boolean {
    return this.health !== "up" || this.breaker.state !== "closed";
  }

  /** Whether the instance is down, or is degraded and has an unanswered ping. */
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

  /**
   * Whether the instance has slowed down, or is so slow that a round trip of `tripMs` to another instance would be
   * negligible.
   */
  isSlow(tripMs: number): boolean {
    const { meanMs, restMs, samples } = this.latency;
    const slowMs = Math.min(STRAIN.times * restMs + STRAIN.plusMs + tripMs, SLOW.trips * tripMs + SLOW.plusMs);
    return samples >= SLOW.samples && meanMs > slowMs;
  }

  /** Applies the instance's self-report. Invalid values are ignored. */
  describe({ weight, uptimeMs, cpu, memory, isInMaintenance = false }: SelfReport, nowMs: number): void {
    this.isInMaintenance = isInMaintenance;
    this.describedAtMs = nowMs;
    this.#weight = within(weight, WEIGHT_MAX) ?? this.#weight;
    this.#startedAtMs = nowMs - (within(uptimeMs, Infinity) ?? Infinity);
    this.#hasSaidUsage ||= cpu !== undefined;
    this.cpu = within(cpu, 1) ?? this.cpu;
    this.memory = within(memory, 1) ?? this.memory;
  }

  /**
   * Applies the health and load that the instance's node reports. `load` is used as the CPU figure until the instance
   * reports its own.
   */
  list(health: Health | undefined, load: number | undefined): void {
    this.#listedHealth = health === "degraded" || health === "down" ? health : "up";
    if (!this.#hasSaidUsage) this.cpu = within(load, 1) ?? this.cpu;
  }

  /** Sets the round-trip time that the caller's node estimates. */
  estimateTrip(rttMs: number | undefined): void {
    const estimatedMs = within(rttMs, TRIP_MS_MAX);
    if (estimatedMs === this.#estimatedTripMs) return;
    this.tripMs = this.#estimatedTripMs = estimatedMs;
    this.isTripUnchecked = estimatedMs !== undefined;
  }

  /** Records a ping's round-trip time. This corrects the estimate even for an instance that gets no calls. */
  measureTrip(rttMs: number): void {
    if (this.tripMs !== undefined) this.tripMs = this.isTripUnchecked ? rttMs : Math.min(this.tripMs, rttMs);
  }

  /** Assumes a latency until there are samples. */
  guess(latencyMs: number): void {
    this.latency.meanMs = this.latency.peakMs = latencyMs;
    this.#estimate();
  }

  /** Records that the instance was given a call. `pick` is the balancer's sequence number. */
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

  /** Records the latency of a call that was answered or abandoned. */
  measure(latencyMs: number, nowMs: number): void {
    this.latency.add(latencyMs, nowMs);
    const weight = Math.max(LOAD_WEIGHT, 1 / this.latency.samples);
    this.#meanLoad += (this.load - this.#meanLoad) * weight;
    this.#estimate();
  }

  /** Records the outcome of an unsuccessful call, or of a successful call after one. */
  count(outcome: Exclude<Outcome, "withdrawn">): void {
    if (outcome === "refused") this.refusals++;
    if (outcome === "failed") this.failures++;
    this.#penalty.count(outcome);
    this.#weighMisses();
  }

  /** Advances time. A stored time in the future means that the clock has jumped back, and is reset to now. */
  tick(nowMs: number): void {
    if (Math.abs(nowMs - this.reportedAtMs) >= REPORT_MS_MAX) this.#dropReport();
    if (this.#startedAtMs > nowMs) this.#startedAtMs = nowMs;
    if (this.restsUntilMs > nowMs + PUSH_BACK_MS_MAX) this.restsUntilMs = nowMs;
    this.breaker.tick(nowMs);
    this.#penalty.tick(nowMs);
    this.#weighMisses();
    const pingMs = nowMs - this.pingedAtMs - pathTimeoutMs(0, "answer", this.pathRttMs);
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
   * Updates the latency per call. If the instance has other callers, its own average is the better figure, because it
   * covers all calls. But that omits the network and is untrusted, so half of this caller's measurement is the lower
   * bound.
   */
  #estimate(): void {
    const { meanMs } = this.latency;
    const isShared = this.reportedAtMs !== -Infinity && this.#meanOthers > (this.inFlight + 1) / 4;
    this.#msPerCall = (isShared ? Math.max(this.#reportedMs, meanMs / 2) : meanMs) / (this.#meanLoad + 1);
  }
}

/** The unvalidated figures that an instance reports in reply to a hello or ping. Older versions report none. */
export interface SelfReport {
  readonly weight?: unknown;
  readonly uptimeMs?: unknown;
  readonly cpu?: unknown;
  readonly memory?: unknown;
  readonly isInMaintenance?: boolean;
}

function within(value: unknown, max: number): number | undefined {
  return typeof value === "number" && value >= 0 ? Math.min(value, max) : undefined;
}
