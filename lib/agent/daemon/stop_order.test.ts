import { expect, test } from "bun:test";
import { firstToDrain } from "./stop_order.ts";

function first(graph: Record<string, string[]>): string[] {
  return firstToDrain(Object.entries(graph).map(([name, callees]) => ({ name, callees, isLeased: name === "orders" })));
}

test("callers drain before their callees", () => {
  expect(first({ gateway: ["web", "orders"], web: ["orders"], orders: [] })).toEqual(["gateway"]);
  expect(first({ web: ["orders"], orders: [] })).toEqual(["web"]);
});

test("a cycle, a leased service and its callees, and a caller of other nodes are left to the later rounds", () => {
  expect(first({ ping: ["pong"], pong: ["ping"], orders: ["mail"], mail: ["ping"], web: ["remote"] })).toEqual([]);
});
