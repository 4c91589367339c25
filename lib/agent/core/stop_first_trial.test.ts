import { expect, test } from "bun:test";
import { SECOND } from "../../base/mod.ts";
import type { CallCounts } from "./error_rate.ts";
import { DOUBT_MS_MAX, SAMPLE_MS } from "./rollout.ts";
import { active, candidate, CoreHarness } from "./testing/core_harness.ts";

const OBSERVE_MS = 2 * SECOND;

function failed(errors: number, calls: number, inFlight = 0): CallCounts {
  return { calls, errors, inFlight };
}

/**
 * Replaces an instance whose counts went through `history`, of which no heartbeat has reported the last. Returns
 * "promote" or the reason of the abort, and the length of the trial.
 */
function trial(history: readonly CallCounts[], countsAt: (elapsedMs: number) => CallCounts): [string, number] {
  const harness = new CoreHarness();
  harness.spec({ swap: "after" });
  harness.up(1);
  for (const counts of history.slice(0, -1)) harness.beat(1, counts);
  const began = harness.spec({ releases: [active(1), candidate(2, { observeMs: OBSERVE_MS })] });
  if (began.includes("ping 1")) expect(harness.pong(1, history.at(-1))).toEqual([]);
  expect(harness.held(2)).toEqual(["drain 1"]);
  harness.exit(1, { code: 0, signal: null });
  harness.up(2);
  for (let elapsedMs = SAMPLE_MS; elapsedMs <= OBSERVE_MS + DOUBT_MS_MAX; elapsedMs += SAMPLE_MS) {
    harness.wait(SAMPLE_MS);
    const [result] = harness.core.onPingAnswered(harness.id(2), countsAt(elapsedMs), harness.now);
    if (result !== undefined) return [result.kind === "abort" ? result.reason : result.kind, elapsedMs];
  }
  throw new Error("the trial has no result");
}

test.each([
  [300, "5 of its 5 calls failed; of the release before, 0 of 7", 1_500],
  [1_500, "5 of its 5 calls failed; of the release before, 0 of 7", 7_500],
  [5_000, "it has served none of its 4 calls, while the release before served its own", OBSERVE_MS + DOUBT_MS_MAX],
])("a release that runs alone and fails a call every %d ms is rolled back", (intervalMs, reason, withinMs) => {
  const [result, tookMs] = trial([failed(0, 7)], (elapsedMs) => {
    const calls = Math.ceil(elapsedMs / intervalMs);
    return failed(calls, calls);
  });
  expect(result).toBe(reason);
  expect(tookMs).toBeLessThanOrEqual(withinMs);
});

test("a release that runs alone and fails every other call is rolled back", () => {
  expect(trial([failed(0, 100)], () => failed(6, 12))[0]).toEndWith("of the release before, 0 of 100");
});

test("open connections do not hide the errors of a release that runs alone", () => {
  expect(trial([failed(0, 1_000)], () => failed(20, 120, 100))[0]).toStartWith("20 of its 120 calls failed");
});

test.each<[string, CallCounts[], CallCounts]>([
  ["gets no call", [failed(0, 100)], failed(0, 0)],
  ["serves its calls", [failed(0, 100)], failed(0, 7)],
  ["fails four calls and serves one", [failed(0, 100)], failed(4, 5)],
  ["fails a small part of the calls that waited for it", [failed(0, 10_000)], failed(20, 200)],
  ["has only open connections", [failed(0, 100, 10)], failed(0, 10, 10)],
  ["has lost a few of its open connections", [failed(0, 100, 10)], failed(3, 13, 10)],
  ["fails as the old one did lately", [failed(0, 9_000), failed(20, 9_020), failed(22, 9_022)], failed(7, 7)],
  ["fails as the old one usually did", [failed(200, 1_000), failed(200, 1_020)], failed(20, 100)],
  ["fails a few calls, and the old one had none", [failed(0, 0)], failed(4, 4)],
])("a release that runs alone is promoted without delay if it %s", (_, history, counts) => {
  expect(trial(history, () => counts)).toEqual(["promote", OBSERVE_MS]);
});
