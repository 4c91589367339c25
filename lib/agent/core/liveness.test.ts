import { expect, test } from "bun:test";
import { SECOND } from "../../base/mod.ts";
import { DEFAULTS } from "./core_options.ts";
import { Liveness } from "./liveness.ts";

const at = (liveness: Liveness, seconds: number) => liveness.examine(seconds * SECOND, DEFAULTS);

test("an instance that misses two heartbeats is asked once whether it lives", () => {
  const liveness = new Liveness(0);
  expect(at(liveness, 12.4)).toBe("well");
  expect(at(liveness, 12.5)).toBe("ping");
  expect(at(liveness, 12.6)).toBe("well");
});

test("after three heartbeats and no answer it hangs", () => {
  const liveness = new Liveness(0);
  at(liveness, 12.5);
  expect(at(liveness, 17.4)).toBe("well");
  expect(at(liveness, 17.5)).toBe("hung");
});

test("a ping has its whole time to be answered", () => {
  const liveness = new Liveness(0);
  at(liveness, 16);
  expect(at(liveness, 20.9)).toBe("well");
  expect(at(liveness, 21)).toBe("hung");
});

test("a failed ping is waited for no longer", () => {
  const liveness = new Liveness(0);
  at(liveness, 16);
  liveness.onPingFailed();
  expect(at(liveness, 17.5)).toBe("hung");
});

test("a failed ping that nobody had asked for means nothing", () => {
  const liveness = new Liveness(0);
  liveness.onPingFailed();
  at(liveness, 16);
  expect(at(liveness, 17.5)).toBe("well");
});

test("what answers pings but does not report is asked again and again, and lives", () => {
  const liveness = new Liveness(0);
  for (let seconds = 12.5; seconds < 200; seconds += 12.5) {
    expect(at(liveness, seconds)).toBe("ping");
    liveness.onPingAnswered(seconds * SECOND);
  }
  expect(liveness.silentMs(200 * SECOND)).toBe(200 * SECOND);
});

test("a time in which nobody listened does not count as silence", () => {
  const liveness = new Liveness(0);
  liveness.postpone(3600 * SECOND);
  expect(at(liveness, 3612)).toBe("well");
  expect(at(liveness, 3612.5)).toBe("ping");
});

test.each([[600, 617.5], [9999, 3617.5]])(
  "beside a command of %d s, a silent instance hangs only after a further ping, and within about %d s",
  (commandSeconds, latestSeconds) => {
    const liveness = new Liveness(0);
    const results: string[] = [];
    let nowMs = 0;
    while (results.at(-1) !== "hung") {
      nowMs = liveness.nextAt(DEFAULTS);
      results.push(liveness.examine(nowMs, DEFAULTS, nowMs < commandSeconds * SECOND));
    }
    expect(results.filter((result) => result !== "well")).toEqual(["ping", "ping", "hung"]);
    expect(nowMs / SECOND).toBeWithin(latestSeconds - 17.5, latestSeconds + 0.1);
  },
);
