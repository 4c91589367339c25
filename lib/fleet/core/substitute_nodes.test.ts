import { expect, test } from "bun:test";
import { SECOND } from "../../base/mod.ts";
import { SimulatedFleet } from "./testing/simulated_fleet.ts";

test.each([1, "exactly-one"] as const)(
  "if no node can start a service, all pause between attempts (keep %p)",
  (keep) => {
    const world = new SimulatedFleet({ nodes: 3 });
    const ordered: string[] = [];
    world.onOrder = ({ id }) => ordered.push(id);
    for (const { host } of world.nodes) host.isDiskFull = true;
    world.nodes[0]!.keep("hello", "v1", { keep });
    world.run(14 * SECOND);
    expect(ordered.length).toBeWithin(3, 15);
    expect(world.nodes[0]!.status("hello").holders.map(({ state }) => state)).toEqual(Array(3).fill("skipped"));

    const lastSubstitute = world.byId([...new Set(ordered)][2]!);
    lastSubstitute.host.isDiskFull = false;
    world.until(() => world.replicaNodes("hello").includes(lastSubstitute), "the substitute runs hello", 20 * SECOND);
  },
);
