import { expect, test } from "bun:test";
import { eachInHome } from "../../base/testing/mod.ts";
import { until } from "../../rpc/testing/test_service.ts";
import { DRIVE, HANDLING, TestNode } from "./testing/test_node.ts";

let folder: string;
eachInHome((made) => void (folder = made));

test("a node that has not used events yet fetches a withdrawal that it has postponed", async () => {
  await using earth = await TestNode.open(folder, "earth", true);
  await using venus = await TestNode.open(folder, "venus");
  await using mars = await TestNode.open(folder, "mars");
  const events = JSON.stringify({ handles: { note: HANDLING }, publishes: {} });
  mars.hub.syncer.registry.declare([{ service: "diary", sinceMs: 1, events }], Date.now());
  mars.tellHandlers(earth);
  earth.link(venus);
  venus.link(earth);
  await earth.hub.syncer.spread();
  const { registry } = venus.hub.syncer;
  expect(registry.handlers()).toMatchObject([{ id: DRIVE }]);

  earth.setRover(false);
  await until(() => registry.handler(DRIVE) === undefined);
  expect(registry.handlers()).toMatchObject([{ service: "diary" }]);
});
