import { expect, test } from "bun:test";
import { SupervisorCore } from "./mod.ts";
import { active, CoreHarness } from "./testing/core_harness.ts";

const HELLO = { service: "hello", number: 1 };
const SECOND = { service: "hello", number: 2 };
const ASLEEP = {
  name: "hello",
  replicas: 0,
  minReplicas: 0,
  idleMs: 60_000,
  stopped: false,
  swap: "auto",
  releases: [{ number: 1, role: "active", beside: [], observeMs: 0 }],
} as const;

test("scaling to 0 again ends what a call has woken meanwhile, and the next call wakes another one", () => {
  const core = new SupervisorCore({}, () => 0.5);
  core.setSpec(ASLEEP, 0);
  expect(core.demand("hello", 1)).toMatchObject([{ kind: "spawn", id: HELLO }]);
  core.onSpawned(HELLO, 7, 2);
  core.onRegistered(HELLO, 7, "species", 3);
  expect(core.setSpec(ASLEEP, 4)).toEqual([]);
  expect(core.rescale("hello", 4)).toEqual([{ kind: "drain", id: HELLO }]);
  core.onExit(HELLO, 7, { code: 0, signal: null }, 5);
  expect(core.instances()).toEqual([]);
  expect(core.demand("hello", 6)).toMatchObject([{ kind: "spawn", id: HELLO }]);
});

/** A core whose service has two species and was just woken. The instance of the older species is up. */
function wakingWithTwoSpecies(): SupervisorCore {
  const core = new SupervisorCore({}, () => 0.5);
  core.setSpec({ ...ASLEEP, releases: [...ASLEEP.releases, { ...ASLEEP.releases[0], number: 2 }] }, 0);
  core.demand("hello", 1);
  core.onSpawned(HELLO, 7, 2);
  core.onSpawned(SECOND, 8, 2);
  core.onRegistered(HELLO, 7, "old", 3);
  return core;
}

test("the callers of a service that wakes with two species wait for both", () => {
  const core = wakingWithTwoSpecies();
  expect([core.isUp("hello"), core.isCallable("hello")]).toEqual([true, false]);
  core.onRegistered(SECOND, 8, "new", 4);
  expect(core.isCallable("hello")).toBe(true);
});

test("a species that fails to start does not keep callers from the other", () => {
  const core = wakingWithTwoSpecies();
  core.onExit(SECOND, 8, { code: 1, signal: null }, 4);
  expect(core.isCallable("hello")).toBe(true);
});

test("an old species without calls sleeps below the minimum, is not counted, and wakes for its own callers only", () => {
  const harness = new CoreHarness();
  harness.spec({ minReplicas: 1, idleMs: 1_000, releases: [{ ...active(1), isOld: true, maySleep: true }, active(2)] });
  harness.up(1, 2);
  expect(harness.core.service("hello")).toMatchObject({ up: 1, wanted: 1 });
  harness.wait(1_000);
  expect([...harness.beat(2), ...harness.beat(1)]).toEqual(["drain 1"]);
  harness.exit(1, { code: 0, signal: null });
  expect(harness.demand()).toEqual([]);
  expect(harness.core.demandRelease("hello", 1, harness.now)).toMatchObject([{ kind: "spawn", release: 1 }]);
});
