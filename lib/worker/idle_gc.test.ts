import { expect, test } from "bun:test";
import { MIB } from "../base/mod.ts";
import { isIdleGcDue } from "./idle_gc.ts";

const MEMBER = { callsPerSecond: 2, memoryBytes: 18 * MIB };

test("an instance collects its garbage after its start and every 60 heartbeats, also while others ask who it is", () => {
  const beats = Array.from({ length: 120 }, (_, index) => index + 1);
  expect(beats.filter((beat) => isIdleGcDue(beat, MEMBER))).toEqual([2, 60, 120]);
});

test("an instance that is busy or has much in memory leaves its garbage to the runtime", () => {
  expect(isIdleGcDue(60, { ...MEMBER, callsPerSecond: 100 })).toBe(false);
  expect(isIdleGcDue(60, { ...MEMBER, memoryBytes: 400 * MIB })).toBe(false);
});
