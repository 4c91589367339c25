import { expect, test } from "bun:test";
import { keysOf } from "./lazy_keys.ts";

test("a proxy that has a value for every key gives only its own keys", () => {
  const counts = new Proxy<Record<string | symbol, number>>({ apples: 2 }, { get: (known, key) => known[key] ?? 0 });
  expect([...keysOf(counts)]).toEqual(["apples"]);
});
