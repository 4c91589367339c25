import { expect, spyOn, test } from "bun:test";
import { CellError } from "../../base/mod.ts";
import { eachInHome } from "../../base/testing/mod.ts";
import { until } from "../../rpc/testing/test_service.ts";
import { PublisherQuota } from "../core/publisher_quota.ts";
import { NUMBERED_EVENTS } from "../peers/mod.ts";
import { EventStore, type NumberedEvent } from "../storage/mod.ts";
import { DRIVE, TestNode } from "./testing/test_node.ts";

let folder: string;
eachInHome((made) => void (folder = made));

/** Opens earth, and mars with the handler. */
async function openPair(): Promise<{ earth: TestNode; mars: TestNode } & AsyncDisposable> {
  const stack = new AsyncDisposableStack();
  const earth = stack.use(await TestNode.open(folder, "earth"));
  const mars = stack.use(await TestNode.open(folder, "mars", true));
  mars.tellHandlers(earth);
  return { earth, mars, [Symbol.asyncDispose]: () => stack.disposeAsync() };
}

function numbered(number: number, id: string): NumberedEvent {
  return {
    handler: DRIVE,
    number,
    previous: 0,
    id,
    key: "a",
    keyRule: "",
    publishedAtMs: 1,
    payload: Uint8Array.of(0),
  };
}

const idsOf = (events: NumberedEvent[]): string[] => events.map(({ id }) => id);

test("an exported event waits, for its publisher's journal, until it is acknowledged", async () => {
  await using pair = await openPair();
  const { earth, mars } = pair;
  await earth.publish("a1");
  await earth.carry(mars);
  expect(await earth.service.waitingEvents(["a1", "b1"])).toEqual(["a1"]);
  await mars.carry(earth);
  expect(await earth.service.waitingEvents(["a1"])).toEqual([]);
});

test("only the keys of exported events are held while their node is away, also after a restart", async () => {
  {
    await using pair = await openPair();
    await pair.earth.publish("a1");
    await pair.earth.export("mars");
    await pair.earth.publish("a2", "b1");
  }
  await using earth = await TestNode.open(folder, "earth", true);
  expect(await earth.run()).toEqual(["b1"]);
});

test("a handler that moves gets the events of a key in order, by bundles alone", async () => {
  await using pair = await openPair();
  const { earth, mars } = pair;
  await earth.publish("a1");
  await earth.carry(mars);
  await mars.carry(earth);
  earth.setRover(true);
  mars.setRover(false);
  await earth.publish("a2");
  expect(await earth.run()).toEqual([]);
  await earth.carry(mars);
  await mars.export("earth");
  await mars.carry(earth);
  await earth.carry(mars);
  await mars.carry(earth);
  expect(await earth.run()).toEqual(["a1", "a2"]);
});

test("a key goes to a second far node only when the first has run its events", async () => {
  await using pair = await openPair();
  const { earth, mars } = pair;
  await using venus = await TestNode.open(folder, "venus", true);
  venus.tellHandlers(earth);
  await earth.publish("a1");
  await earth.carry(mars);
  await earth.publish("a2", "b1");
  expect(idsOf(await earth.export("venus"))).toEqual(["b1"]);
  await mars.run();
  await mars.carry(earth);
  expect(idsOf(await earth.export("venus"))).toEqual(["b1", "a2"]);
});

test("two nodes with events of one key for each other both go on when a link returns", async () => {
  await using pair = await openPair();
  const { earth, mars } = pair;
  await earth.publish("a1");
  await earth.export("mars");
  earth.setRover(true);
  mars.setRover(false);
  earth.tellHandlers(mars);
  await mars.publish("a2");
  await mars.export("earth");
  await Promise.all([earth.publish("a3"), mars.publish("a4")]);
  expect([await earth.run(), await mars.run()]).toEqual([[], []]);
  earth.link(mars);
  mars.link(earth);
  await Promise.all([earth.untilRun("a2", "a3"), mars.untilRun("a1", "a4")]);
});

test("an unfinished event holds no other key, and a silent peer holds up no other peer", async () => {
  await using earth = await TestNode.open(folder, "earth");
  await using mars = await TestNode.open(folder, "mars", true);
  await using venus = await TestNode.open(folder, "venus", true);
  for (const node of [mars, venus]) node.tellHandlers(earth);
  await earth.publish("c1");
  await earth.export("mars");
  await earth.publish("a1", "b1");
  await earth.export("venus");
  await earth.publish("a2", "b2", "c2");
  earth.link("mars");
  earth.link(venus);
  await until(() => venus.hub.core.jobs().length === 2);
  await venus.service.queries.ask("drop", "b1");
  await earth.untilRun("b2");
});

test("the events for a node that is no member any more are delivered here, before later ones", async () => {
  await using pair = await openPair();
  const { earth } = pair;
  await earth.publish("a1");
  await earth.export("mars");
  await earth.publish("a2");
  earth.members.delete("mars");
  earth.hub.bundled.refresh();
  await earth.hub.bundled.heldCount();
  await earth.untilRun("a1", "a2");
});

test("a hand-over fails while this node has the only copy of exported events", async () => {
  await using pair = await openPair();
  const { earth, mars } = pair;
  await earth.publish("a1");
  await earth.carry(mars);
  expect((await earth.hub.handOver.run()).problem).toContain("cell bundle export --for mars");
  await mars.carry(earth);
  expect((await earth.hub.handOver.run()).problem).toBeNull();
});

test("a dropped event is not exported again, and leaves no gap", async () => {
  await using pair = await openPair();
  const { earth, mars } = pair;
  await earth.publish("a1", "a2", "a3", "a4");
  await mars.import("earth", (await earth.export("mars")).slice(1, 2));
  for (const id of ["a1", "a2", "a4"]) expect(await earth.service.queries.ask("drop", id)).toEqual([DRIVE]);
  await earth.publish("a5");
  expect(idsOf(await earth.export("mars"))).toEqual(["a3", "a5"]);
  await earth.carry(mars);
  expect(await mars.run()).toEqual(["a2", "a3", "a5"]);
});

test("purged events are not exported again, hold no key, and are not counted", async () => {
  await using pair = await openPair();
  const { earth } = pair;
  await earth.publish("a1", "b1");
  await earth.export("mars");
  expect(await earth.service.queries.ask("purge", { services: ["rover"], delayed: [] })).toBe(2);
  expect(await earth.export("mars")).toEqual([]);
  expect((await earth.service.queries.ask("counts", null)).filter(({ oldestMs }) => oldestMs !== null)).toEqual([]);
  await earth.publish("a2");
  expect(await earth.run()).toEqual(["a2"]);
});

test("a member's events count against its quota, and delete no dead letter", async () => {
  await using mars = await TestNode.open(folder, "mars", true);
  const letter = { ...numbered(0, "a1"), diedAtMs: Date.now(), attempts: 1, code: "UNKNOWN", message: "" };
  await mars.hub.store.putDead([letter]);
  using quota = spyOn(PublisherQuota.prototype, "assertHeadroom").mockImplementation((publisher) => {
    if (publisher.includes("earth")) throw new CellError("RESOURCE_EXHAUSTED", "full");
  });
  await mars.import("earth", [numbered(1, "b1")]);
  await mars.import("venus", [numbered(2, "a1"), numbered(3, "a1")]);
  expect(await mars.hub.store.dead("a1")).toHaveLength(1);
  expect(await mars.run()).toEqual(["a1", "a1"]);
  expect(quota).toHaveBeenCalled();
});

test("the key rule of a member's event is bounded", () => {
  const event = { ...numbered(1, "a1"), keyRule: "x".repeat(100_000) };
  expect(() => NUMBERED_EVENTS.decode(NUMBERED_EVENTS.encode([event]))).toThrow("keyRule");
});

test("the streams are read again after a failed first read", async () => {
  {
    await using pair = await openPair();
    await pair.earth.publish("a1");
    await pair.earth.export("mars");
  }
  using _read = spyOn(EventStore.prototype, "bundledCounts").mockRejectedValueOnce(new Error("busy"));
  await using earth = await TestNode.open(folder, "earth");
  earth.hub.bundled.refresh();
  await earth.hub.bundled.heldCount();
  expect(earth.hub.bundled.streams).toMatchObject([{ events: 1 }]);
});

test("the members of the node that imports a bundle learn of the far node's handlers", async () => {
  await using earth = await TestNode.open(folder, "earth");
  await using venus = await TestNode.open(folder, "venus");
  await using mars = await TestNode.open(folder, "mars", true);
  earth.link(venus);
  venus.link(earth);
  await venus.hub.syncer.spread();
  mars.tellHandlers(earth);
  await until(() => venus.hub.syncer.registry.handler(DRIVE) !== undefined);
  expect(venus.hub.syncer.registry.handler(DRIVE)!.nodes).toEqual(["mars"]);
});
