/**
 * Finds the nodes where replicas save their callers the most latency, in calls times milliseconds. This is the k-median
 * problem. Replicas are added greedily, and improved by exchanging one for another (Teitz and Bart, 1968). The
 * functions are pure and break ties by the order of their input, so nodes with the same records and coordinates get the
 * same results.
 */
import type { CallerRate, NearCause, ShortId } from "./near_record.ts";
import { sumOf } from "./scaling_policy.ts";

/**
 * A new replica must cut a distant caller's round trip to this fraction of its current length. A smaller gain may be
 * only an error of the network coordinates that estimate round trips.
 */
const SHORTENED_SHARE_MAX = 0.75;

/** The callers of a service, and their distances. */
export interface CallerMap {
  readonly callers: readonly CallerRate[];
  /** The estimated round trip; Infinity if the caller would not use an instance on that node. */
  rttMs(caller: ShortId, node: ShortId): number;
  /** Whether the round trip `rttMs` is so long that the caller should get a nearer instance. */
  isFar(caller: ShortId, rttMs: number): boolean;
}

/** A caller with its nearest instance. */
export interface Route extends CallerRate {
  readonly to: ShortId;
  readonly rttMs: number;
  /** The round trip to the second nearest instance. */
  readonly secondMs: number;
}

/** A replica to start. */
export interface Addition {
  readonly node: ShortId;
  /** The network latency that this replica would save all callers together, in milliseconds per second. */
  readonly saving: number;
  readonly cause: NearCause;
}

/** Returns the route from each caller to the nearest of `sites`, the nodes that have an instance. */
export function routesOf(map: CallerMap, sites: readonly ShortId[]): Route[] {
  return map.callers.map(({ node, rate }) => {
    let to = sites[0]!;
    let rttMs = Infinity;
    let secondMs = Infinity;
    for (const site of sites) {
      const siteMs = map.rttMs(node, site);
      if (siteMs < rttMs) {
        secondMs = rttMs;
        rttMs = siteMs;
        to = site;
      } else secondMs = Math.min(secondMs, siteMs);
    }
    return { node, rate, to, rttMs, secondMs };
  });
}

/** The milliseconds that all callers wait for the network in each second. */
export function costOf(routes: readonly Route[]): number {
  return sumOf(routes, ({ rate, rttMs }) => rate * rttMs);
}

/** Up to `count` replicas that bring far callers nearer, the one that saves the most first. */
export function bestAdditions(
  map: CallerMap,
  sites: readonly ShortId[],
  candidates: readonly ShortId[],
  count: number,
): Addition[] {
  const additions: Addition[] = [];
  while (additions.length < count) {
    const routes = routesOf(map, [...sites, ...additions.map(({ node }) => node)]);
    const best = bestOf(map, routes, candidates, [], SHORTENED_SHARE_MAX);
    if (best === undefined) break;
    additions.push(best);
  }
  return additions;
}

/**
 * Returns the best replica to start in place of the replica on one of the `movable` nodes. Its `saving` is reduced by
 * the latency that stopping the replaced replica adds.
 */
export function bestExchange(
  map: CallerMap,
  routes: readonly Route[],
  movable: readonly ShortId[],
  candidates: readonly ShortId[],
): Addition | undefined {
  return movable.length === 0 ? undefined : bestOf(map, routes, candidates, movable, 1);
}

/**
 * Chooses which `count` of the `movable` nodes keep their replicas. It repeatedly drops the node whose loss would add
 * the least latency for the callers.
 */
export function mostUseful(
  map: CallerMap,
  fixed: readonly ShortId[],
  movable: readonly ShortId[],
  count: number,
): readonly ShortId[] {
  let kept = movable;
  while (kept.length > Math.max(0, count)) {
    const routes = routesOf(map, [...fixed, ...kept]);
    const losses = kept.map((site) =>
      sumOf(routes, ({ to, rate, rttMs, secondMs }) => to === site && rttMs < secondMs ? rate * (secondMs - rttMs) : 0)
    );
    kept = kept.toSpliced(losses.lastIndexOf(Math.min(...losses)), 1);
  }
  return kept;
}

/**
 * Returns the candidate node on which a replica saves the most latency. A node qualifies only if it cuts some distant
 * caller's round trip below the fraction `shareMax` of its current length.
 */
function bestOf(
  map: CallerMap,
  routes: readonly Route[],
  candidates: readonly ShortId[],
  replaceable: readonly ShortId[],
  shareMax: number,
): Addition | undefined {
  const isFar = routes.map(({ node, rttMs }) => map.isFar(node, rttMs));
  if (!isFar.includes(true)) return undefined;
  const siteIndexes = routes.map(({ to }) => replaceable.indexOf(to));
  let best: Addition | undefined;
  for (const node of candidates) {
    const losses = replaceable.map(() => 0);
    let saving = 0;
    let causeSaving = 0;
    let causeIndex = -1;
    for (let index = 0; index < routes.length; index++) {
      const { node: caller, rate, rttMs, secondMs } = routes[index]!;
      const afterMs = map.rttMs(caller, node);
      if (afterMs >= rttMs) {
        if (siteIndexes[index]! >= 0) losses[siteIndexes[index]!]! += rate * (Math.min(afterMs, secondMs) - rttMs);
        continue;
      }
      const saved = rate * (rttMs - afterMs);
      saving += saved;
      if (isFar[index] && afterMs < shareMax * rttMs && saved > causeSaving) {
        causeSaving = saved;
        causeIndex = index;
      }
    }
    if (losses.length > 0) saving -= Math.min(...losses);
    if (causeIndex < 0 || !(saving > (best?.saving ?? 0))) continue;
    const { node: caller, rate, to: from, rttMs: beforeMs } = routes[causeIndex]!;
    best = { node, saving, cause: { node: caller, rate, from, beforeMs, afterMs: map.rttMs(caller, node) } };
  }
  return best;
}
