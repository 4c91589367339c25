import { expect, test } from "bun:test";
import { decodeRules, encodeRules } from "./rule_encoding.ts";
import { rulesAfter } from "./scaling_rules.ts";
import { minimumAt, parseHours } from "./scheduled_minimum.ts";

const TABLE = { "Mon-Fri 08:00-18:00": 5, "fri 22 – 6": 3, "SATURDAY, sun": 2 };

test.each([
  ["2026-07-06T05:59:00Z", undefined],
  ["2026-07-06T06:00:00Z", 5],
  ["2026-01-05T06:30:00Z", undefined],
  ["2026-07-06T16:00:00Z", undefined],
  ["2026-07-10T21:00:00Z", 3],
  ["2026-07-11T03:59:00Z", 3],
  ["2026-07-11T04:00:00Z", 2],
])("the minimum at %s in Berlin is %p", (time, minimum) => {
  expect(minimumAt(TABLE, "Europe/Berlin", new Date(time))).toBe(minimum);
});

test.each(["", "8", "25:00-26:00", "08:60-09:00", "8-8", "Mo-Xy", "t", "mon-tue-wed", "mon,"])(
  "%p is no span",
  (text) => {
    expect(parseHours(text)).toBeUndefined();
  },
);

test("a change replaces the targets together, and leaves the rules that it does not name", () => {
  const before = { cpuTarget: 0.5, rpsTarget: 9, cooldownMs: 5 };
  expect(rulesAfter(before, { inFlightTarget: 3 })).toEqual({ inFlightTarget: 3, cooldownMs: 5 });
  expect(rulesAfter(before, { cooldownMs: 0 })).toEqual({ ...before, cooldownMs: 0 });
});

test("the longest rules fit into a size record, and mean the same after it", () => {
  const numbers = { cpuTarget: 0.7, inFlightTarget: 1, rpsTarget: 2, p99TargetMs: 3, memoryTargetBytes: 2 ** 29 };
  const rules = {
    ...numbers,
    metric: "m".repeat(40),
    metricTarget: 0.1,
    cooldownMs: 0,
    nearMs: 20,
    timeZone: "America/Argentina/ComodRivadavia",
    minReplicasAt: Object.fromEntries(Array.from({ length: 8 }, (_, hour) => [`Mon-Thu,Sun 0${hour}:30-24:00`, hour])),
  };
  const bytes = encodeRules({ rules, fixedAfter: 3 });
  expect(bytes.length).toBeLessThanOrEqual(200);
  expect(decodeRules(bytes)).toEqual({ rules, fixedAfter: 3 });
  expect(decodeRules(bytes.subarray(0, 40))).toEqual({ rules: {} });
  expect(decodeRules(encodeRules({ rules: { rpsTarget: -1 } }))).toEqual({ rules: {} });
});
