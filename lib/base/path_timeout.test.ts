import { afterEach, expect, jest, test } from "bun:test";
import { pathTimeoutMs, PathTimer, RTT_MS_MAX } from "./path_timeout.ts";
import { RoundTripTable } from "./round_trip_table.ts";

afterEach(() => void jest.useRealTimers());

test.each([
  [undefined, 5000],
  [NaN, 5000],
  [350, 5000],
  [2600, 15_400],
  [RTT_MS_MAX, 125_000],
  [Infinity, 125_000],
])("a handshake of 5 s at a round trip of %p ms gets %d ms", (rttMs, timeoutMs) => {
  expect(pathTimeoutMs(5000, "handshake", rttMs)).toBe(timeoutMs);
});

test("a timer follows a round trip that is measured while it runs", () => {
  jest.useFakeTimers();
  const waited: number[] = [];
  const path: { rttMs?: number } = {};
  using _near = new PathTimer(5000, "handshake", () => undefined, (waitedMs) => waited.push(waitedMs));
  using _far = new PathTimer(5000, "handshake", () => path.rttMs, (waitedMs) => waited.push(waitedMs));
  jest.advanceTimersByTime(2600);
  path.rttMs = 2600;
  jest.advanceTimersByTime(12_000);
  expect(waited).toEqual([5000]);
  jest.advanceTimersByTime(800);
  expect(waited).toEqual([5000, 15_400]);
});

test("one fast answer makes a peer near, and only several slow ones make it far", () => {
  const table = new RoundTripTable(1);
  const after = (rttMs: number): number | undefined => (table.note("bob", rttMs), table.of("bob"));
  expect([5000, 1, 3000, 3000, 3000, 3000, 2].map(after)).toEqual([5000, 1, 1, 1, 1, 3000, 2]);
  table.outdate("bob");
  expect([table.of("bob"), after(9000)]).toEqual([2, 9000]);
  table.note("cid", 1);
  expect(table.of("bob")).toBeUndefined();
});
