import { expect, test } from "bun:test";
import type { CatalogInstance, Member, NodeCoordinate } from "../../service/agent_api/mod.ts";
import { rejection } from "../../base/testing/mod.ts";
import { NO_COORDINATES } from "../coordinates/mod.ts";
import type { RoutingQuery } from "./role_api.ts";
import { VivaldiService } from "./vivaldi_service.ts";

const PLACES_MS = { home: 0, paris: 10, oslo: 30, tokyo: 200, older: undefined };
const vectorAt = (ms: number): number[] => [ms, 0, 0, 0, 0, 0, 0, 0];

/** Each node but `home` has an instance. `home` has measured `paris`, and knows that it is farther than it looks. */
function service(names: readonly string[] = Object.keys(PLACES_MS), down = ""): VivaldiService {
  const members = names.map((name) => ({ name, id: `id-${name}`, state: "alive", isSelf: name === "home" } as Member));
  const nodes = members.flatMap(({ name: node, id: nodeId, isSelf }): NodeCoordinate[] => {
    const placeMs = PLACES_MS[node as keyof typeof PLACES_MS];
    if (placeMs === undefined || names.length === 1) return [];
    const coordinate = { vector: vectorAt(placeMs), heightMs: 1, adjustmentMs: 0, error: 0.25 };
    return [{ node, nodeId, isSelf, coordinate, measuredMs: node === "paris" ? 50 : null }];
  });
  const instances = members.slice(1).toReversed().map(({ name, id }) => (
    { instance: "s@1", node: name, nodeId: id, health: name === down ? "down" : "up" } as CatalogInstance
  ));
  return new VivaldiService(() =>
    Promise.resolve({
      members: () => Promise.resolve(members),
      coordinates: () => Promise.resolve({ ...NO_COORDINATES, nodes }),
      discover: () => Promise.resolve(instances),
    })
  );
}

async function routed(query: Partial<RoutingQuery>, vivaldi = service()): Promise<unknown[]> {
  const { instances } = await vivaldi.route({ target_cell: "s", ...query });
  return instances.map(({ node, estimated_ms }) => [node, estimated_ms]);
}

test("route gives the three nearest, and prefers what its own node has measured", async () => {
  expect(await routed({})).toEqual([["oslo", 32], ["paris", 50], ["tokyo", 202]]);
});

test("route starts from another node or a coordinate, leaves out what is down, and lists unknown nodes last", async () => {
  expect(await routed({ source_node: "tokyo", max_results: 9 }, service(undefined, "oslo")))
    .toEqual([["tokyo", 0], ["paris", 192], ["older", null]]);
  const source_coordinate = { vector: vectorAt(12), height_ms: 2, error: 0.1 };
  expect(await routed({ source_coordinate, max_results: 1 })).toEqual([["paris", 5]]);
});

test("equally near instances take turns at being the first", async () => {
  const vivaldi = service(["home", "paris", "oslo"]);
  const query = { source_coordinate: { vector: vectorAt(20), height_ms: 1, error: 0.1 }, max_results: 1 };
  expect([await routed(query, vivaldi), await routed(query, vivaldi)]).toEqual([[["oslo", 12]], [["paris", 12]]]);
});

test.each([
  [{ max_results: 0 }, "max_results: expected a whole number from 1 to 10000, found 0"],
  [{ max_results: 1.5 }, "found 1.5"],
  [{ source_coordinate: { vector: [1], height_ms: 1, error: 0 } }, "expected a vector of 8 numbers"],
  [{ source_coordinate: { vector: vectorAt(NaN), height_ms: 1, error: 0 } }, "expected numbers from -60000 to 60000"],
  [{ source_coordinate: { vector: vectorAt(1), height_ms: 0, error: 0 } }, "expected a height from 0.01"],
  [{ source_coordinate: { vector: vectorAt(1), height_ms: 1, error: 0 }, source_node: "oslo" }, "found both"],
])("route refuses %j", async (query, message) => {
  expect(await rejection(routed(query))).toMatchObject({
    code: "INVALID_ARGUMENT",
    message: expect.stringContaining(message),
  });
});

test("get and distance are of this node unless another is named", async () => {
  expect(await service().get()).toMatchObject({ node: "home", coordinate: { height_ms: 1, error: 0.25 } });
  expect(await service().distance("paris")).toEqual({ estimated_ms: 12, error: 0.25 });
  expect(await service().distance("oslo", "tokyo")).toEqual({ estimated_ms: 172, error: 0.25 });
  expect(await service().stats()).toMatchObject({ nodes: 4, rejected: { round_trip: 0 } });
});

test("a node without a coordinate is answered with the reason", async () => {
  expect((await rejection(service().distance("older"))).message).toContain("needs some seconds");
  expect((await rejection(routed({ source_node: "older" }))).message).toContain("node older has no coordinate");
  expect((await rejection(service(["home"]).get())).message).toContain("coordinates need a second live node");
  expect((await rejection(service().get("tokio"))).message).toContain("tokyo");
});
