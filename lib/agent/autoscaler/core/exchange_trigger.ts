import { MINUTE, SECOND } from "../../../base/mod.ts";
import { type Addition, bestExchange, type CallerMap, costOf, routesOf } from "./near_placement.ts";
import type { CallerRate, ShortId } from "./near_record.ts";

/** For this long after a near replica has started or stopped, even a small latency saving moves a replica. */
const SETTLING_MS = 3 * MINUTE;
/**
 * The interval between searches for a better node for a replica. A search costs callers × nodes steps, which is too
 * much for every tick.
 */
const CHECK_MS = 10 * SECOND;

/** The fraction of all callers' network latency that the best move of a replica would save. */
interface Saving {
  readonly share: number;
  /** The part of `share` caused by changes in demand since the replicas settled. Changed coordinates cause the rest. */
  readonly shareOfDemand: number;
  readonly isSettling: boolean;
}

/** The conditions for moving a near replica to another node. One of them must hold at every check for `forMs`. */
const RULES: readonly { readonly forMs: number; holds(saving: Saving): boolean }[] = [
  { forMs: 1 * MINUTE, holds: ({ share, isSettling }) => isSettling && share > 0.02 },
  { forMs: 3 * MINUTE, holds: ({ shareOfDemand }) => shareOfDemand > 0.04 },
  // Noise in the network coordinates saves far less than 20 %, but a real change of a network route can save more.
  { forMs: 1 * MINUTE, holds: ({ share }) => share > 0.2 },
];

/** The nodes that run, or could run, a service that already has its maximum number of near replicas. */
export interface FullSites {
  /**
   * `sites` lists all nodes with an instance of the service, and `near` lists those of them that run a near replica.
   */
  readonly sites: readonly ShortId[];
  readonly near: readonly ShortId[];
  readonly candidates: readonly ShortId[];
}

/** Decides when a near replica moves to a better node. A trigger is valid for one set of near replicas. */
export class ExchangeTrigger {
  #checkAtMs = 0;
  /** Since when each of `RULES` holds. */
  #heldSinceMs: (number | undefined)[] = [];
  /** The callers' rates at the end of the first `SETTLING_MS`, as the baseline for later changes in demand. */
  #settledCallers: readonly CallerRate[] | undefined;

  constructor(private readonly sinceMs: number) {}

  /** The replica to start in place of the least useful one, if a move is due. */
  tick(map: CallerMap, sites: FullSites, nowMs: number): Addition | undefined {
    if (nowMs < this.#checkAtMs) return undefined;
    this.#checkAtMs = nowMs + CHECK_MS;
    const isSettling = nowMs - this.sinceMs < SETTLING_MS;
    if (isSettling || this.#settledCallers === undefined) this.#settledCallers = map.callers;
    const { best, share } = bestMove(map, sites);
    const shareBefore = isSettling || share === 0
      ? share
      : bestMove({ ...map, callers: this.#settledCallers }, sites).share;
    const saving = { share, shareOfDemand: share - shareBefore, isSettling };
    this.#heldSinceMs = RULES.map(({ holds }, rule) => holds(saving) ? this.#heldSinceMs[rule] ?? nowMs : undefined);
    return RULES.some(({ forMs }, rule) => nowMs - (this.#heldSinceMs[rule] ?? nowMs) >= forMs) ? best : undefined;
  }
}

function bestMove(map: CallerMap, { sites, near, candidates }: FullSites): { best?: Addition; share: number } {
  const routes = routesOf(map, sites);
  const best = bestExchange(map, routes, near, candidates);
  return best === undefined ? { share: 0 } : { best, share: best.saving / costOf(routes) };
}
