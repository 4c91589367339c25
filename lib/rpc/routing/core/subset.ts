import { hashText, mixBits, MS } from "../../../base/mod.ts";
import type { Distance } from "./tracked_instance.ts";
import type { StrategyKind } from "./strategies/strategy.ts";

/**
 * The default number of instances that a caller connects to. More spread a busy caller's load further; fewer keep its
 * data on each instance fresher.
 */
export const SUBSET_DEFAULT = 16;
/** The maximum number of instances in the subset that a caller connects to. */
export const SUBSET_MAX = 256;

/** Instances with a round trip below this all count as equally near when a caller selects its subset (see `bandOf`). */
const BAND_FIRST_MS = 10 * MS;

/** Returns a strategy's default subset size. */
export function subsetFor({ isBlind }: StrategyKind): number {
  return isBlind ? SUBSET_MAX : SUBSET_DEFAULT;
}

/** An instance as a directory lists it. */
export interface Listed {
  readonly id: string;
  readonly distance: Distance;
  /** The estimated round trip. */
  readonly rttMs?: number | undefined;
}

/** The options for choosing a caller's subset of instances. */
export interface SubsetOptions {
  /** The caller's random seed, so that different callers get different subsets. */
  readonly seed: number;
  /** The number of instances to select at each distance, or in total if distance is ignored. */
  readonly size: number;
  /** See `Balancer.reach`. */
  readonly reach: number | undefined;
}

/** Returns an instance's stable pseudo-random rank for the caller with this seed. */
export function rankOf(id: string, seed: number): number {
  return mixBits(hashText(id) ^ seed);
}

/**
 * Returns an instance's latency band: 0 for the nearest and for those without an estimate, plus one for each doubling
 * of the round trip. Callers choose at random within a band, because by exact estimates all callers at a site would
 * choose the same instances.
 */
export function bandOf({ rttMs = 0 }: Listed): number {
  return rttMs >= BAND_FIRST_MS ? 1 + Math.floor(Math.log2(rttMs / BAND_FIRST_MS)) : 0;
}

/**
 * Selects the instances that one caller connects to: those with the lowest rank (rendezvous hashing), from the nearest
 * bands first if distance matters. Adding or removing an instance changes at most one member of a subset. Instances for
 * which `isSpent` is true stay in the subset but do not count towards `size`, so that the caller keeps monitoring them.
 */
export function subsetOf<T extends Listed>(
  listed: readonly T[],
  { seed, size, reach }: SubsetOptions,
  isSpent: (instance: T) => boolean,
): T[] {
  const nearest = listed.reduce((least: number, { distance }) => Math.min(least, distance), Infinity);
  const farthest = reach === undefined ? Infinity : Math.max(reach, nearest);
  const ranked = listed.filter(({ distance }) => distance <= farthest)
    .map((instance) => ({
      instance,
      band: reach === undefined ? 0 : bandOf(instance),
      rank: rankOf(instance.id, seed),
    }))
    .sort((a, b) => a.band - b.band || a.rank - b.rank);
  const taken = [0, 0, 0, 0];
  const spent = [0, 0, 0, 0];
  return ranked.map(({ instance }) => instance).filter((instance) => {
    const group = reach === undefined ? 0 : instance.distance;
    if (taken[group]! >= size) return false;
    if (isSpent(instance) && spent[group]! < size) spent[group]!++;
    else taken[group]!++;
    return true;
  });
}
