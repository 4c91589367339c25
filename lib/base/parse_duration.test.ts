import { expect, test } from "bun:test";
import { parseDurationMs } from "./mod.ts";

test("durations are read as people and the product write them", () => {
  const cases: [string, number][] = [
    ["500ms", 500],
    ["2s", 2000],
    ["1.5s", 1500],
    ["250us", 0.25],
    ["41.3 µs", 0.0413],
    ["5 s", 5000],
    ["5 m 0 s", 300_000],
    ["1h30m", 5_400_000],
    ["12 d 4 h", 1_051_200_000],
    ["1d", 86_400_000],
    ["2w", 14 * 86_400_000],
    ["1Y 1 week 1d", 373 * 86_400_000],
    [" 2 Minutes 1 Sec ", 121_000],
  ];
  for (const [text, ms] of cases) expect(parseDurationMs(text), text).toBeCloseTo(ms, 6);
});

test("what is no duration is none", () => {
  const texts = ["", "5", "s", "-1s", "0s", "1e3s", "Infinitys", "1m 1h", "1s 1s", "1 s x", "1,5s", "5 parsecs", "1s2"];
  expect(texts.filter((text) => parseDurationMs(text) !== undefined)).toEqual([]);
});
