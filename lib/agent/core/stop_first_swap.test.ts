import { expect, test } from "bun:test";
import { SECOND } from "../../base/mod.ts";
import type { ExitStatus } from "./effect.ts";
import { active, candidate, CoreHarness } from "./testing/core_harness.ts";

const ENDED: ExitStatus = { code: 0, signal: null };
const excludedBy = (owner: number): ExitStatus => ({
  code: 1,
  signal: null,
  conflict: { owner, reason: `hello@${owner} has port 80` },
});
const EXCLUDED = excludedBy(1);

/** One instance that is up, of a service whose instances cannot run beside each other. */
function exclusive(): CoreHarness {
  const harness = new CoreHarness();
  harness.spec({ swap: "after" });
  harness.up(1);
  return harness;
}

test("a service that ends and comes back when no change goes on has no downtime because of one", () => {
  const harness = exclusive();
  const downtimeMs = () => harness.core.service("hello")?.downtimeMs;
  const crash = () => {
    harness.exit(1);
    harness.wait(1 * SECOND);
    harness.up(1);
  };
  crash();
  expect(downtimeMs()).toBeUndefined();
  harness.restart();
  harness.held(2);
  harness.wait(40);
  harness.exit(1, ENDED);
  harness.registered(2);
  harness.wait(1 * SECOND);
  expect(downtimeMs()).toBe(40);
  harness.exit(2);
  harness.wait(1 * SECOND);
  harness.up(2);
  expect(downtimeMs()).toBe(40);
});

test("a release that cannot run beside the old one gets ready, and begins when that has ended", () => {
  const harness = exclusive();
  expect(harness.spec({ releases: [active(1), candidate(2)] })).toEqual(["spawn 2 held"]);
  expect(harness.held(2)).toEqual(["drain 1"]);
  harness.wait(40);
  expect(harness.exit(1, ENDED)).toEqual(["proceed 2"]);
  harness.wait(20);
  expect(harness.registered(2)).toEqual([]);
  expect(harness.wait(1 * SECOND)).toEqual(["promote r2"]);
  expect(harness.spec({ releases: [active(2)] })).toEqual([]);
  expect(harness.instances).toEqual(["2 up"]);
  expect(harness.core.service("hello")?.downtimeMs).toBe(60);
});

test("the old release comes back when the one that it ended for fails", () => {
  const harness = exclusive();
  harness.spec({ releases: [active(1), candidate(2)] });
  harness.held(2);
  harness.exit(1, ENDED);
  expect(harness.exit(2)).toEqual(["abort r2", "spawn 1"]);
  expect(harness.spec({ releases: [active(1)] })).toEqual([]);
  harness.up(1);
  expect(harness.instances).toEqual(["1 up"]);
});

test("the old release stays when the process of the new one is not even ready", () => {
  const harness = exclusive();
  harness.spec({ releases: [active(1), candidate(2)] });
  harness.spawned(2);
  expect(harness.exit(2)).toEqual(["abort r2"]);
  expect(harness.instances).toEqual(["1 up"]);
});

test("a release that turns out to need what the old one holds is started again in its place", () => {
  const harness = new CoreHarness();
  harness.spec({});
  harness.up(1);
  expect(harness.spec({ releases: [active(1), candidate(2)] })).toEqual(["spawn 2"]);
  harness.spawned(2);
  expect(harness.exit(2, EXCLUDED)).toEqual(["remember", "spawn 2 held"]);
  expect(harness.held(2)).toEqual(["drain 1"]);
  expect(harness.exit(1, ENDED)).toEqual(["proceed 2"]);
  harness.registered(2);
  expect(harness.wait(1 * SECOND)).toEqual(["promote r2"]);
});

test("where it was said that releases run beside each other, one that cannot is given up", () => {
  const harness = new CoreHarness();
  harness.spec({ swap: "beside" });
  harness.up(1);
  harness.spec({ releases: [active(1), candidate(2)] });
  harness.spawned(2);
  expect(harness.exit(2, EXCLUDED)).toEqual(["abort r2"]);
  expect(harness.instances).toEqual(["1 up"]);
});

test("a release that needs what another one of its own instances holds is given up, and the old one comes back", () => {
  const harness = new CoreHarness();
  harness.spec({ swap: "after", replicas: 2 });
  harness.up(1);
  harness.held(2);
  harness.up(2);
  harness.spec({ releases: [active(1), candidate(2)] });
  expect(harness.held(3, 4)).toEqual(["drain 1", "drain 2"]);
  harness.exit(1, ENDED);
  expect(harness.exit(2, ENDED)).toEqual(["proceed 3", "proceed 4"]);
  harness.registered(3);
  expect(harness.exit(4, EXCLUDED)).toEqual(["abort r2", "drain 3", "spawn 1 held", "spawn 2 held"]);
  harness.held(1, 2);
  expect(harness.exit(3, ENDED)).toEqual(["proceed 1", "proceed 2"]);
});

test("a restart ends the old process before the fresh one begins", () => {
  const harness = exclusive();
  expect(harness.restart()).toEqual(["spawn 2 held"]);
  expect(harness.held(2)).toEqual(["drain 1"]);
  expect(harness.exit(1, ENDED)).toEqual(["proceed 2"]);
  harness.up(2);
  expect(harness.instances).toEqual(["2 up"]);
});

test("a restart of several goes through them one after another", () => {
  const harness = new CoreHarness();
  harness.spec({ replicas: 2 });
  harness.up(1, 2);
  harness.spec({ swap: "after" });
  expect(harness.restart()).toEqual(["spawn 3 held"]);
  expect(harness.held(3)).toEqual(["drain 2", "spawn 4 held"]);
  expect(harness.held(4)).toEqual([]);
  expect(harness.exit(2, ENDED)).toEqual(["proceed 3"]);
  expect(harness.registered(3)).toEqual([]);
  expect(harness.wait(1 * SECOND)).toEqual(["drain 1"]);
  expect(harness.exit(1, ENDED)).toEqual(["proceed 4"]);
  harness.up(4);
  expect(harness.instances).toEqual(["3 up", "4 up"]);
  expect(harness.core.service("hello")?.downtimeMs).toBeUndefined();
});

test("more instances than can have what they need are not wanted any more", () => {
  const harness = new CoreHarness();
  harness.spec({});
  harness.up(1);
  expect(harness.spec({ replicas: 3 })).toEqual(["spawn 2", "spawn 3"]);
  harness.spawned(2, 3);
  expect(harness.exit(2, EXCLUDED)).toEqual(["limit to 1", "drain 3"]);
  expect(harness.events.at(-1)).toEndWith("Instances wanted from now on: 1");
  expect(harness.spec({ replicas: 1 })).toEqual([]);
  harness.exit(3, EXCLUDED);
  expect(harness.wait(1 * SECOND)).toEqual([]);
  expect(harness.instances).toEqual(["1 up"]);
});

test("of several that start at once, the one that has what they need stays", () => {
  const harness = new CoreHarness();
  harness.spec({ replicas: 3 });
  harness.spawned(1, 2, 3);
  expect(harness.exit(1, EXCLUDED)).toEqual(["limit to 2"]);
  expect(harness.exit(3, EXCLUDED)).toEqual(["limit to 1"]);
  harness.up(2);
  expect(harness.instances).toEqual(["2 up"]);
});

test("a release that is deployed with more instances than there can be takes over with fewer", () => {
  const harness = exclusive();
  expect(harness.spec({ replicas: 2, releases: [active(1), candidate(2)] })).toEqual([
    "spawn 2 held",
    "spawn 3 held",
    "spawn 4 held",
  ]);
  harness.spawned(2);
  expect(harness.held(3, 4)).toEqual(["drain 1", "drain 2"]);
  harness.exit(2, ENDED);
  expect(harness.exit(1, ENDED)).toEqual(["proceed 3", "proceed 4"]);
  harness.registered(3);
  expect(harness.exit(4, EXCLUDED)).toEqual(["limit to 1"]);
  expect(harness.wait(1 * SECOND)).toEqual(["promote r2"]);
});

test.each([[2, 3], [3, 2]])("instance %d has the port and stays, although %d is up before it", (owner, early) => {
  const harness = new CoreHarness();
  harness.spec({ replicas: 4 });
  harness.up(1);
  harness.spawned(2, 3, 4);
  harness.registered(early);
  expect(harness.exit(4, excludedBy(owner))).toEqual(["limit to 3"]);
  expect(harness.exit(early, excludedBy(owner))).toEqual(["limit to 2"]);
  harness.registered(owner);
  expect(harness.instances).toEqual(["1 up", `${owner} up`]);
});

test("of the instances that still start, the one with the port stays", () => {
  const harness = new CoreHarness();
  harness.spec({ replicas: 3 });
  harness.spawned(1, 2, 3);
  expect(harness.exit(1, excludedBy(3))).toEqual(["limit to 1", "drain 2"]);
});

test("instances that ran beside each other stay wanted when those of new code cannot", () => {
  const harness = new CoreHarness();
  harness.spec({ replicas: 2 });
  harness.up(1, 2);
  harness.spec({ releases: [active(1), candidate(2)] });
  harness.up(3, 4);
  harness.spec({ releases: [active(2)] });
  harness.exit(1, ENDED);
  harness.exit(2, ENDED);
  expect(harness.exit(4, EXCLUDED)).toEqual([]);
  expect(harness.core.service("hello")?.failure).toContain("hello@4 hello@1 has port 80");
  expect(harness.wait(1 * SECOND)).toEqual([]);
  expect(harness.exit(3)).toEqual(["spawn 4"]);
});

test("what is started while the instance before it still ends waits for that", () => {
  const harness = new CoreHarness();
  harness.spec({});
  harness.up(1);
  harness.spec({ stopped: true });
  expect(harness.spec({ stopped: false })).toEqual(["spawn 2"]);
  harness.spawned(2);
  expect(harness.exit(2, EXCLUDED)).toEqual(["remember", "spawn 2 held"]);
  expect(harness.held(2)).toEqual([]);
  expect(harness.exit(1, ENDED)).toEqual(["proceed 2"]);
});

test("an agent that finds the new release alone goes on with it, and does not start the old one beside it", () => {
  const harness = new CoreHarness();
  harness.did(harness.core.adopt({ id: harness.id(2), release: 2, species: undefined, pid: 102 }, 0));
  expect(harness.spec({ swap: "after", releases: [active(1), candidate(2)] })).toEqual(["spawn 1 held"]);
  expect(harness.held(1)).toEqual([]);
  expect(harness.registered(2)).toEqual([]);
  expect(harness.wait(1 * SECOND)).toEqual(["promote r2"]);
  expect(harness.spec({ releases: [active(2)] })).toEqual(["drain 1"]);
});

test("an agent that finds the new release waiting lets it proceed when the old one has ended", () => {
  const harness = new CoreHarness();
  harness.did(harness.core.adopt({ id: harness.id(1), release: 1, species: "species", pid: 101 }, 0));
  harness.did(harness.core.adopt({ id: harness.id(2), release: 2, species: undefined, pid: 102 }, 0));
  harness.spec({ swap: "after", releases: [active(1), candidate(2)] });
  harness.registered(1);
  expect(harness.did(harness.core.onHeld(harness.id(2), 102, harness.now))).toEqual(["drain 1"]);
  expect(harness.exit(1, ENDED)).toEqual(["proceed 2"]);
});

test("a release that opens its port only while it is watched is started again in the place of the old one", () => {
  const harness = new CoreHarness();
  harness.spec({});
  harness.up(1);
  harness.spec({ releases: [active(1), candidate(2, { observeMs: 2_000 })] });
  harness.up(2);
  expect(harness.core.service("hello")?.phase).toBe("observing");
  expect(harness.exit(2, EXCLUDED)).toEqual(["remember", "spawn 2 held"]);
  expect(harness.held(2)).toEqual(["drain 1"]);
  expect(harness.exit(1, ENDED)).toEqual(["proceed 2"]);
});

test("instances that lack something because they began beside the old ones are replaced in the other order", () => {
  const harness = new CoreHarness();
  harness.spec({});
  harness.up(1);
  harness.wait(1 * SECOND);
  expect(harness.restartStopFirst("port 80 was taken")).toEqual(["remember", "spawn 2 held"]);
  expect(harness.held(2)).toEqual(["drain 1"]);
  expect(harness.exit(1, ENDED)).toEqual(["proceed 2"]);
});

test("a process that has handed over lets its successor proceed, and lives as long as it reports", () => {
  const harness = exclusive();
  const { pid } = harness.core.instances()[0]!;
  const report = (): string[] => harness.did(harness.core.onHandedOver(harness.id(1), pid!, harness.now));
  harness.restart();
  expect(harness.held(2)).toEqual(["drain 1"]);
  expect(report()).toEqual(["proceed 2"]);
  expect([...harness.wait(10 * SECOND), ...report(), ...harness.wait(10 * SECOND)]).toEqual([]);
  expect(harness.wait(3 * SECOND).join()).toStartWith("kill 1");
});
