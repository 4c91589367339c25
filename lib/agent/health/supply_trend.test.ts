import { expect, test } from "bun:test";
import { DAY, GIB, HOUR, MIB, MINUTE, SECOND } from "../../base/mod.ts";
import { SupplyTrend } from "./supply_trend.ts";

/** The times of the readings that warn, on a disk of `size` of which `usedAt` tells the use. */
function warningsOf(size: number, usedAt: (atMs: number) => number, forMs: number, everyMs = MINUTE): number[] {
  const trend = new SupplyTrend(5 * GIB);
  const times = Array.from({ length: forMs / everyMs + 1 }, (_, index) => index * everyMs);
  return times.filter((atMs) => trend.see(size - usedAt(atMs), size, atMs) !== undefined);
}

/** The bytes of a download that begins after an hour. */
function download(bytes: number, lengthMs: number): (atMs: number) => number {
  return (atMs) => bytes * Math.min(Math.max((atMs - HOUR) / lengthMs, 0), 1);
}

test("little room warns at once, but not on a huge disk with much room in a small share", () => {
  expect(warningsOf(1000 * MIB, () => 970 * MIB, 0)).toEqual([0]);
  expect(warningsOf(30 * GIB, () => 28 * GIB, 0)).toEqual([0]);
  expect(warningsOf(1000 * MIB, () => 800 * MIB, HOUR)).toEqual([]);
  expect(warningsOf(16_000 * GIB, () => 15_800 * GIB, HOUR)).toEqual([]);
});

test("a disk that fills steadily warns from a day before it is full, and without a pause", () => {
  const times = warningsOf(300 * GIB, (atMs) => 100 * GIB * atMs / DAY, 3 * DAY, HOUR / 4);
  expect(times[0]).toBeWithin(47.5 * HOUR, 48.5 * HOUR);
  expect(times).toHaveLength((3 * DAY - times[0]!) / (HOUR / 4) + 1);
});

test("a disk that fills within minutes warns within minutes", () => {
  for (const everyMs of [SECOND, MINUTE]) {
    const [first] = warningsOf(1000 * MIB, (atMs) => atMs / SECOND * MIB, 10 * MINUTE, everyMs);
    expect(first).toBeLessThanOrEqual(3 * MINUTE);
  }
});

test("growth that comes once an hour or once a night is seen", () => {
  const hourly = warningsOf(300 * GIB, (atMs) => 4 * GIB * Math.floor(atMs / HOUR), 70 * HOUR, HOUR / 4);
  expect(hourly[0]).toBeWithin(45 * HOUR, 55 * HOUR);
  const nightly = warningsOf(330 * GIB, (atMs) => 40 * GIB * Math.floor(atMs / DAY), 8 * DAY + 12 * HOUR, HOUR);
  expect(nightly[0]).toBeWithin(7 * DAY, 8 * DAY + HOUR);
});

test.each([10 * SECOND, MINUTE])("one large download is no trend, with a reading every %d ms", (everyMs) => {
  expect(warningsOf(25 * GIB, download(15 * GIB, 20 * SECOND), 2 * HOUR, everyMs)).toEqual([]);
  expect(warningsOf(25 * GIB, download(2 * GIB, 15 * MINUTE), 2 * HOUR, everyMs)).toEqual([]);
});

test("files that come and go are no trend", () => {
  expect(warningsOf(25 * GIB, (atMs) => GIB * (atMs % (10 * MINUTE)) / (10 * MINUTE), 6 * HOUR)).toEqual([]);
});

test("the warning ends when the growth has ended, or room was made", () => {
  expect(warningsOf(100 * GIB, download(50 * GIB, 30 * MINUTE), 6 * HOUR).at(-1)).toBeWithin(HOUR, 2 * HOUR);
  expect(warningsOf(1000 * MIB, (atMs) => (atMs < HOUR ? 950 : 500) * MIB, 2 * HOUR).at(-1)).toBe(59 * MINUTE);
});

test("a disk that hovers around the threshold warns once", () => {
  const times = warningsOf(1000 * MIB, (atMs) => (atMs % (2 * MINUTE) === 0 ? 905 : 895) * MIB, HOUR);
  expect(times).toHaveLength(61);
});

test("a file system that tells no size never warns", () => {
  expect(warningsOf(0, () => 0, HOUR)).toEqual([]);
});
