import { expect, test } from "bun:test";
import { setBounded } from "./mod.ts";

test("a full map forgets the entry that was set longest ago, and only for a new key", () => {
  const map = new Map<string, number>();
  for (const [value, key] of [..."abca"].entries()) setBounded(map, key, value, 3);
  expect([...map]).toEqual([["b", 1], ["c", 2], ["a", 3]]);
  setBounded(map, "d", 4, 3);
  expect([...map.keys()]).toEqual(["c", "a", "d"]);
});
