/**
 * Extensions in a cluster of released nodes. No command writes one, so this runs each release's own fleet, from its
 * sources and in its own simulator, and lets today's nodes exchange records with it.
 */
import { expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MINUTE, SECOND } from "../../../lib/base/mod.ts";
import { EXTENSION_SLOTS } from "../../../lib/fleet/core/signed_record.ts";
import type { SimulatedFleet } from "../../../lib/fleet/core/testing/simulated_fleet.ts";
import { VisitingNode } from "../../../lib/fleet/core/testing/visiting_node.ts";
import { unpackRelease, whyNoReleasedBinary } from "./released_binary.ts";

const TYPE = { name: "example", since: "0.3.0", version: 1, signers: "members" } as const;
const SIMULATORS = [
  ["fdf4ef19", "lib/fleet/core/testing/fleet_world.ts", "FleetWorld"],
  ["cfcee229", "lib/cluster/fleet/core/testing/simulated_fleet.ts", "SimulatedFleet"],
] as const;

function expectForwarding(world: SimulatedFleet): void {
  const ann = world.nodes[0]!;
  const bob = world.nodes[1]!;
  const writer = new VisitingNode(world, "writer");
  const reader = new VisitingNode(world, "reader");
  for (let key = 0; key < EXTENSION_SLOTS; key++) writer.extensions.write(TYPE, `${key}`, new Uint8Array(512));
  writer.exchangeWith(ann);
  ann.keep("hello", "v1", { keep: 2 });
  world.settle();
  reader.exchangeWith(bob);

  writer.extensions.write(TYPE, "0", new Uint8Array());
  writer.extensions.write(TYPE, "in the freed slot", Uint8Array.of(1));
  writer.exchangeWith(ann);
  world.run(10 * SECOND);
  for (const node of world.nodes) node.crash();
  for (const node of world.nodes) node.start();
  world.settle();

  for (const node of [reader, writer]) {
    node.exchangeWith(bob);
    expect(node.exchangeWith(ann)).toBe(1);
    expect(node.records.table.sums).toEqual(ann.core.records.table.sums);
    expect(node.extensions.read(TYPE)).toHaveLength(EXTENSION_SLOTS);
    expect(node.extensions.read(TYPE).at(-1)!.body.key).toBe("in the freed slot");
  }
  expect(world.running("hello")).toEqual(["ann v1", "bob v1"]);
  for (const { core } of world.nodes) {
    expect(core.names()).toEqual(["hello"]);
    expect(Object.values(core.records.refused).filter((count) => count > 0)).toEqual([]);
  }
}

for (const [commit, path, name] of SIMULATORS) {
  const title = `nodes of ${commit} store and forward a node's full slots, and the exchanges come to rest`;
  test.skipIf(whyNoReleasedBinary(commit) !== undefined)(title, async () => {
    const folder = mkdtempSync(join(tmpdir(), "released-"));
    try {
      unpackRelease(commit, folder);
      const { [name]: ReleasedFleet } = await import(join(folder, path));
      expectForwarding(new ReleasedFleet({ nodes: 2 }));
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  }, 2 * MINUTE);
}
