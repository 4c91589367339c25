import { expect, test } from "bun:test";
import { MINUTE, SECOND } from "../../base/mod.ts";
import { CRASH_LOOP_FAILURES } from "./crash_loop.ts";
import { FINAL_CHECK_MS, SPAWN_FAILURES_TOLD } from "./slot.ts";
import type { Effect } from "./effect.ts";
import { DOUBT_MS_MAX, SAMPLE_MS } from "./rollout.ts";
import { SupervisorCore } from "./supervisor_core.ts";
import { active, candidate, CoreHarness } from "./testing/core_harness.ts";

test("as many processes are started as are wanted", () => {
  const harness = new CoreHarness();
  expect(harness.spec({ replicas: 2 })).toEqual(["spawn 1", "spawn 2"]);
  harness.up(1, 2);
  expect(harness.instances).toEqual(["1 up", "2 up"]);
  expect(harness.core.service("hello")).toEqual({
    state: "up",
    up: 2,
    wanted: 2,
    arrived: { up: 2, wanted: 2 },
    phase: "settled",
    failure: undefined,
    isChanging: false,
    downtimeMs: undefined,
  });
});

test("a process that ends is started again under its number, and counted", () => {
  const harness = new CoreHarness();
  harness.spec({ replicas: 2 });
  harness.up(1, 2);
  harness.wait(1 * SECOND);
  expect(harness.exit(1)).toEqual([]);
  expect(harness.instances).toEqual(["1 down: exited with code 1", "2 up"]);
  expect(harness.core.service("hello")?.state).toBe("degraded");
  expect(harness.wait(100)).toEqual(["spawn 1"]);
  expect(harness.core.instances()[0]?.restarts).toBe(1);
});

/** Lets the process of the first slot fail at its start, and returns how long it takes until the next one is asked for. */
function failAndWait(harness: CoreHarness): number {
  harness.spawned(1);
  harness.exit(1);
  const waitMs = harness.core.nextTickAt() - harness.now;
  expect(harness.wait(waitMs)).toEqual(["spawn 1"]);
  return waitMs;
}

/** A service whose only instance has just failed for the fifth time. */
function inCrashLoop(): CoreHarness {
  const harness = new CoreHarness();
  harness.spec({});
  for (let failure = 1; failure < CRASH_LOOP_FAILURES; failure++) failAndWait(harness);
  harness.spawned(1);
  harness.exit(1);
  return harness;
}

test("five quick failures in a row are a crash loop, whose wait a restart ends and a call does not", () => {
  const harness = inCrashLoop();
  expect(harness.instances).toEqual(["1 crash-looping: failed to start: exited with code 1"]);
  expect(harness.demand()).toEqual([]);
  expect(harness.core.service("hello")?.failure).toContain("hello@1 is crash-looping: failed to start");
  expect(harness.restart()).toEqual(["spawn 1"]);
});

test("a crash loop is tried again for ever, with a wait that grows to 30 s, and ends when a try succeeds", () => {
  const harness = new CoreHarness();
  harness.spec({});
  const waitsMs = Array.from({ length: 3000 }, () => failAndWait(harness));
  expect(waitsMs[CRASH_LOOP_FAILURES - 1]).toBeLessThan(2 * SECOND);
  expect(waitsMs.slice(10).filter((waitMs) => waitMs < 15 * SECOND || waitMs > 30 * SECOND)).toEqual([]);
  harness.spawned(1);
  expect(harness.instances).toEqual(["1 crash-looping: failed to start: exited with code 1"]);
  harness.did(harness.core.onRegistered(harness.id(1), harness.core.instances()[0]!.pid!, "species", harness.now));
  expect(harness.instances).toEqual(["1 up"]);
  expect(harness.core.service("hello")).toMatchObject({ state: "up", failure: undefined });
});

test("the failures of a long crash loop are news ever less often", () => {
  const harness = inCrashLoop();
  const told: number[] = [];
  for (let failure = CRASH_LOOP_FAILURES + 1; failure <= 100; failure++) {
    harness.wait(harness.core.nextTickAt() - harness.now);
    harness.spawned(1);
    const { id, pid } = harness.core.instances()[0]!;
    const effects = harness.core.onExit(id, pid!, { code: 1, signal: null }, harness.now);
    if (effects.some((effect) => effect.kind === "event" && !effect.isRepeated)) told.push(failure);
  }
  expect(told).toEqual([8, 16, 32, 64]);
});

test("pardoned failures are no crash loop, and a pardon ends one", () => {
  const harness = inCrashLoop();
  expect(harness.did(harness.core.resetFailures(harness.id(1), harness.now))).toEqual(["spawn 1"]);
  for (let failure = 1; failure <= 8; failure++) {
    failAndWait(harness);
    expect(harness.instances).toEqual(["1 starting: failed to start: exited with code 1"]);
    if (failure === 4) harness.did(harness.core.resetFailures(harness.id(1), harness.now));
  }
});

test("a worker that ends with its lease has not crashed", () => {
  const harness = new CoreHarness();
  harness.spec({});
  for (let loss = 1; loss <= CRASH_LOOP_FAILURES; loss++) {
    harness.up(1);
    const { id, pid } = harness.core.instances()[0]!;
    expect(harness.core.onExit(id, pid!, { code: null, signal: "SIGKILL", lacksLease: true }, harness.now))
      .toMatchObject([{ kind: "event", level: "info", message: "ended: this node has lost the lease" }]);
    expect(harness.instances).toEqual(["1 down: this node has lost the lease"]);
    expect(harness.wait(100)).toEqual(["spawn 1"]);
  }
});

test.each([
  { code: 1, signal: null },
  { code: null, signal: "SIGSEGV" },
  { code: null, signal: "SIGKILL", isOutOfMemory: true },
])("%j is a crash even without the lease", (status) => {
  const harness = new CoreHarness();
  harness.spec({});
  harness.up(1);
  const { id, pid } = harness.core.instances()[0]!;
  expect(harness.core.onExit(id, pid!, { ...status, lacksLease: true }, harness.now)).toMatchObject([{
    level: "warn",
  }]);
});

test("failures far apart are no crash loop", () => {
  const harness = new CoreHarness();
  harness.spec({});
  for (let failure = 1; failure <= 10; failure++) {
    harness.up(1);
    for (let beat = 0; beat < 13; beat++) {
      harness.wait(5 * SECOND);
      harness.beat(1, { inFlight: 1 });
    }
    harness.exit(1);
    expect(harness.wait(100)).toEqual(["spawn 1"]);
  }
});

test("a machine that cannot start processes is no crash loop: it is tried ever less often", () => {
  const harness = new CoreHarness();
  harness.spec({});
  for (let failure = 1; failure <= 20; failure++) {
    harness.did(harness.core.onSpawnFailed(harness.id(1), "Resource temporarily unavailable", harness.now));
    expect(harness.instances).toEqual(["1 down: could not be started: Resource temporarily unavailable"]);
    expect(harness.wait(30 * SECOND)).toEqual(["spawn 1"]);
  }
});

test.each([[false, "warn"], [true, "info"]])("a failed spawn (expected: %p) is logged as %s", (isExpected, level) => {
  const harness = new CoreHarness();
  harness.spec({});
  const effects = harness.core.onSpawnFailed(harness.id(1), "no lease", harness.now, isExpected);
  expect(effects).toMatchObject([{ kind: "event", level }]);
  expect(harness.wait(1 * SECOND)).toEqual(["spawn 1"]);
});

test("whoever waits for what the machine cannot start is told so, while it is tried on", () => {
  const harness = new CoreHarness();
  harness.spec({});
  for (let failure = 1; failure <= SPAWN_FAILURES_TOLD; failure++) {
    expect(harness.core.service("hello")?.failure).toBeUndefined();
    harness.did(harness.core.onSpawnFailed(harness.id(1), "no memory", harness.now));
    if (failure < SPAWN_FAILURES_TOLD) expect(harness.wait(1 * SECOND)).toEqual(["spawn 1"]);
  }
  expect(harness.core.service("hello")?.failure).toBe("hello@1 could not be started: no memory");
  expect(harness.core.service("hello")?.failedInstance).toEqual({ number: 1, ending: "not-spawned" });
  expect(harness.wait(1 * SECOND)).toEqual(["spawn 1"]);
  harness.up(1);
  expect(harness.core.service("hello")?.failure).toBeUndefined();
});

test("a process that never registers is killed, and that is why it is down", () => {
  const harness = new CoreHarness();
  harness.spec({});
  harness.spawned(1);
  expect(harness.wait(30 * SECOND)).toEqual([]);
  expect(harness.wait(FINAL_CHECK_MS)).toEqual(["kill 1"]);
  harness.exit(1, { code: null, signal: "SIGKILL" });
  expect(harness.instances).toEqual(["1 down: failed to start: not ready after 30 s (start_timeout)"]);
});

test("a registration that waited for the agent, and comes just after the time for the start, counts", () => {
  const harness = new CoreHarness();
  harness.spec({});
  harness.spawned(1);
  expect(harness.wait(30 * SECOND)).toEqual([]);
  harness.registered(1);
  expect(harness.wait(5 * SECOND)).toEqual([]);
  expect(harness.instances).toEqual(["1 up"]);
});

test("a process that hangs is asked, then killed; its end is called by its cause", () => {
  const harness = new CoreHarness();
  harness.spec({});
  harness.up(1);
  expect(harness.wait(12_500)).toEqual(["ping 1"]);
  expect(harness.instances).toEqual(["1 degraded: no heartbeat for 13 s"]);
  expect(harness.wait(5 * SECOND)).toEqual(["kill 1"]);
  expect(harness.core.isUp("hello")).toBe(false);
  harness.exit(1, { code: null, signal: "SIGKILL" });
  expect(harness.instances).toEqual(["1 down: hung: no heartbeat and no answer to a ping"]);
});

test("a process that SIGKILL does not end is killed again and again, not replaced", () => {
  const harness = new CoreHarness();
  harness.spec({});
  harness.up(1);
  expect(harness.wait(17_500)).toEqual(["ping 1", "kill 1"]);
  expect(harness.wait(10 * SECOND)).toEqual(["kill 1", "kill 1"]);
});

test("a heartbeat that was read late gives its instance no more time", () => {
  const harness = new CoreHarness();
  harness.spec({ minReplicas: 1 });
  harness.up(1);
  harness.wait(7 * SECOND);
  const load = { inFlight: 0, calls: 0, errors: 0, eventLoopLagMs: 0 };
  harness.core.onHeartbeat(harness.id(1), 101, load, harness.now, 2 * SECOND);
  expect(harness.wait(10_499)).toEqual([]);
  expect(harness.wait(1)).toEqual(["ping 1"]);
});

test("the heartbeats after a suspension give a silent instance its time once", () => {
  const harness = new CoreHarness();
  harness.spec({ replicas: 2, minReplicas: 2 });
  harness.up(1, 2);
  harness.now += MINUTE;
  for (let beat = 0; beat < 100; beat++) harness.beat(1);
  expect(harness.wait(14 * SECOND)).toContain("ping 2");
});

test("a suspended agent kills nobody for having been silent meanwhile", () => {
  const harness = new CoreHarness();
  harness.spec({ minReplicas: 1 });
  harness.up(1);
  harness.now += 8 * 60 * MINUTE;
  expect(harness.did(harness.core.tick(harness.now))).toEqual([]);
  expect(harness.wait(4 * SECOND)).toEqual([]);
  harness.beat(1);
  expect(harness.instances).toEqual(["1 up"]);
});

test("an agent that was suspended just before a deadline hears what was said meanwhile before it kills", () => {
  const harness = new CoreHarness();
  harness.spec({ minReplicas: 1 });
  harness.up(1);
  harness.wait(17 * SECOND);
  harness.now += 60 * SECOND;
  expect(harness.did(harness.core.tick(harness.now))).toEqual([]);
  harness.beat(1);
  expect(harness.instances).toEqual(["1 up"]);
});

test("one late heartbeat degrades an instance only if it is very late", () => {
  const harness = new CoreHarness();
  harness.spec({});
  harness.up(1);
  harness.beat(1, { eventLoopLagMs: 2_000 });
  expect(harness.instances).toEqual(["1 up"]);
  harness.beat(1);
  harness.beat(1, { eventLoopLagMs: 5_000 });
  expect(harness.instances).toEqual(["1 degraded: its event loop was blocked for 5000 ms"]);
});

test("an instance whose event loop is blocked twice in a row is degraded until it is not", () => {
  const harness = new CoreHarness();
  harness.spec({});
  harness.up(1);
  harness.beat(1, { eventLoopLagMs: 1_200 });
  harness.beat(1, { eventLoopLagMs: 1_500 });
  expect(harness.instances).toEqual(["1 degraded: its event loop was blocked for 1500 ms"]);
  expect(harness.core.service("hello")?.state).toBe("degraded");
  harness.beat(1);
  expect(harness.instances).toEqual(["1 up"]);
});

test("the heartbeat of a process that is not known is answered with that", () => {
  const harness = new CoreHarness();
  harness.spec({});
  harness.up(1);
  expect(harness.beat(2)).toEqual(["unknown"]);
  expect(harness.core.onHeartbeat(harness.id(1), 999, { inFlight: 0, calls: 0, errors: 0, eventLoopLagMs: 0 }, 0))
    .toBe("unknown");
});

test("only so many start at once, and one of a service that somebody waits for in any case", () => {
  const harness = new CoreHarness({ startingMax: 2 });
  expect(harness.spec({ replicas: 5 })).toEqual(["spawn 1", "spawn 2"]);
  const other = { ...harness.specOf("other"), replicas: 0 };
  harness.did(harness.core.setSpec(other, 0));
  // Those that start may be what waits.
  const effects = harness.core.demand("other", 0);
  expect(effects).toContainEqual({ kind: "spawn", id: { service: "other", number: 1 }, release: 1, isHeld: false });
  expect(harness.did(harness.core.demand("other", 0))).toEqual([]);
});

test("a start that only waits gives its place to the next, which has its whole timeout", () => {
  const harness = new CoreHarness({ startingMax: 1 });
  const { core } = harness;
  expect(harness.spec({ replicas: 3 })).toEqual(["spawn 1"]);
  harness.spawned(1);
  expect([harness.wait(25_000), core.hasQueuedStarts]).toEqual([[], true]);
  expect(harness.did(core.setUncountedStarts(new Set(core.startingPids()), harness.now))).toEqual(["spawn 2"]);
  harness.spawned(2);
  expect(harness.wait(29_000).join()).not.toContain("kill 2");
});

test("a role does not queue behind users' services", () => {
  const harness = new CoreHarness({ startingMax: 1 });
  harness.spec({ replicas: 3 });
  const effects = harness.core.setSpec({ ...harness.specOf("gateway"), isRole: true }, 0);
  expect(effects).toMatchObject([{ kind: "spawn", id: { service: "gateway" } }]);
});

test("no more start beside each other than there is headroom for, and one tries in any case", () => {
  let headroom = 0;
  const core = new SupervisorCore({}, () => 0.5, () => headroom);
  const started = (effects: readonly Effect[]) =>
    effects.flatMap((effect) => effect.kind === "spawn" ? [effect.id.number] : []);
  const spec = { ...new CoreHarness().specOf("hello"), replicas: 5 };
  expect(started(core.setSpec(spec, 0))).toEqual([1]);
  const id = { service: "hello", number: 1 };
  core.onSpawned(id, 100, 1);
  headroom = 3;
  expect(started(core.onRegistered(id, 100, "", 2))).toEqual([2, 3, 4]);
});

test("scaling down drains the least busy, and the numbers are used again", () => {
  const harness = new CoreHarness();
  harness.spec({ replicas: 3 });
  harness.up(1, 2, 3);
  harness.beat(1, { inFlight: 0, calls: 1 });
  harness.beat(2, { inFlight: 3 });
  harness.beat(3, { inFlight: 1 });
  expect(harness.spec({ replicas: 1 })).toEqual(["drain 1", "drain 3"]);
  expect(harness.instances).toEqual(["1 draining", "2 up", "3 draining"]);
  expect(harness.spec({ replicas: 2 })).toEqual(["spawn 4"]);
  harness.exit(1, { code: 0, signal: null });
  expect(harness.spec({ replicas: 3 })).toEqual(["spawn 1"]);
});

test("a process that does not drain is killed", () => {
  const harness = new CoreHarness();
  harness.spec({});
  harness.up(1);
  expect(harness.spec({ stopped: true })).toEqual(["drain 1"]);
  expect(harness.wait(12 * SECOND)).toEqual(["kill 1"]);
  harness.exit(1, { code: null, signal: "SIGKILL" });
  expect(harness.instances).toEqual([]);
});

test("a process that is no longer wanted while it is being started is drained as soon as it exists", () => {
  const harness = new CoreHarness();
  harness.spec({});
  expect(harness.spec({ stopped: true })).toEqual([]);
  expect(harness.did(harness.core.onSpawned(harness.id(1), 101, 0))).toEqual(["drain 1"]);
});

test("what has nothing to do for long enough goes, down to the minimum", () => {
  const harness = new CoreHarness();
  harness.spec({ replicas: 3, minReplicas: 1 });
  harness.up(1, 2, 3);
  const effects: string[] = [];
  for (let seconds = 5; seconds <= 120; seconds += 5) {
    effects.push(...harness.wait(5 * SECOND));
    effects.push(...[1, 2, 3].flatMap((number) => harness.beat(number, { calls: number === 1 ? seconds : 0 })));
  }
  expect(effects.filter((effect) => effect.startsWith("drain"))).toEqual(["drain 2", "drain 3"]);
  expect(harness.instances[0]).toBe("1 up");
});

test("a call wakes a service that sleeps, once for all who wait", () => {
  const harness = new CoreHarness();
  harness.spec({ replicas: 0 });
  expect(harness.core.service("hello")?.state).toBe("idle");
  expect(harness.demand()).toEqual(["spawn 1"]);
  for (let caller = 0; caller < 100; caller++) expect(harness.demand()).toEqual([]);
  harness.up(1);
  expect(harness.core.isUp("hello")).toBe(true);
});

test("who waits learns why nothing came, and the next one waits for another try", () => {
  const harness = new CoreHarness();
  harness.spec({ replicas: 0 });
  harness.demand();
  harness.spawned(1);
  harness.exit(1);
  expect(harness.core.service("hello")?.failure).toBe("failed to start: exited with code 1");
  harness.demand();
  expect(harness.core.service("hello")?.failure).toBeUndefined();
  expect(harness.wait(100)).toEqual(["spawn 1"]);
});

test("a stopped service is not woken", () => {
  const harness = new CoreHarness();
  harness.spec({ stopped: true });
  expect(harness.demand()).toEqual([]);
  expect(harness.core.service("hello")?.state).toBe("stopped");
});

test("a restart brings a fresh process up before an old one goes", () => {
  const harness = new CoreHarness();
  harness.spec({ replicas: 2 });
  harness.up(1, 2);
  expect(harness.restart()).toEqual(["spawn 3"]);
  expect(harness.core.service("hello")?.phase).toBe("starting");
  expect(harness.up(3)).toEqual(["drain 2", "spawn 4"]);
  expect(harness.up(4)).toEqual(["drain 1"]);
  expect(harness.core.service("hello")?.phase).toBe("draining");
});

test("a restart whose fresh process does not start is undone, and the old ones are looked after as before", () => {
  const harness = new CoreHarness();
  harness.spec({ replicas: 2 });
  harness.up(1, 2);
  expect(harness.restart()).toEqual(["spawn 3"]);
  harness.spawned(3);
  expect(harness.exit(3)).toEqual(["undone"]);
  expect(harness.instances).toEqual(["1 up", "2 up"]);
  expect(harness.core.service("hello")?.phase).toBe("settled");
  harness.exit(1);
  expect(harness.wait(100)).toEqual(["spawn 1"]);
});

test("a restart that fails in the middle is undone for those that it has not reached", () => {
  const harness = new CoreHarness();
  harness.spec({ replicas: 2 });
  harness.up(1, 2);
  harness.restart();
  expect(harness.up(3)).toEqual(["drain 2", "spawn 4"]);
  harness.exit(2, { code: 0, signal: null });
  harness.spawned(4);
  expect(harness.exit(4)).toEqual(["undone"]);
  expect(harness.instances).toEqual(["1 up", "3 up"]);
});

test("a fresh process that fails a moment after it came up undoes a restart, too", () => {
  const harness = new CoreHarness();
  harness.spec({});
  harness.up(1);
  harness.restart();
  harness.spawned(2);
  expect(harness.registered(2)).toEqual([]);
  expect(harness.exit(2)).toEqual(["undone"]);
  expect(harness.instances).toEqual(["1 up"]);
});

test("a candidate comes up beside the active release, is watched, and takes its place", () => {
  const harness = new CoreHarness();
  harness.spec({ replicas: 2 });
  harness.up(1, 2);
  expect(harness.spec({ releases: [active(1), candidate(2, { observeMs: 2_000 })] })).toEqual(["spawn 3", "spawn 4"]);
  harness.up(3);
  expect(harness.core.service("hello")).toMatchObject({ up: 2, arrived: { up: 1, wanted: 2 }, phase: "starting" });
  harness.up(4);
  expect(harness.core.service("hello")?.phase).toBe("observing");
  const everybody = ["ping 3", "ping 4", "ping 1", "ping 2"];
  expect(harness.wait(SAMPLE_MS)).toEqual(everybody);
  // What was said before the time was over does not count.
  for (const number of [1, 2, 3, 4]) expect(harness.pong(number)).toEqual([]);
  harness.wait(2_000 - 2 * SAMPLE_MS);
  expect(harness.wait(SAMPLE_MS)).toEqual(everybody);
  expect(harness.wait(1 * SECOND)).toEqual([]);
  expect(harness.pong(3)).toEqual([]);
  expect(harness.beat(4)).toEqual(["promote r2"]);
  expect(harness.spec({ releases: [active(2)] })).toEqual(["drain 1", "drain 2"]);
  expect(harness.instances).toEqual(["1 draining", "2 draining", "3 up", "4 up"]);
});

test("a candidate with nothing to be compared with is promoted when it is up", () => {
  const harness = new CoreHarness();
  harness.spec({ replicas: 0 });
  expect(harness.spec({ releases: [active(1), candidate(2, { observeMs: 2_000 })] })).toEqual(["spawn 1"]);
  expect(harness.up(1)).toEqual(["promote r2"]);
});

test("a parallel candidate is promoted without being watched, and both run", () => {
  const harness = new CoreHarness();
  harness.spec({});
  harness.up(1);
  harness.spec({ releases: [active(1), candidate(2, { beside: [1], observeMs: 2_000 })] });
  expect(harness.up(2)).toEqual(["promote r2"]);
  expect(harness.spec({ releases: [active(1), active(2)] })).toEqual([]);
  expect(harness.core.service("hello")).toMatchObject({ up: 2, wanted: 2, phase: "settled" });
});

test("a candidate that replaces one of two releases is compared with that one, and the other one stays", () => {
  const harness = new CoreHarness();
  harness.spec({ releases: [active(1), active(2)] });
  harness.up(1, 2);
  harness.spec({ releases: [active(1), active(2), candidate(3, { beside: [1], observeMs: 100 })] });
  harness.up(3);
  expect(harness.wait(100)).toEqual(["ping 3", "ping 2"]);
  expect(harness.pong(3)).toEqual(["promote r3"]);
  expect(harness.spec({ releases: [active(1), active(3)] })).toEqual(["drain 2"]);
  harness.exit(2, { code: 0, signal: null });
  expect(harness.instances).toEqual(["1 up", "3 up"]);
});

test("where a candidate begins after the end of the release that it replaces, another release goes on", () => {
  const harness = new CoreHarness();
  harness.spec({ swap: "after", releases: [active(1), active(2)] });
  harness.held(1, 2);
  harness.up(1, 2);
  harness.spec({ releases: [active(1), active(2), candidate(3, { beside: [1] })] });
  expect(harness.held(3)).toEqual(["drain 2"]);
  expect(harness.exit(2, { code: 0, signal: null })).toEqual(["proceed 3"]);
  expect(harness.core.service("hello")).toMatchObject({ up: 1, wanted: 2 });
  expect(harness.up(3)).toEqual(["promote r3"]);
  expect(harness.spec({ releases: [active(1), active(3)] })).toEqual([]);
  expect(harness.instances).toEqual(["1 up", "3 up"]);
});

test("the first failed start of a candidate ends it, and nothing of it is started again", () => {
  const harness = new CoreHarness();
  harness.spec({ replicas: 2 });
  harness.up(1, 2);
  harness.spec({ releases: [active(1), candidate(2)] });
  harness.up(3);
  harness.spawned(4);
  expect(harness.exit(4)).toEqual(["abort r2", "drain 3"]);
  expect(harness.wait(1 * SECOND)).toEqual([]);
  expect(harness.spec({ releases: [active(1)] })).toEqual([]);
  harness.exit(3, { code: 0, signal: null });
  expect(harness.instances).toEqual(["1 up", "2 up"]);
});

test("a candidate whose calls fail more often is rolled back", () => {
  const harness = new CoreHarness();
  harness.spec({});
  harness.up(1);
  harness.beat(1, { calls: 1_000, errors: 1 });
  harness.spec({ releases: [active(1), candidate(2, { observeMs: 10_000 })] });
  harness.up(2);
  harness.wait(5 * SECOND);
  harness.beat(1, { calls: 2_000, errors: 2 });
  expect(harness.beat(2, { calls: 100, errors: 50 })).toEqual(["abort r2", "drain 2"]);
});

test("a candidate that fails is found out by being asked, long before its next heartbeat", () => {
  const harness = new CoreHarness();
  harness.spec({});
  harness.up(1);
  harness.spec({ releases: [active(1), candidate(2, { observeMs: 10_000 })] });
  harness.up(2);
  harness.wait(SAMPLE_MS);
  harness.pong(1, { calls: 1_000, errors: 0 });
  expect(harness.pong(2, { calls: 20, errors: 20 })).toEqual(["abort r2", "drain 2"]);
});

test.each([
  ["fails its few calls", { calls: 3, errors: 3, inFlight: 0 }, "abort r2"],
  ["leaves its calls without an answer", { calls: 40, errors: 0, inFlight: 40 }, "abort r2"],
  ["has failed its only call", { calls: 1, errors: 1, inFlight: 0 }, "promote r2"],
])("a candidate that %s is watched for longer before it is judged", (_, counts, result) => {
  const harness = new CoreHarness();
  harness.spec({});
  harness.up(1);
  harness.spec({ releases: [active(1), candidate(2, { observeMs: 2_000 })] });
  harness.up(2);
  let effects: string[] = [];
  let waitedMs = 0;
  for (; effects.length === 0; waitedMs += SAMPLE_MS) {
    harness.wait(SAMPLE_MS);
    harness.beat(1, { calls: 10, errors: 0 });
    effects = harness.beat(2, counts);
  }
  expect([effects[0], waitedMs]).toEqual([result, 2_000 + DOUBT_MS_MAX]);
});

test("calls that only an answer to a ping tells of keep an instance from being idle", () => {
  const harness = new CoreHarness();
  harness.spec({});
  harness.up(1);
  harness.wait(50 * SECOND);
  harness.pong(1, { calls: 1, errors: 0 });
  harness.wait(20 * SECOND);
  expect(harness.beat(1, { calls: 1 })).toEqual([]);
});

test("of a stopped service only the candidate is started", () => {
  const harness = new CoreHarness();
  harness.spec({ stopped: true, replicas: 2 });
  expect(harness.spec({ releases: [active(1), candidate(2)] })).toEqual(["spawn 1", "spawn 2"]);
  expect(harness.core.service("hello")?.state).toBe("starting");
  expect(harness.demand()).toEqual([]);
  expect(harness.up(1, 2)).toEqual(["promote r2"]);
  expect(harness.spec({ stopped: false, releases: [active(2)] })).toEqual([]);
  expect(harness.instances).toEqual(["1 up", "2 up"]);
});

test("a candidate of a stopped service that fails leaves it stopped", () => {
  const harness = new CoreHarness();
  harness.spec({ stopped: true });
  harness.spec({ releases: [active(1), candidate(2)] });
  harness.demand();
  harness.spawned(1);
  expect(harness.exit(1)).toEqual(["abort r2"]);
  expect(harness.spec({ releases: [active(1)] })).toEqual([]);
  expect(harness.core.service("hello")?.state).toBe("stopped");
  expect(harness.wait(60 * SECOND)).toEqual([]);
});

test("a newer candidate takes the place of an older one", () => {
  const harness = new CoreHarness();
  harness.spec({});
  harness.up(1);
  harness.spec({ releases: [active(1), candidate(2)] });
  harness.spawned(2);
  expect(harness.spec({ releases: [active(1), candidate(3)] })).toEqual(["drain 2", "spawn 3"]);
});

test("old instances stay until as many new ones as are wanted are up, when that has changed meanwhile", () => {
  const harness = new CoreHarness();
  harness.spec({ replicas: 1 });
  harness.up(1);
  harness.spec({ releases: [active(1), candidate(2)] });
  expect(harness.up(2)).toEqual(["promote r2"]);
  expect(harness.spec({ replicas: 2, releases: [active(2)] })).toEqual(["spawn 3"]);
  expect(harness.up(3)).toEqual(["drain 1"]);
});

test("adopted processes are asked whether they serve, and not started again", () => {
  const harness = new CoreHarness();
  expect(harness.did(harness.core.adopt({ id: harness.id(2), release: 1, species: "species", pid: 102 }, 0))).toEqual([
    "ping 2",
  ]);
  expect(harness.spec({ replicas: 2 })).toEqual(["spawn 1"]);
  expect(harness.instances).toEqual(["1 starting", "2 starting"]);
  harness.did(harness.core.onPingAnswered(harness.id(2), { calls: 0, errors: 0 }, 0));
  expect(harness.core.instances()[1]).toMatchObject({ state: "up", pid: 102, restarts: 0, species: "species" });
});

test("an adopted process that never says anything is killed", () => {
  const harness = new CoreHarness();
  harness.did(harness.core.adopt({ id: harness.id(1), release: 1, species: undefined, pid: 101 }, 0));
  harness.spec({});
  harness.did(harness.core.onPingFailed(harness.id(1), 0));
  expect(harness.wait(30 * SECOND + FINAL_CHECK_MS)).toEqual(["kill 1"]);
});

test("adopted processes of a service that nobody wants go with the first tick", () => {
  const harness = new CoreHarness();
  harness.did(harness.core.adopt({ id: harness.id(1), release: 1, species: undefined, pid: 101 }, 0));
  expect(harness.core.nextTickAt()).toBe(0);
  expect(harness.did(harness.core.tick(0))).toEqual(["drain 1"]);
  harness.exit(1, { code: 0, signal: null });
  expect(harness.core.service("hello")).toBeUndefined();
});

test("restarts of before are counted on", () => {
  const harness = new CoreHarness();
  harness.core.setRestarts("hello", new Map([[1, 7], [2, 3]]));
  harness.did(harness.core.adopt({ id: harness.id(1), release: 1, species: undefined, pid: 101 }, 0));
  harness.spec({ replicas: 2 });
  expect(harness.core.instances().map(({ restarts }) => restarts)).toEqual([7, 3]);
  harness.exit(1);
  harness.wait(1 * SECOND);
  expect(harness.core.instances()[0]?.restarts).toBe(8);
});

test("a removed service ends and is forgotten; a new one of its name is another one", () => {
  const harness = new CoreHarness();
  harness.spec({});
  harness.up(1);
  expect(harness.did(harness.core.removeService("hello", 0))).toEqual(["drain 1"]);
  expect(harness.spec({})).toEqual(["spawn 2"]);
  harness.exit(1, { code: 0, signal: null });
  expect(harness.instances).toEqual(["2 starting"]);
});

test("at the end everything goes and nothing starts any more", () => {
  const harness = new CoreHarness();
  harness.spec({ replicas: 2 });
  harness.up(1, 2);
  harness.exit(2);
  expect(harness.did(harness.core.drainAll(0))).toEqual(["drain 1"]);
  expect(harness.spec({ replicas: 5 })).toEqual([]);
  expect(harness.demand()).toEqual([]);
  expect(harness.restart()).toEqual([]);
  harness.exit(1, { code: 0, signal: null });
  expect(harness.instances).toEqual([]);
  expect(harness.core.nextTickAt()).toBe(Infinity);
});

test("what is said about a process that has been replaced changes nothing", () => {
  const harness = new CoreHarness();
  harness.spec({});
  harness.up(1);
  expect(harness.did(harness.core.onExit(harness.id(1), 999, { code: 1, signal: null }, 0))).toEqual([]);
  expect(harness.did(harness.core.onExit(harness.id(9), 101, { code: 1, signal: null }, 0))).toEqual([]);
  expect(harness.instances).toEqual(["1 up"]);
});
