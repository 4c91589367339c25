import { expect, test } from "bun:test";
import { COPIES_CONDITION, SECOND } from "../../base/mod.ts";
import { CURRENT } from "./testing/hello_service_fixture.ts";
import { SimulatedFleet } from "./testing/simulated_fleet.ts";

test("only new data without files is pinned to a public node, and only to one that fits", () => {
  const world = new SimulatedFleet({ nodes: [CURRENT, CURRENT] });
  const board = world.nodes[0]!;
  const vps = world.nodes[1]!;
  vps.traits = { ...CURRENT, isPublic: true };
  vps.core.requestReconcile("gateway");
  board.host.data.add("imported");
  board.core.requestReconcile("imported");
  world.run(5 * SECOND);
  const pinned = (service: string, ...where: string[]): string[] =>
    board.changes.sizing(service, { keep: "exactly-one", where }).moves.map(({ node }) => node);
  expect(pinned("orders", COPIES_CONDITION)).toEqual([vps.id]);
  expect(pinned("orders", `node=${board.name}`, COPIES_CONDITION)).toEqual([]);
  expect(pinned("imported", COPIES_CONDITION)).toEqual([]);
  expect(pinned("orders")).toEqual([]);
});
