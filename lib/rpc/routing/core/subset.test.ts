import { expect, test } from "bun:test";
import { type Listed, subsetOf } from "./subset.ts";

const fleet = (count: number, distance: Listed["distance"] = 1): Listed[] =>
  Array.from({ length: count }, (_, index) => ({ id: `${distance}/s@${index}`, distance }));
const idsOf = (listed: readonly Listed[], seed: number, reach?: number, spent: readonly string[] = []): string[] =>
  subsetOf(listed, { seed, size: 16, reach }, ({ id }) => spent.includes(id)).map(({ id }) => id);

test("a caller of 1,000 instances keeps its subset, but for one member, when an instance comes or goes", () => {
  const listed = fleet(1_000);
  const before = idsOf(listed, 7);
  expect(before).toHaveLength(16);
  expect(idsOf(listed.toReversed(), 7)).toEqual(before);
  expect(idsOf(listed.filter(({ id }) => id !== before[0]), 7).slice(0, 15)).toEqual(before.slice(1));
  expect(idsOf(fleet(1_001), 7).filter((id) => !before.includes(id)).length).toBeLessThanOrEqual(1);
});

test("the subsets of many callers cover all instances about evenly", () => {
  const listed = fleet(100);
  const counts = Map.groupBy(
    Array.from({ length: 1_000 }, (_, seed) => idsOf(listed, seed * 2_654_435)).flat(),
    (id) => id,
  );
  expect(counts.size).toBe(100);
  for (const callers of counts.values()) expect(callers.length).toBeWithin(110, 210);
});

test("an ejected member stays in the subset, and another one joins", () => {
  const before = idsOf(fleet(100), 1);
  const after = idsOf(fleet(100), 1, undefined, [before[3]!]);
  expect([after.length, after.slice(0, 16)]).toEqual([17, before]);
});

test("each distance within reach has a subset of its own, and the nearest one always counts", () => {
  const listed = [...fleet(3, 1), ...fleet(100, 2), ...fleet(100, 3)];
  expect([0, 2, undefined].map((reach) => idsOf(listed, 1, reach).length)).toEqual([3, 19, 16]);
});

test("a subset of 100,000 instances is as small", () => {
  expect(idsOf(fleet(100_000), 1)).toHaveLength(16);
});
