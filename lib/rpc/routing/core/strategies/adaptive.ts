import type { TrackedInstance } from "../tracked_instance.ts";
import { NOISE_MS } from "../latency_estimate.ts";
import { Sticky } from "./sticky.ts";
import type { Strategy, StrategyKind } from "./strategy.ts";

/** An instance counts as heavily loaded ("hot") if its load is above this quantile of the instances' known loads. */
export const HOT_QUANTILE = 0.84;
/**
 * The factor by which an instance with a load above `HOT_QUANTILE` counts as slower. With Infinity, an idle instance
 * would be preferred however slow it is.
 */
export const HOT_SLOWNESS = 2;
/** The maximum number of instances that a pick compares. */
export const SHORTLIST_MAX = 16;
/**
 * An instance that is r times slower than the best gets a call after about r² times this many rounds of picks. A higher
 * value keeps slow instances out of the tail latency; a lower one detects their recovery sooner.
 */
export const PATIENCE_ROUNDS = 16;

/**
 * The default strategy: Prequal's rule (Wydrowski et al., "Load is not what you should balance", NSDI 2024), with load
 * reports from answers instead of probes. Among the instances below `HOT_QUANTILE` of load, it picks the one with the
 * lowest expected latency. If there is none, it picks the least loaded. Equally fast instances take turns by weight,
 * except in a loop of fast calls (`sticky.ts`).
 */
export const adaptive: StrategyKind = {
  scope: "nearest",
  learnsByTrial: true,
  seeksFaster: true,
  create: (random) => new Sticky(new HotAndCold(random), random),
};

class HotAndCold<T extends TrackedInstance> implements Strategy<T> {
  #candidates: readonly T[] = [];
  /**
   * The candidates that are compared, if there are too many for all. Each pick replaces one entry: alternately the
   * worst and the oldest.
   */
  #shortlist: T[] = [];
  #replacements = 0;
  /** A running estimate of the load at `HOT_QUANTILE`. Each sampled load moves it one step up or down. */
  #hotLoad = 0;
  /**
   * The reciprocal of the total weight in the previous pick. A second loop to compute it afresh would take a fifth of
   * the time.
   */
  #perShare = 0;

  constructor(private readonly random: () => number) {}

  pick(candidates: readonly T[], nowMs: number): T {
    const list = candidates.length <= SHORTLIST_MAX ? candidates : this.#shortlistOf(candidates);
    const hotLoad = this.#hotLoad;
    const perShare = this.#perShare;
    let shares = 0;
    // Keep each cost as a numerator and a denominator. Comparing by cross-multiplication saves a division for each
    // instance.
    let best = 0, bestCost = Infinity, bestPatience = 1;
    let worst = 0, worstCost = 0;
    let hasCold = false;
    for (let index = 0; index < list.length; index++) {
      const instance = list[index]!;
      const { share } = instance;
      const weighed = instance.load * instance.inverseShare;
      let costMs = (instance.expectedMs(nowMs) + NOISE_MS * (weighed + 1)) * instance.penalty;
      if (weighed > hotLoad) costMs *= HOT_SLOWNESS;
      else hasCold = true;
      const cost = costMs * costMs;
      const patience = PATIENCE_ROUNDS + (instance.owedCalls += share * perShare);
      shares += share;
      if (cost * bestPatience < bestCost * patience) {
        best = index;
        bestCost = cost;
        bestPatience = patience;
      }
      if (cost > worstCost) {
        worst = index;
        worstCost = cost;
      }
    }
    this.#perShare = 1 / shares;
    const picked = hasCold ? list[best]! : leastLoadedOf(list);
    picked.owedCalls = Math.max(-1, Math.min(1, picked.owedCalls - 1));
    const drawn = candidates[Math.floor(this.random() * candidates.length)]!;
    const direction = drawn.load * drawn.inverseShare > hotLoad ? HOT_QUANTILE : HOT_QUANTILE - 1;
    this.#hotLoad = Math.max(0, hotLoad + direction * (1 + hotLoad) / 16);
    if (list !== candidates && !list.includes(drawn)) {
      const turn = this.#replacements = (this.#replacements + 1) % (2 * SHORTLIST_MAX);
      this.#shortlist[turn % 2 === 0 ? worst : turn >> 1] = drawn;
    }
    return picked;
  }

  #shortlistOf(candidates: readonly T[]): T[] {
    if (candidates === this.#candidates) return this.#shortlist;
    this.#candidates = candidates;
    const first = Math.floor(this.random() * (candidates.length - SHORTLIST_MAX + 1));
    return this.#shortlist = candidates.slice(first, first + SHORTLIST_MAX);
  }
}

function leastLoadedOf<T extends TrackedInstance>(instances: readonly T[]): T {
  let least = instances[0]!;
  let leastLoad = Infinity;
  for (let index = 0; index < instances.length; index++) {
    const instance = instances[index]!;
    const load = instance.load * instance.penalty / instance.share;
    if (load >= leastLoad) continue;
    least = instance;
    leastLoad = load;
  }
  return least;
}
