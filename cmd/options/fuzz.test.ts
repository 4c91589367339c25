import { expect, test } from "bun:test";
import { SECOND, tolerating, UsageError } from "../../lib/base/mod.ts";
import { forEachFixedSeed, mutateText, seedCount, SOAK_LIMIT_MS } from "../../lib/base/testing/mod.ts";
import { localTime, parsePastTime, parseTimeRange } from "./time.ts";

const SEEDS = seedCount(15, 500, 50_000);
const NOW = new Date("2026-03-29T01:30:00Z");
const TIMES = [
  ...[
    "now",
    "5m",
    "1d 2h ago",
    "10:42",
    "24:00",
    "noon yesterday",
    "2026-03-01 2pm",
    "Feb 28 23:59:59,5",
    "3 Sept 2025",
  ],
  ...["02:30 Europe/Berlin", "20260301T1042Z", "0000-01-01T00:00:00.000+23:59", "9999-12-31", "99999999d"],
];

test("odd times are refused, or give valid dates in order that begin in the past", async () => {
  await forEachFixedSeed(SEEDS, (random) => {
    const odd = mutateText(random.pick(TIMES), random, [..."01369:-+. tz", "pm", " utc"]);
    const at = tolerating(UsageError, () => parsePastTime(odd, NOW)) ?? NOW;
    expect(at.getTime()).toBeLessThanOrEqual(NOW.getTime());
    const other = random.pick(TIMES);
    for (const texts of [{ since: odd, until: other }, { since: other, until: odd }]) {
      const { since = NOW, until = NOW } = tolerating(UsageError, () => parseTimeRange(texts, NOW)) ?? {};
      expect(since.getTime()).toBeWithin(0, Math.min(until.getTime(), NOW.getTime()) + 1);
    }
  });
}, SOAK_LIMIT_MS);

test("a printed time is read as the same instant", async () => {
  await forEachFixedSeed(SEEDS, (random) => {
    const time = new Date(NOW.getTime() - random.integer(0, 1e9) * SECOND);
    const iso = time.toISOString();
    expect(parsePastTime(random.pick([localTime(time), iso, iso.replace(/[-:]/g, ""), iso.replace(/[.:]/g, "-")]), NOW))
      .toEqual(time);
  });
}, SOAK_LIMIT_MS);
