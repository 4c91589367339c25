import { expect, test } from "bun:test";
import { isOnLargeLan } from "./large_lan.ts";

test("only a direct, private and loss-free path among ten members counts as a large LAN", () => {
  const record = { addresses: ["10.0.0.7"], isBehindRouter: false };
  expect(isOnLargeLan(record, 10, false)).toBe(true);
  expect(isOnLargeLan(record, 9, false)).toBe(false);
  expect(isOnLargeLan(record, 10, true)).toBe(false);
  expect(isOnLargeLan({ ...record, isBehindRouter: true }, 10, false)).toBe(false);
  expect(isOnLargeLan({ ...record, addresses: ["192.0.2.7", "10.0.0.7"] }, 10, false)).toBe(false);
});
