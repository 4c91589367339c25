import { MS, SECOND } from "../../../base/mod.ts";
import { OPEN_FIRST_MS } from "./circuit_breaker.ts";
import { eligibleOf, hasWeight, isHealthy } from "./eligible_instances.ts";
import { PUSH_BACK_MS_MAX, REPORT_MS_MAX, type TrackedInstance } from "./tracked_instance.ts";
import type { Outcome } from "./failure_penalty.ts";
import { OutlierDetector } from "./outlier_detector.ts";
import type { Strategy, StrategyKind } from "./strategies/strategy.ts";

/** How often the driver calls `tick` while calls are made. */
export const TICK_MS = 100 * MS;
/** How often outliers are looked for. */
export const OUTLIER_PERIOD_MS = 5 * SECOND;
/**
 * How long calls keep spilling over to farther instances after the nearest ones were last overloaded. A shorter time
 * would make traffic oscillate between the two.
 */
export const SPILL_MS = 10 * SECOND;
/** An instance that has not been picked for this long, and for this many rounds of picks, gets one trial call. */
export const RETRIAL = { afterMs: 10 * SECOND, afterRounds: 20 };
/** A caller sends at most one ping per this many calls, except to instances that have stopped answering. */
export const PICKS_PER_PING = 8;
/**
 * How long the balancer relies on an instance's reported weight. After that it may ping the instance to refresh the
 * weight, even if the instance is getting calls.
 */
export const WEIGHT_KEPT_MS = 15 * SECOND;
/**
 * The default round-trip time for each `Distance` (machine, zone, region, elsewhere), used until there is an estimate
 * or a measurement.
 */
const TRIP_MS = [0, 0.5 * MS, 2 * MS, 50 * MS];

/** Picks among the instances that one caller is connected to, and learns from the outcomes of its calls. */
export class Balancer<T extends TrackedInstance> {
  /** How many calls were begun. */
  picks = 0;
  /** The greatest `Distance` at which instances currently get calls; undefined if the strategy ignores distance. */
  reach: number | undefined;
  #instances: readonly T[] = [];
  /** The number of listed instances without a connection, by distance. */
  #spare: readonly number[] = [];
  #spareCount = 0;
  /** The strategy picks among these. */
  #candidates: readonly T[] = [];
  /** The instance that gets the next call regardless of the strategy, to test whether it has recovered. */
  #trial: T | undefined;
  #strategy: Strategy<T>;
  /** A second strategy object for `pickAmong`, so that its picks do not disturb the rotation of ordinary picks. */
  #besides: Strategy<T>;
  /** A snapshot of the candidates' ids and shares at the last `#choose`, to detect changes. */
  #chosenAs: readonly Pick<T, "share" | "globalId">[] = [];
  readonly #outliers = new OutlierDetector<T>();
  #searchedAtMs = -Infinity;
  #spilledAtMs = -Infinity;
  #picksAtPing = 0;

  /** `random` gives numbers from 0 to below 1. */
  constructor(public kind: StrategyKind, private readonly random: () => number) {
    this.#strategy = kind.create(random);
    this.#besides = kind.create(random);
    this.reach = kind.scope === "nearest" ? 0 : undefined;
  }

  /** The instances that calls are given to now. */
  get candidates(): readonly T[] {
    return this.#candidates;
  }

  /** Whether instances are listed that have no connection. */
  get hasSpare(): boolean {
    return this.#spareCount > 0;
  }

  /** Changes the strategy. What is known of the instances stays. */
  use(kind: StrategyKind): void {
    if (kind === this.kind) return;
    this.kind = kind;
    this.#strategy = kind.create(this.random);
    this.#besides = kind.create(this.random);
    this.reach = kind.scope === "nearest" ? 0 : undefined;
  }

  /** Sets the connected instances. `spare` is the number of other listed instances, by distance. */
  update(instances: readonly T[], spare: readonly number[], nowMs: number): void {
    for (const instance of instances.filter(({ picks }) => picks === 0)) {
      instance.lastPick = this.picks;
      instance.pickedAtMs = nowMs;
    }
    this.#instances = instances;
    this.#spare = spare;
    this.#spareCount = spare.reduce((sum, count) => sum + count, 0);
    this.#choose(nowMs);
  }

  /** The instance for a call; undefined without one. `keyHash` is for strategies that keep a key on one instance. */
  pick(nowMs: number, keyHash = 0): T | undefined {
    const candidates = this.#candidates;
    const trial = this.#trial;
    if (trial !== undefined) {
      this.#trial = undefined;
      return trial;
    }
    return candidates.length < 2 ? candidates[0] : this.#strategy.pick(candidates, nowMs, keyHash);
  }

  /**
   * Like `pick`, but only among `some`, for a call that has already tried the other instances. They may be unhealthy or
   * farther away.
   */
  pickAmong(some: readonly T[], nowMs: number, keyHash = 0): T | undefined {
    const usual = some.filter((instance) => this.#candidates.includes(instance));
    const others = usual.length > 0 ? usual : this.#nearest(eligibleOf(some, Infinity, nowMs));
    return others.length < 2 ? others[0] : this.#besides.pick(others, nowMs, keyHash);
  }

  /** A call was given to an instance. */
  begin(instance: T, nowMs: number): void {
    instance.take(++this.picks, nowMs);
  }

  /** Records the outcome of a call. The driver passes its load report and latency directly to the instance. */
  end(instance: T, outcome: Outcome, nowMs: number): void {
    instance.inFlight--;
    if (outcome === "served" || outcome === "rejected") instance.successes++;
    if (outcome !== "served" || instance.hasMissed) this.#judge(instance, outcome, nowMs);
  }

  /** Records that an instance has refused a call and requested no calls for `restMs`. */
  pushBack(instance: T, restMs: number, nowMs: number): void {
    const wasResting = nowMs < instance.restsUntilMs;
    instance.restsUntilMs = nowMs + Math.min(restMs, PUSH_BACK_MS_MAX);
    if (!wasResting) this.#choose(nowMs);
  }

  /**
   * Advances time, and returns the instances to ping. The driver calls `pong` for each when its ping has ended.
   * `others` are further instances to monitor, which the driver picks with `pickAmong`.
   */
  tick(nowMs: number, others: readonly T[] = []): T[] {
    for (const instance of others) instance.tick(nowMs);
    if (Math.abs(nowMs - this.#searchedAtMs) >= OUTLIER_PERIOD_MS) {
      this.#searchedAtMs = nowMs;
      for (const { instance, reason } of this.#outliers.find(this.#instances)) {
        instance.breaker.open(reason, nowMs, this.random());
      }
    }
    this.#choose(nowMs);
    this.#trial = this.#instances.find((instance) => this.#isDue(instance, nowMs));
    const pings = this.#toPing([...this.#instances, ...others], nowMs);
    for (const instance of pings) instance.pingedAtMs = nowMs;
    return pings;
  }

  /** An instance has answered its ping. */
  pong(instance: T, nowMs: number): void {
    instance.pingedAtMs = instance.unansweredSinceMs = Infinity;
    instance.isTripUnchecked = false;
    if (instance.health !== "up") this.#choose(nowMs);
  }

  #judge(instance: T, outcome: Outcome, nowMs: number): void {
    if (outcome === "withdrawn") return;
    instance.count(outcome);
    const { breaker } = instance;
    const hasSwitched = outcome === "failed"
      ? breaker.onFailure(nowMs, this.random(), this.#isFailureShared())
      : outcome !== "refused" && breaker.onSuccess();
    if (hasSwitched) this.#choose(nowMs);
  }

  /** Whether most instances have just failed. The cause is then a shared dependency, and not any single instance. */
  #isFailureShared(): boolean {
    const instances = this.#instances;
    return instances.length > 1 && 2 * instances.filter(({ penalty }) => penalty >= 2).length > instances.length;
  }

  /**
   * Updates the candidates. It keeps the same array if nothing has changed, because strategies cache their state by its
   * identity.
   */
  #choose(nowMs: number): void {
    for (const instance of this.#instances) instance.tick(nowMs);
    this.#guessLatencies();
    const eligible = eligibleOf(this.#instances, this.#spareCount, nowMs);
    if (this.reach !== undefined) this.reach = this.#reachAt(nowMs);
    const within = eligible.filter(({ distance }) => distance <= (this.reach ?? Infinity));
    const chosen = within.length > 0 ? within : this.#nearest(eligible);
    const isSame = (instance: T, index: number): boolean =>
      instance === this.#candidates[index] && instance.share < 2 * this.#chosenAs[index]!.share &&
      instance.globalId === this.#chosenAs[index]!.globalId;
    if (chosen.length !== this.#candidates.length || !chosen.every(isSame)) {
      this.#candidates = [...chosen];
      this.#chosenAs = chosen.map(({ share, globalId }) => ({ share, globalId }));
    }
    if (this.#trial !== undefined && !this.#instances.includes(this.#trial)) this.#trial = undefined;
  }

  /** Estimates the latency of unmeasured instances as the others' median processing time plus their own round trip. */
  #guessLatencies(): void {
    const { measured = [], unknown = [] } = Object.groupBy(
      this.#instances,
      ({ latency }) => latency.samples > 0 ? "measured" : "unknown",
    );
    const works = measured.map((instance) => instance.latency.meanMs - tripMsOf(instance)).sort((a, b) => a - b);
    const workMs = Math.max(0, works[works.length >> 1] ?? 0);
    for (const instance of unknown) instance.guess(workMs + tripMsOf(instance));
  }

  /**
   * Returns the nearest distance with an instance that has spare capacity. An instance that is not connected yet is
   * assumed to have some.
   */
  #reachAt(nowMs: number): number {
    const distances = TRIP_MS.map((_, distance) => distance).filter((distance) =>
      (this.#spare[distance] ?? 0) > 0 || this.#instances.some((instance) => instance.distance === distance)
    );
    const hasHeadroom = (distance: number): boolean => {
      const peers = this.#instances.filter((instance) => instance.distance === distance);
      const nextTripMs = TRIP_MS[distances.find((other) => other > distance) ?? distance]!;
      const roomy = peers.filter((instance) =>
        isHealthy(instance, nowMs) && hasWeight(instance) && !instance.isStrained(nowMs) &&
        !(this.kind.seeksFaster && instance.isSlow(nextTripMs))
      );
      return 2 * roomy.length >= peers.length;
    };
    const [nearest = 0] = distances;
    const needed = distances.find(hasHeadroom) ?? distances.at(-1) ?? 0;
    if (needed > nearest && needed >= this.reach!) this.#spilledAtMs = nowMs;
    return Math.abs(nowMs - this.#spilledAtMs) < SPILL_MS ? Math.max(needed, this.reach!) : needed;
  }

  #nearest(instances: readonly T[]): readonly T[] {
    if (this.reach === undefined) return instances;
    const least = instances.reduce((least: number, { distance }) => Math.min(least, distance), Infinity);
    return instances.filter(({ distance }) => distance === least);
  }

  /**
   * Whether an instance is due for a trial call: its breaker is half-open, or it has not been picked for a long time.
   */
  #isDue(instance: T, nowMs: number): boolean {
    const { health, breaker, inFlight, pickedAtMs } = instance;
    if (health !== "up") return false;
    // Allow a test call even with calls in flight, which may be old streams. Also allow another if the last test gave
    // no result because it was a stream or was cancelled.
    if (breaker.state === "half-open") {
      return inFlight === 0 || pickedAtMs < breaker.openUntilMs || nowMs - pickedAtMs >= OPEN_FIRST_MS;
    }
    const isForgotten = nowMs - pickedAtMs >= RETRIAL.afterMs &&
      this.picks - instance.lastPick >= RETRIAL.afterRounds * this.#candidates.length;
    return isForgotten && this.kind.learnsByTrial === true && this.#candidates.includes(instance);
  }

  /**
   * Returns the instances to ping: all that have stopped answering or have an unchecked round-trip estimate, and
   * occasionally a random idle one.
   */
  #toPing(instances: readonly T[], nowMs: number): T[] {
    if (instances.length + this.#spareCount < 2) return [];
    const free = instances.filter(({ pingedAtMs }) => pingedAtMs === Infinity);
    const isSilent = (instance: T): boolean =>
      nowMs - instance.unansweredSinceMs >= TICK_MS + 4 * instance.latency.meanMs;
    const pings = free.filter((instance) => instance.isTripUnchecked || isSilent(instance));
    if (this.picks - this.#picksAtPing < PICKS_PER_PING) return pings;
    const unheard = free.filter((instance) =>
      !pings.includes(instance) &&
      (this.kind.needsUsage === true || nowMs - instance.describedAtMs >= WEIGHT_KEPT_MS ||
        nowMs - Math.max(instance.reportedAtMs, instance.pickedAtMs) >= REPORT_MS_MAX)
    );
    if (unheard.length === 0) return pings;
    this.#picksAtPing = this.picks;
    return [...pings, unheard[Math.floor(this.random() * unheard.length)]!];
  }
}

function tripMsOf({ tripMs, distance }: TrackedInstance): number {
  return tripMs ?? TRIP_MS[distance]!;
}
