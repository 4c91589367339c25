import { afterEach, beforeEach, expect, jest, test } from "bun:test";
import { MINUTE, SECOND } from "../../base/mod.ts";
import { active, CoreHarness } from "../core/testing/core_harness.ts";
import { REVIEW_MS, UsedServiceWaits } from "./used_service_waits.ts";

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

const PROGRAM_TIMEOUTS = { startTimeoutMs: 30 * SECOND, drainTimeoutMs: SECOND, boundsAllAttempts: true };

/**
 * Returns how long after its database a site is up. A start of the site takes `startMs`, and ends in a crash if it
 * began before the database was up.
 */
function siteDelayMs(databaseMs: number, startMs: number): number {
  const site = new CoreHarness();
  let startedAtMs = Infinity;
  const perform = (effects: readonly string[]): void => {
    if (!effects.includes("spawn 1")) return;
    site.spawned(1);
    startedAtMs = site.now;
  };
  const waits = new UsedServiceWaits({
    isUp: () => site.now >= databaseMs,
    isDeployed: () => true,
    resetFailures: () => perform(site.did(site.core.resetFailures(site.id(1), site.now))),
    log: () => {},
  });
  perform(site.spec({ releases: [{ ...active(1), timeouts: PROGRAM_TIMEOUTS }] }));
  while (!site.core.isUp("hello") && site.now < databaseMs + MINUTE) {
    perform(site.wait(REVIEW_MS));
    jest.advanceTimersByTime(REVIEW_MS);
    if (site.now < startedAtMs + startMs) continue;
    if (startedAtMs >= databaseMs) site.registered(1);
    else {
      startedAtMs = Infinity;
      perform(site.exit(1));
      waits.onCrash("hello", ["db"]);
    }
  }
  expect(site.core.service("hello")).toMatchObject({ state: "up", failure: undefined });
  return site.now - databaseMs;
}

test.each([10 * SECOND, 3 * MINUTE, 30 * MINUTE])("a site starts right after a database that takes %d ms", (tookMs) => {
  for (const startMs of [SECOND / 2, 4 * SECOND]) {
    for (const laterMs of [0, 7 * SECOND, 14 * SECOND]) {
      // A start that is under way fails first.
      expect(siteDelayMs(tookMs + laterMs, startMs)).toBeLessThanOrEqual(2 * startMs + SECOND);
    }
  }
});
