import { expect, spyOn, test } from "bun:test";
import { eachInHome } from "../../base/testing/mod.ts";
import { until } from "../../rpc/testing/test_service.ts";
import { ORPHAN_MS, REPORT_MS } from "../core/mod.ts";
import { DRIVE, HANDLING, TestNode } from "./testing/test_node.ts";

const PAYLOAD = Uint8Array.of(0);

let folder: string;
eachInHome((made) => void (folder = made));

/** Opens earth, which knows of the handler on mars. */
async function openEarth(): Promise<TestNode> {
  const earth = await TestNode.open(folder, "earth");
  await using mars = await TestNode.open(folder, "mars", true);
  mars.tellHandlers(earth);
  return earth;
}

/** Lets the time pass after which the events of a removed handler are dead letters, and counts the node's events. */
async function totalsLater({ hub }: TestNode): Promise<object> {
  const startMs = performance.now();
  using clock = spyOn(performance, "now");
  for (const passedMs of [REPORT_MS, 2 * ORPHAN_MS]) {
    clock.mockReturnValue(startMs + passedMs);
    hub.tell((core) => core.advance());
  }
  await hub.store.flushed();
  return await hub.store.totals();
}

test("the events of a node that has left wait for its return, also across a restart", async () => {
  {
    await using before = await openEarth();
    await before.publish("a1");
    before.setLeft(true);
  }
  await using earth = await TestNode.open(folder, "earth", false, true);
  expect(await totalsLater(earth)).toMatchObject({ waiting: 1, dead: 0 });
  expect(await earth.service.publishEvent("go", "new-event", PAYLOAD)).toMatchObject({ handlers: [] });
  earth.setLeft(false);
  expect(earth.hub.syncer.registry.handler(DRIVE)!.nodes).toEqual(["mars"]);
});

test("they become dead letters if the node joins another cluster", async () => {
  await using earth = await openEarth();
  await earth.publish("a1");
  earth.setLeft(true);
  earth.members.delete("mars");
  earth.setLeft(false);
  expect(await totalsLater(earth)).toMatchObject({ waiting: 0, dead: 1 });
});

test("exported events stay exported while the node has left", async () => {
  await using earth = await openEarth();
  await earth.publish("a1");
  const exported = await earth.export("mars");
  earth.setLeft(true);
  await earth.hub.bundled.heldCount();
  expect(earth.hub.core.jobs()).toEqual([]);
  earth.setLeft(false);
  expect(await earth.export("mars")).toEqual(exported);
});

test("a delayed event that becomes due meanwhile waits for the cluster's handlers too", async () => {
  await using earth = await openEarth();
  const events = JSON.stringify({ handles: { note: HANDLING }, publishes: {} });
  earth.hub.syncer.registry.declare([{ service: "diary", sinceMs: 1, events }], Date.now());
  await earth.service.delayEvents([{ event: "go", id: "due-event", payload: PAYLOAD, dueAtMs: Date.now(), key: null }]);
  earth.setLeft(true);
  await until(() => earth.hub.core.jobs().length > 0);
  expect(earth.hub.core.jobs().map(({ backlog }) => backlog.handler)).toEqual(["go diary.note", DRIVE]);
});
