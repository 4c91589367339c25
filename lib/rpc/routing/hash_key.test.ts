import { expect, test } from "bun:test";
import { keyOfCall } from "./hash_key.ts";

const method = { params: ["order", "tenant"].map((name) => ({ name, type: { kind: "unknown" } as const })) };
const args = [{ user: { id: 7 }, lines: ["a"] }, "acme"];

test.each([
  ["tenant", "acme"],
  ["user.id", "7"],
  ["order.user.id", "7"],
  ["lines.0", "a"],
  ["nothing.here", undefined],
])("the key %s names a parameter, or a field of the first one", (path, key) => {
  expect(keyOfCall(path, method, args)).toBe(key);
});

test("without a path the key is the first argument, whatever the order of its fields", () => {
  const keyOf = (value: unknown) => keyOfCall(undefined, method, [value]);
  expect(keyOf({ a: 1n, b: [new Date(5)], c: undefined })).toBe(keyOf({ b: [new Date(5)], a: 1n })!);
  expect(keyOf({ a: 1 })).not.toBe(keyOf({ a: 2 })!);
  expect(keyOf(undefined)).toBeUndefined();
  const circle: unknown[] = [];
  circle.push(circle);
  expect(keyOf(circle)).toBe("");
});
