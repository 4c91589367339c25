import type { Backlog } from "./backlog.ts";

/**
 * The number of events that wait only for a free slot in an instance on one node. More instances could run them now.
 */
export interface Demand {
  /** The node's id, or `LOCAL`. */
  readonly node: string;
  readonly handler: string;
  readonly events: number;
}

/**
 * Returns a handler's demand for the autoscaler: the number of its ready jobs, divided equally among its instances. At
 * most one job per key is ready.
 */
export function demandOf({ handler, jobs, map: { consumers } }: Backlog): Demand[] {
  if (consumers.length === 0) return [];
  let ready = 0;
  for (const { state } of jobs) if (state === "ready") ready++;
  return ready === 0 ? [] : consumers.map(({ node }) => ({ node, handler, events: ready / consumers.length }));
}
