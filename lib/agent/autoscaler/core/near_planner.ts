import { ExchangeTrigger } from "./exchange_trigger.ts";
import { type Addition, bestAdditions, type CallerMap, mostUseful, routesOf } from "./near_placement.ts";
import type { NearRecord, ShortId } from "./near_record.ts";

/**
 * A caller whose round trip was within the `near` setting still counts as near up to this multiple of the setting, so
 * that measurement noise starts no replica.
 */
const NEAR_MARGIN = 1.25;
/**
 * A caller needs no extra replica if its round trip to a regular replica is within this fraction of the `near` setting.
 */
const NEEDLESS_SHARE = 0.5;

/** A live node that may run the service. All nodes list the members in one order. */
export interface NearMember {
  readonly node: ShortId;
  /** Whether the placement gives this node a replica. */
  readonly isPlaced: boolean;
  /** The node's latest report on its callers and its near replica. */
  readonly record: NearRecord | undefined;
}

/** The round trips between nodes, by their published coordinates. */
export interface Distances {
  hasCoordinate(node: ShortId): boolean;
  /** See `CallerMap.rttMs`. Both nodes have a coordinate. */
  rttMs(caller: ShortId, node: ShortId): number;
}

/** The facts of one service that all nodes know. */
export interface NearInput {
  readonly nearMs: number;
  /** The maximum number of near replicas in the cluster. */
  readonly replicasMax: number;
  readonly members: readonly NearMember[];
  readonly distances: Distances;
}

/** The near replicas that the cluster should have. */
export interface NearPlan {
  /**
   * The nodes that should claim a near replica, that is, announce that they will start one. A claim beyond
   * `replicasMax` replaces the least useful near replica.
   */
  readonly additions: readonly Addition[];
  /**
   * The nodes that must stop their near replica, or withdraw their claim to start one, because the cluster has more
   * than `replicasMax`.
   */
  readonly surplus: readonly ShortId[];
  /**
   * Whether a caller needs the replica on `node`: it is the caller's nearest instance, and no regular replica is within
   * half of the `near` setting. Considers the steady callers and `others`.
   */
  isNeeded(node: ShortId, others: readonly ShortId[]): boolean;
  /**
   * The nodes whose instance is the nearest one for a node that keeps calling the service. Such an instance must not
   * sleep, or those calls would go to a farther node.
   */
  readonly inUse: readonly ShortId[];
}

/**
 * Plans one service's near replicas: the extra replicas on nodes that are close to its callers. Every node runs a
 * planner on the same records, and carries out only its own part.
 */
export class NearPlanner {
  /** The callers that were within `near`, and have not gone beyond `NEAR_MARGIN` since. */
  #nearCallers = new Set<ShortId>();
  /**
   * The comma-separated nodes that had a near replica at the last tick, and the trigger that decides when one of those
   * replicas moves to a better node.
   */
  #current: { readonly near: string; readonly trigger: ExchangeTrigger } | undefined;

  /** Computes the current plan. Call it every `TICK_MS`. */
  tick(input: NearInput, nowMs: number): NearPlan {
    const { members, replicasMax, distances: { hasCoordinate } } = input;
    const nodesWith = (test: (member: NearMember) => boolean) => members.filter(test).map(({ node }) => node);
    const placed = nodesWith(({ isPlaced }) => isPlaced);
    const near = nodesWith(({ isPlaced, record }) => !isPlaced && record?.replica !== undefined);
    const sites = [...placed, ...near];
    if (near.join() !== this.#current?.near) this.#current = { near: near.join(), trigger: new ExchangeTrigger(nowMs) };
    // Add no replica while an instance's node lacks a network coordinate, because it may be next to any caller. A node
    // publishes its coordinate within seconds of its start.
    if (sites.length === 0 || !sites.every(hasCoordinate)) {
      const surplus = near.slice(Math.max(0, replicasMax));
      return { additions: [], surplus, inUse: [], isNeeded: (_, others) => others.length > 0 };
    }
    const map = this.#callerMap(input, sites);
    const candidates = nodesWith(({ node, record }) =>
      record?.isEligible === true && hasCoordinate(node) && !sites.includes(node)
    );
    const free = replicasMax - near.length;
    const kept = mostUseful(map, placed, near, replicasMax);
    const exchange = free === 0 ? this.#current.trigger.tick(map, { sites, near, candidates }, nowMs) : undefined;
    return {
      additions: exchange === undefined ? bestAdditions(map, sites, candidates, free) : [exchange],
      surplus: near.filter((node) => !kept.includes(node)),
      inUse: routesOf(map, sites).map(({ to }) => to),
      isNeeded: (node, others) =>
        [...others.filter(hasCoordinate), ...map.callers.map((caller) => caller.node)].some((caller) => {
          const ownMs = map.rttMs(caller, node);
          return placed.every((site) => map.rttMs(caller, site) > Math.max(ownMs, NEEDLESS_SHARE * input.nearMs)) &&
            near.every((site) => map.rttMs(caller, site) >= ownMs);
        }),
    };
  }

  /** Builds the map of the calling nodes, summing each caller's call rate over all members' reports. */
  #callerMap({ members, nearMs, distances }: NearInput, sites: readonly ShortId[]): CallerMap {
    const rates = new Map<ShortId, number>();
    for (const { node, rate } of members.flatMap(({ record }) => record?.callers ?? [])) {
      if (rate > 0 && distances.hasCoordinate(node)) rates.set(node, (rates.get(node) ?? 0) + rate);
    }
    const wereNear = this.#nearCallers;
    const isFar = (caller: ShortId, ms: number): boolean => ms > (wereNear.has(caller) ? NEAR_MARGIN : 1) * nearMs;
    const map = { callers: [...rates].map(([node, rate]) => ({ node, rate })), rttMs: distances.rttMs, isFar };
    const nearRoutes = routesOf(map, sites).filter(({ node, rttMs }) => !isFar(node, rttMs));
    this.#nearCallers = new Set(nearRoutes.map(({ node }) => node));
    return map;
  }
}
