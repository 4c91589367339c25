import { expect, spyOn, test } from "bun:test";
import { MINUTE, SECOND } from "../../base/mod.ts";
import { SimulatedFleet } from "./testing/simulated_fleet.ts";

function pollsInAMinute(services: number): number {
  const world = new SimulatedFleet({ nodes: 1 });
  const node = world.nodes[0]!;
  for (let number = 0; number < services; number++) node.keep(`idle${number}`, "v1", {});
  world.run(15 * SECOND);
  using looks = spyOn(node.host, "view");
  world.run(MINUTE);
  return looks.mock.calls.length;
}

test("a node polls an idle service every ten seconds, and 50 of them half as often each", () => {
  expect([1, 50].map(pollsInAMinute)).toEqual([6, 150]);
});
