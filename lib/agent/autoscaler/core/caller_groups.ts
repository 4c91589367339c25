import { type CallerRate, CALLERS_MAX, type ShortId } from "./near_record.ts";
import { sumOf } from "./scaling_policy.ts";

/**
 * Reduces the callers to at most `CALLERS_MAX`, so that they fit into a record. Callers that are near each other form a
 * group, and all its calls are attributed to its most central node.
 */
export function groupedCallers(
  callers: readonly CallerRate[],
  rttMs: (from: ShortId, to: ShortId) => number,
): readonly CallerRate[] {
  if (callers.length <= CALLERS_MAX) return callers;
  // Start each further group at the caller with the largest call rate times distance to its nearest group.
  const places = callers.map((caller) => ({ caller, group: 0, distanceMs: Number.MAX_SAFE_INTEGER }));
  for (let group = 0; group < CALLERS_MAX; group++) {
    const first = lowestOf(places, ({ caller, distanceMs }) => -caller.rate * distanceMs).caller;
    for (const place of places) {
      const distanceMs = rttMs(place.caller.node, first.node);
      if (distanceMs < place.distanceMs) {
        place.group = group;
        place.distanceMs = distanceMs;
      }
    }
  }
  return [...Map.groupBy(places, ({ group }) => group).values()].map((group) => {
    const members = group.map(({ caller }) => caller);
    const centre = lowestOf(members, (to) => sumOf(members, ({ node, rate }) => rate * rttMs(node, to.node)));
    return { node: centre.node, rate: sumOf(members, ({ rate }) => rate) };
  });
}

function lowestOf<T>(items: readonly T[], costOf: (item: T) => number): T {
  const costs = items.map(costOf);
  return items[costs.indexOf(Math.min(...costs))]!;
}
