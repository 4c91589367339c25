import { compareText } from "../../base/mod.ts";
import type { Spread } from "../../service/agent_api/mod.ts";

/** A node's name and location. */
export interface Place {
  readonly name: string;
  readonly region: string;
  readonly zone: string;
}

/** Returns the next item in round-robin order. */
type Rotation<T> = () => T;

/**
 * Distributes `count` replicas, and returns each place's share in the order of `places`.
 *
 * Replicas go round-robin to regions, zones or nodes, as far apart as possible: when spreading by node, the second
 * replica goes to another region if there is one, or else to another zone. Larger regions and zones come first and
 * names break ties, so the result is deterministic. Raising `count` never lowers a share.
 */
export function spread(places: readonly Place[], by: Spread, count: number): number[] {
  if (places.length === 0) return [];
  const shares = new Map(places.map((place) => [place, 0]));
  const next = rotationBy(places, by);
  for (let replica = 0; replica < count; replica++) {
    const place = next();
    shares.set(place, shares.get(place)! + 1);
  }
  return places.map((place) => shares.get(place)!);
}

function rotationBy(places: readonly Place[], by: Spread): Rotation<Place> {
  const regions = groups(places, ({ region }) => region).map((region) => groups(region, ({ zone }) => zone));
  switch (by) {
    case "region":
      return rotation(regions.map((zones) => rotation(zones.map((nodes) => around(nodes)))));
    case "zone":
      return rotation(interleaved(regions).map((nodes) => around(nodes)));
    case "node":
      return around(interleaved(regions.map(interleaved)));
  }
}

/** Groups places by a key. The groups are sorted by descending size and then by name, and their items by name. */
function groups(places: readonly Place[], keyOf: (place: Place) => string): Place[][] {
  return [...Map.groupBy(places, keyOf)]
    .sort(([a, first], [b, second]) => second.length - first.length || compareText(a, b))
    .map(([, group]) => group.toSorted((a, b) => compareText(a.name, b.name)));
}

/** The first of every list, then the second of every list that has one, and so on. */
function interleaved<T>(lists: readonly (readonly T[])[]): T[] {
  const longest = Math.max(...lists.map(({ length }) => length));
  return Array.from({ length: longest }, (_, index) => lists.flatMap((list) => list.slice(index, index + 1))).flat();
}

function around<T>(items: readonly T[]): Rotation<T> {
  let at = 0;
  return () => items[at++ % items.length]!;
}

function rotation<T>(rotations: readonly Rotation<T>[]): Rotation<T> {
  const next = around(rotations);
  return () => next()();
}
