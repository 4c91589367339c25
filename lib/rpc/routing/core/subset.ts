import { hashText, mixBits, MS } from "../../../base/mod.ts";
import type { Distance } from "./tracked_instance.ts";
import type { StrategyKind } from "./strategies/strategy.ts";

/** A caller connects to so many instances. More spread one busy caller further; with fewer, what it knows of each is fresher. */
export const SUBSET_DEFAULT = 16;
/** The largest subset. */
export const SUBSET_MAX = 256;

/** Shorter round trips are all in the nearest band. */
const BAND_FIRST_MS = 10 * MS;

/** The size of a subset where nobody says one. */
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

/** Which instances a caller wants. */
export interface SubsetOptions {
  /** The caller's own random number: another caller draws another subset. */
  readonly seed: number;
  /** How many it wants of each distance, or of all together where distance does not count. */
  readonly size: number;
  /** See `Balancer.reach`. */
  readonly reach: number | undefined;
}

/** Where an instance stands in one caller's order: the same at every listing. */
export function rankOf(id: string, seed: number): number {
  return mixBits(hashText(id) ^ seed);
}

/**
 * 0 for the nearest instances and for those without an estimate, and one more for each doubling of the round trip. Callers
 * choose at random within a band: by exact estimates, all callers of a site would choose the same instances.
 */
export function bandOf({ rttMs = 0 }: Listed): number {
  return rttMs >= BAND_FIRST_MS ? 1 + Math.floor(Math.log2(rttMs / BAND_FIRST_MS)) : 0;
}

/**
 * The instances that one caller connects to: from the nearest bands, where distance counts, those whose hash with the caller's seed is lowest (rendezvous hashing). An
 * instance that comes or goes changes at most one member of a subset. Instances that `isSpent` stay in it without taking a
 * place, so that the caller keeps watching them and has `size` others.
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
