import { expect, test } from "bun:test";
import { SECOND } from "../../base/mod.ts";
import type { ExitStatus } from "./effect.ts";
import { active, candidate, Stage } from "./testing/stage.ts";

const ENDED: ExitStatus = { code: 0, signal: null };
const excludedBy = (holder: number): ExitStatus => ({
  code: 1,
  signal: null,
  exclusion: { holder, reason: `hello@${holder} has port 80` },
});
const EXCLUDED = excludedBy(1);

/** One instance that is up, of a service whose instances cannot run beside each other. */
function exclusive(): Stage {
  const stage = new Stage();
  stage.spec({ swap: "after" });
  stage.up(1);
  return stage;
}

test("a service that ends and comes back when no change goes on has no gap because of one", () => {
  const stage = exclusive();
  const gapMs = () => stage.core.service("hello")?.gapMs;
  const crash = () => {
    stage.exit(1);
    stage.wait(1 * SECOND);
    stage.up(1);
  };
  crash();
  expect(gapMs()).toBeUndefined();
  stage.restart();
  stage.held(2);
  stage.wait(40);
  stage.exit(1, ENDED);
  stage.registered(2);
  stage.wait(1 * SECOND);
  expect(gapMs()).toBe(40);
  stage.exit(2);
  stage.wait(1 * SECOND);
  stage.up(2);
  expect(gapMs()).toBe(40);
});

test("a release that cannot run beside the old one gets ready, and begins when that has ended", () => {
  const stage = exclusive();
  expect(stage.spec({ releases: [active(1), candidate(2)] })).toEqual(["spawn 2 held"]);
  expect(stage.held(2)).toEqual(["drain 1"]);
  stage.wait(40);
  expect(stage.exit(1, ENDED)).toEqual(["proceed 2"]);
  stage.wait(20);
  expect(stage.registered(2)).toEqual([]);
  expect(stage.wait(1 * SECOND)).toEqual(["promote r2"]);
  expect(stage.spec({ releases: [active(2)] })).toEqual([]);
  expect(stage.instances).toEqual(["2 up"]);
  expect(stage.core.service("hello")?.gapMs).toBe(60);
});

test("the old release comes back when the one that it ended for fails", () => {
  const stage = exclusive();
  stage.spec({ releases: [active(1), candidate(2)] });
  stage.held(2);
  stage.exit(1, ENDED);
  expect(stage.exit(2)).toEqual(["abort r2", "spawn 1"]);
  expect(stage.spec({ releases: [active(1)] })).toEqual([]);
  stage.up(1);
  expect(stage.instances).toEqual(["1 up"]);
});

test("the old release stays when the process of the new one is not even ready", () => {
  const stage = exclusive();
  stage.spec({ releases: [active(1), candidate(2)] });
  stage.spawned(2);
  expect(stage.exit(2)).toEqual(["abort r2"]);
  expect(stage.instances).toEqual(["1 up"]);
});

test("a release that turns out to need what the old one holds is started again in its place", () => {
  const stage = new Stage();
  stage.spec({});
  stage.up(1);
  expect(stage.spec({ releases: [active(1), candidate(2)] })).toEqual(["spawn 2"]);
  stage.spawned(2);
  expect(stage.exit(2, EXCLUDED)).toEqual(["remember", "spawn 2 held"]);
  expect(stage.held(2)).toEqual(["drain 1"]);
  expect(stage.exit(1, ENDED)).toEqual(["proceed 2"]);
  stage.registered(2);
  expect(stage.wait(1 * SECOND)).toEqual(["promote r2"]);
});

test("where it was said that releases run beside each other, one that cannot is given up", () => {
  const stage = new Stage();
  stage.spec({ swap: "beside" });
  stage.up(1);
  stage.spec({ releases: [active(1), candidate(2)] });
  stage.spawned(2);
  expect(stage.exit(2, EXCLUDED)).toEqual(["abort r2"]);
  expect(stage.instances).toEqual(["1 up"]);
});

test("a release that needs what another one of its own instances holds is given up, and the old one comes back", () => {
  const stage = new Stage();
  stage.spec({ swap: "after", replicas: 2 });
  stage.up(1);
  stage.held(2);
  stage.up(2);
  stage.spec({ releases: [active(1), candidate(2)] });
  expect(stage.held(3, 4)).toEqual(["drain 1", "drain 2"]);
  stage.exit(1, ENDED);
  expect(stage.exit(2, ENDED)).toEqual(["proceed 3", "proceed 4"]);
  stage.registered(3);
  expect(stage.exit(4, EXCLUDED)).toEqual(["abort r2", "drain 3", "spawn 1 held", "spawn 2 held"]);
  stage.held(1, 2);
  expect(stage.exit(3, ENDED)).toEqual(["proceed 1", "proceed 2"]);
});

test("a restart ends the old process before the fresh one begins", () => {
  const stage = exclusive();
  expect(stage.restart()).toEqual(["spawn 2 held"]);
  expect(stage.held(2)).toEqual(["drain 1"]);
  expect(stage.exit(1, ENDED)).toEqual(["proceed 2"]);
  stage.up(2);
  expect(stage.instances).toEqual(["2 up"]);
});

test("a restart of several goes through them one after another", () => {
  const stage = new Stage();
  stage.spec({ replicas: 2 });
  stage.up(1, 2);
  stage.spec({ swap: "after" });
  expect(stage.restart()).toEqual(["spawn 3 held"]);
  expect(stage.held(3)).toEqual(["drain 2", "spawn 4 held"]);
  expect(stage.held(4)).toEqual([]);
  expect(stage.exit(2, ENDED)).toEqual(["proceed 3"]);
  expect(stage.registered(3)).toEqual([]);
  expect(stage.wait(1 * SECOND)).toEqual(["drain 1"]);
  expect(stage.exit(1, ENDED)).toEqual(["proceed 4"]);
  stage.up(4);
  expect(stage.instances).toEqual(["3 up", "4 up"]);
  expect(stage.core.service("hello")?.gapMs).toBeUndefined();
});

test("more instances than can have what they need are not wanted any more", () => {
  const stage = new Stage();
  stage.spec({});
  stage.up(1);
  expect(stage.spec({ replicas: 3 })).toEqual(["spawn 2", "spawn 3"]);
  stage.spawned(2, 3);
  expect(stage.exit(2, EXCLUDED)).toEqual(["limit to 1", "drain 3"]);
  expect(stage.events.at(-1)).toEndWith("Instances wanted from now on: 1");
  expect(stage.spec({ replicas: 1 })).toEqual([]);
  stage.exit(3, EXCLUDED);
  expect(stage.wait(1 * SECOND)).toEqual([]);
  expect(stage.instances).toEqual(["1 up"]);
});

test("of several that start at once, the one that has what they need stays", () => {
  const stage = new Stage();
  stage.spec({ replicas: 3 });
  stage.spawned(1, 2, 3);
  expect(stage.exit(1, EXCLUDED)).toEqual(["limit to 2"]);
  expect(stage.exit(3, EXCLUDED)).toEqual(["limit to 1"]);
  stage.up(2);
  expect(stage.instances).toEqual(["2 up"]);
});

test("a release that is deployed with more instances than there can be takes over with fewer", () => {
  const stage = exclusive();
  expect(stage.spec({ replicas: 2, releases: [active(1), candidate(2)] })).toEqual([
    "spawn 2 held",
    "spawn 3 held",
    "spawn 4 held",
  ]);
  stage.spawned(2);
  expect(stage.held(3, 4)).toEqual(["drain 1", "drain 2"]);
  stage.exit(2, ENDED);
  expect(stage.exit(1, ENDED)).toEqual(["proceed 3", "proceed 4"]);
  stage.registered(3);
  expect(stage.exit(4, EXCLUDED)).toEqual(["limit to 1"]);
  expect(stage.wait(1 * SECOND)).toEqual(["promote r2"]);
});

test.each([[2, 3], [3, 2]])("instance %d has the port and stays, although %d is up before it", (holder, early) => {
  const stage = new Stage();
  stage.spec({ replicas: 4 });
  stage.up(1);
  stage.spawned(2, 3, 4);
  stage.registered(early);
  expect(stage.exit(4, excludedBy(holder))).toEqual(["limit to 3"]);
  expect(stage.exit(early, excludedBy(holder))).toEqual(["limit to 2"]);
  stage.registered(holder);
  expect(stage.instances).toEqual(["1 up", `${holder} up`]);
});

test("of the instances that still start, the one with the port stays", () => {
  const stage = new Stage();
  stage.spec({ replicas: 3 });
  stage.spawned(1, 2, 3);
  expect(stage.exit(1, excludedBy(3))).toEqual(["limit to 1", "drain 2"]);
});

test("instances that ran beside each other stay wanted when those of new code cannot", () => {
  const stage = new Stage();
  stage.spec({ replicas: 2 });
  stage.up(1, 2);
  stage.spec({ releases: [active(1), candidate(2)] });
  stage.up(3, 4);
  stage.spec({ releases: [active(2)] });
  stage.exit(1, ENDED);
  stage.exit(2, ENDED);
  expect(stage.exit(4, EXCLUDED)).toEqual([]);
  expect(stage.core.service("hello")?.failure).toContain("hello@4 hello@1 has port 80");
  expect(stage.wait(1 * SECOND)).toEqual([]);
  expect(stage.exit(3)).toEqual(["spawn 4"]);
});

test("what is started while the instance before it still ends waits for that", () => {
  const stage = new Stage();
  stage.spec({});
  stage.up(1);
  stage.spec({ stopped: true });
  expect(stage.spec({ stopped: false })).toEqual(["spawn 2"]);
  stage.spawned(2);
  expect(stage.exit(2, EXCLUDED)).toEqual(["remember", "spawn 2 held"]);
  expect(stage.held(2)).toEqual([]);
  expect(stage.exit(1, ENDED)).toEqual(["proceed 2"]);
});

test("an agent that finds the new release alone goes on with it, and does not start the old one beside it", () => {
  const stage = new Stage();
  stage.did(stage.core.adopt({ id: stage.id(2), release: 2, species: undefined, pid: 102 }, 0));
  expect(stage.spec({ swap: "after", releases: [active(1), candidate(2)] })).toEqual(["spawn 1 held"]);
  expect(stage.held(1)).toEqual([]);
  expect(stage.registered(2)).toEqual([]);
  expect(stage.wait(1 * SECOND)).toEqual(["promote r2"]);
  expect(stage.spec({ releases: [active(2)] })).toEqual(["drain 1"]);
});

test("an agent that finds the new release waiting lets it proceed when the old one has ended", () => {
  const stage = new Stage();
  stage.did(stage.core.adopt({ id: stage.id(1), release: 1, species: "species", pid: 101 }, 0));
  stage.did(stage.core.adopt({ id: stage.id(2), release: 2, species: undefined, pid: 102 }, 0));
  stage.spec({ swap: "after", releases: [active(1), candidate(2)] });
  stage.registered(1);
  expect(stage.did(stage.core.onHeld(stage.id(2), 102, stage.now))).toEqual(["drain 1"]);
  expect(stage.exit(1, ENDED)).toEqual(["proceed 2"]);
});

test("a release that opens its port only while it is watched is started again in the place of the old one", () => {
  const stage = new Stage();
  stage.spec({});
  stage.up(1);
  stage.spec({ releases: [active(1), candidate(2, { observeMs: 2_000 })] });
  stage.up(2);
  expect(stage.core.service("hello")?.phase).toBe("observing");
  expect(stage.exit(2, EXCLUDED)).toEqual(["remember", "spawn 2 held"]);
  expect(stage.held(2)).toEqual(["drain 1"]);
  expect(stage.exit(1, ENDED)).toEqual(["proceed 2"]);
});

test("instances that lack something because they began beside the old ones are replaced in the other order", () => {
  const stage = new Stage();
  stage.spec({});
  stage.up(1);
  stage.wait(1 * SECOND);
  expect(stage.turnRound("port 80 was taken")).toEqual(["remember", "spawn 2 held"]);
  expect(stage.held(2)).toEqual(["drain 1"]);
  expect(stage.exit(1, ENDED)).toEqual(["proceed 2"]);
});
