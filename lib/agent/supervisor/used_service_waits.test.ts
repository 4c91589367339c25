import { afterEach, beforeEach, expect, jest, test } from "bun:test";
import { RETURN_GAP_MS, REVIEW_MS, UsedServiceWaits } from "./used_service_waits.ts";

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

class Site {
  isDeployed = true;
  #up: readonly string[] = [];
  #resets = 0;
  readonly #waits = new UsedServiceWaits({
    isUp: (service) => this.#up.includes(service),
    isDeployed: () => this.isDeployed,
    resetFailures: () => this.#resets++,
    log: () => {},
  });

  crashBeside(...up: string[]): void {
    this.#up = up;
    this.#waits.onCrash("web", ["db", "cache", "web"]);
  }

  resetsWith(...up: string[]): number {
    this.#up = up;
    this.#resets = 0;
    jest.advanceTimersByTime(REVIEW_MS);
    return this.#resets;
  }
}

test("the return of each used service ends the back-off once", () => {
  const site = new Site();
  site.crashBeside();
  site.crashBeside();
  expect([[], ["db"], ["db"], ["db", "cache"]].map((up) => site.resetsWith(...up))).toEqual([0, 1, 0, 1]);
});

test("a crash keeps its back-off if all other used services are up", () => {
  const site = new Site();
  site.crashBeside("db", "cache");
  expect(site.resetsWith("db", "cache", "web")).toBe(0);
});

test("a used service that keeps returning ends the back-off once a minute", () => {
  const site = new Site();
  const resets = [0, 0, RETURN_GAP_MS].map((pauseMs) => {
    jest.advanceTimersByTime(pauseMs);
    site.crashBeside();
    return site.resetsWith("db");
  });
  expect(resets).toEqual([1, 0, 1]);
});

test("a removed service waits no longer", () => {
  const site = new Site();
  site.crashBeside();
  site.isDeployed = false;
  expect(site.resetsWith("db")).toBe(0);
  expect(jest.getTimerCount()).toBe(0);
});
