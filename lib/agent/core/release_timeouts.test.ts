import { expect, test } from "bun:test";
import { MINUTE, SECOND, stopBudget } from "../../base/mod.ts";
import { CRASH_LOOP_FAILURES } from "./crash_loop.ts";
import { FINAL_CHECK_MS, START_EXTENSIONS_MAX, SYNC_EXTENSION_MS_MAX, SYNC_GRACE_MS } from "./slot.ts";
import { active, CoreHarness } from "./testing/core_harness.ts";

const timeouts = { startTimeoutMs: 2 * MINUTE, drainTimeoutMs: 5 * MINUTE };
const releases = [{ ...active(1), timeouts }];

test("a process has the start time of its release, and starts that time out are a crash loop", () => {
  const harness = new CoreHarness();
  harness.spec({ releases, minReplicas: 1 });
  for (let failures = 0; failures < CRASH_LOOP_FAILURES; failures++) {
    if (failures > 0) expect(harness.wait(5 * SECOND)).toEqual(["spawn 1"]);
    harness.spawned(1);
    expect(harness.wait(2 * MINUTE)).toEqual([]);
    expect(harness.wait(FINAL_CHECK_MS)).toEqual(["kill 1"]);
    harness.exit(1, { code: null, signal: "SIGKILL" });
  }
  expect(harness.core.service("hello")?.failure).toContain("crash-looping: failed to start: not ready after 120 s");
});

test.each(["started", "adopted"])("a process that was %s drains by its own release, also when that is gone", (how) => {
  const harness = new CoreHarness();
  if (how === "adopted") {
    harness.core.adopt({ id: harness.id(1), release: 1, species: "species", pid: 101, timeouts }, 0);
  }
  harness.spec({ releases });
  if (how === "started") harness.spawned(1);
  harness.registered(1);
  expect(harness.did(harness.core.removeService("hello", harness.now))).toEqual(["drain 1"]);
  expect(harness.wait(stopBudget(5 * MINUTE).workerMs - 1)).toEqual([]);
  expect(harness.wait(1)).toEqual(["kill 1"]);
});

test.each([
  ["until shortly after its sync", "stop", SYNC_GRACE_MS, []],
  ["for a limited time", "stop", SYNC_EXTENSION_MS_MAX, ["hello"]],
  ["unless the agent shuts down", "shutdown", 0, ["hello"]],
])("a draining process that waits for its copies is spared %s", (_, cause, extraMs, syncingLast) => {
  const harness = new CoreHarness();
  harness.spec({ releases });
  harness.spawned(1);
  harness.registered(1);
  if (cause === "stop") harness.spec({ releases, stopped: true });
  else harness.core.drainAll(harness.now);
  expect(harness.wait(stopBudget(5 * MINUTE).workerMs + extraMs - 1, ["hello"])).toEqual([]);
  expect(harness.wait(1, syncingLast)).toEqual(["kill 1"]);
});

test.each([[1, 1], [60, 2 * START_EXTENSIONS_MAX]])("a start that loses %d minutes gets %d back", (lost, given) => {
  const harness = new CoreHarness();
  harness.spec({ releases });
  harness.spawned(1);
  harness.core.extendStarts("hello", lost * MINUTE, harness.now);
  const [pid] = harness.core.startingPids() as [number];
  expect(harness.core.startLeftMs(harness.id(1), pid, harness.now)).toBe((2 + given) * MINUTE);
  expect(harness.core.startLeftMs(harness.id(1), pid + 1, harness.now)).toBe(0);
  expect(harness.wait((2 + given) * MINUTE)).toEqual([]);
  expect(harness.wait(FINAL_CHECK_MS)).toEqual(["kill 1"]);
});

test("lost time also counts if it is reported during the final check", () => {
  const harness = new CoreHarness();
  harness.spec({ releases });
  harness.spawned(1);
  harness.wait(2 * MINUTE);
  harness.core.extendStarts("hello", MINUTE, harness.now);
  expect(harness.wait(MINUTE)).toEqual([]);
  expect(harness.wait(FINAL_CHECK_MS)).toEqual(["kill 1"]);
});
