import { expect, test } from "bun:test";
import { forEachSeed, Random } from "../../../base/sim/mod.ts";
import { type OrderedItems, OrderedMap } from "./ordered_map.ts";

interface Item {
  readonly key: string;
  readonly value: number;
}

const STEPS = 3_000;

test("a map has its items in order, and what was held stays as it was", () => {
  forEachSeed({ file: import.meta.path, test: "a map has its items in order", count: 20 }, (seed) => {
    const chance = new Random(seed);
    const keyOf = () => `${chance.integer(0, 2_000)}`.padStart(chance.pick([1, 4]), "0");
    const map = new OrderedMap<Item>();
    const expected = new Map<string, Item>();
    // From an empty tree to one of three levels.
    for (let count = chance.pick([0, 1, 40, 2_000]); count > 0; count--) {
      const item = { key: keyOf(), value: -count };
      expected.set(item.key, item);
    }
    map.fill(inOrder(expected));
    const held: { readonly items: OrderedItems<Item>; readonly expected: Item[] }[] = [];
    let deletions = 0.2;
    for (let step = 0; step < STEPS; step++) {
      const item = { key: keyOf(), value: step };
      if (step % 500 === 499) deletions = chance.pick([0.1, 0.9]);
      if (chance.withProbability(0.5)) expect(map.get(item.key)).toBe(expected.get(item.key)!);
      if (chance.withProbability(deletions)) {
        map.delete(item.key);
        expected.delete(item.key);
      } else {
        map.set(item);
        expected.set(item.key, item);
      }
      if (chance.withProbability(0.01)) held.push({ items: map.hold(), expected: inOrder(expected) });
    }
    held.push({ items: map, expected: inOrder(expected) });
    for (const { items, expected } of held) compare(items, expected, keyOf(), keyOf());
  });
});

function inOrder(items: ReadonlyMap<string, Item>): Item[] {
  return [...items.values()].sort((a, b) => a.key < b.key ? -1 : 1);
}

function compare(items: OrderedItems<Item>, expected: readonly Item[], from: string, end: string): void {
  expect(items.size).toBe(expected.length);
  expect([...items.items()]).toEqual(expected as Item[]);
  const part = expected.filter(({ key }) => key >= from && key < end);
  expect(items.count(from, end)).toBe(part.length);
  expect([...items.items(from, end)]).toEqual(part);
  expect([...items.itemsBackwards(from, end)]).toEqual(part.toReversed());
}
