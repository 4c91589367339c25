import { afterEach, beforeEach, expect, jest, test } from "bun:test";
import { HOUR, MINUTE, SECOND } from "../../base/mod.ts";
import { requestIdOf } from "../http_mapping/mod.ts";
import { FailureLog, REASONS_MAX } from "./failure_log.ts";

const REQUEST = new Request("http://shop/cart?key=secret");
let lines: string[];
let repeats: string[];
let stopping: AbortController;
let failures: FailureLog;

beforeEach(() => {
  jest.useFakeTimers();
  lines = [];
  repeats = [];
  stopping = new AbortController();
  failures = new FailureLog({
    log: (line) => lines.push(line),
    logRepeat: (line) => repeats.push(line),
    stopping: stopping.signal,
  });
});
afterEach(() => void jest.useRealTimers());

test("a failure is one line of text, without the query", () => {
  failures.add(REQUEST, "web", "no\n  such \x1b[2J\x9b\u202e", 500);
  expect(lines).toEqual([
    `warn: GET /cart for web: no such \\u001b[2J\\u009b\\u202e (status 500, request ${requestIdOf(REQUEST)})`,
  ]);
});

test("an hour's repeats take about a line a minute, and all are counted", () => {
  for (let ms = 0; ms < HOUR; ms += 10 * SECOND) {
    failures.add(REQUEST, "web", `down for ${ms} ms`, 503);
    jest.advanceTimersByTime(10 * SECOND);
  }
  jest.advanceTimersByTime(2 * MINUTE);
  expect(lines.length).toBeLessThan(70);
  expect(lines.reduce((sum, line) => sum + Number(/(\d+) more/.exec(line)?.[1] ?? 1), 0)).toBe(360);
  failures.add(REQUEST, "web", "down for 0 ms", 503);
  expect([lines.at(-1), repeats.length]).toEqual([lines[0], 359]);
});

test("too many reasons share one count, which a stop writes", () => {
  for (let count = 0; count < REASONS_MAX + 10; count++) failures.add(REQUEST, "web", "x".repeat(count), 500);
  stopping.abort();
  expect(lines).toHaveLength(REASONS_MAX + 2);
  expect(lines.at(-1)).toEndWith("(9 more requests failed for this or another reason)");
});
