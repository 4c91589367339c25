/** Each change that can fail is undone for good: no reboot and no failover starts what has failed. */
import { describe, expect, test } from "bun:test";
import { BEFORE_RELEASE_CONDITION, COPIES_CONDITION, MINUTE, SECOND } from "../../base/mod.ts";
import { type Sizing } from "./mod.ts";
import { CURRENT } from "./testing/hello_service_fixture.ts";
import { type SimulatedAgent, wordOf } from "./testing/simulated_agent.ts";
import { SimulatedFleet } from "./testing/simulated_fleet.ts";

interface Layout {
  readonly nodes: number;
  readonly sizing: Partial<Sizing>;
}

const COPIED = { keep: "exactly-one", where: [COPIES_CONDITION] } as const;

const LAYOUTS: Record<string, Layout> = {
  "one node": { nodes: 1, sizing: { keep: 1 } },
  "one node with [cell.data]": { nodes: 1, sizing: COPIED },
  "one replica on three nodes": { nodes: 3, sizing: { keep: 1 } },
  "three replicas": { nodes: 3, sizing: { keep: 3 } },
  "exactly-one": { nodes: 3, sizing: { keep: "exactly-one" } },
  "three copies": { nodes: 3, sizing: COPIED },
};

/** The service runs v3, and v1 and v2 no longer start. */
const FAILING_CHANGES: Record<string, (writer: SimulatedAgent) => void> = {
  "a deploy": (writer) => writer.keep("hello", "bad"),
  "a deploy with other settings": (writer) => writer.keep("hello", "bad", { spread: "zone", idleMs: MINUTE }),
  "a secret": (writer) => void writer.setSecret("hello", "KEY", "bad"),
  "a rollback": (writer) => writer.rollback("hello"),
  "a rollback to the first release": (writer) => writer.rollback("hello", 1),
  "a rollback past a release on trial": (writer) => {
    writer.keep("hello", "v4", { idleMs: MINUTE }, MINUTE);
    writer.rollback("hello", 1);
  },
  "a rollback that a secret replaces": (writer) => {
    writer.rollback("hello");
    writer.setSecret("hello", "KEY", "good");
  },
};

function upgraded({ nodes, sizing }: Layout): SimulatedFleet {
  const world = new SimulatedFleet({ nodes: Array.from({ length: nodes }, () => CURRENT) });
  for (const word of ["v1", "v2", "v3"]) {
    world.nodes[0]!.keep("hello", word, sizing);
    world.settle();
  }
  if (sizing.where !== undefined) {
    const [owner] = world.replicaNodes("hello");
    owner!.host.write("hello");
    for (const node of world.nodes) {
      node.copies.set("hello", { state: node === owner ? "owner" : "ready", epoch: 1 });
      node.core.requestReconcile("hello");
    }
    world.settle();
  }
  world.isBroken = (sha256) => !["v3", "v4"].includes(wordOf(sha256));
  return world;
}

/** Expects that the release from before the change comes up with its settings, and that nothing else is started. */
function expectUndone(world: SimulatedFleet): void {
  world.starts.length = 0;
  world.run(2 * MINUTE);
  expect(new Set(world.running("hello").map((line) => line.split(" ")[1]))).toEqual(new Set(["v3"]));
  expect(world.starts.filter(({ code }) => code.number !== 3)).toEqual([]);
  for (const node of world.up) {
    expect(node.core.plan("hello")!.size).toMatchObject({ spread: "node", idleMs: undefined });
  }
}

describe.each(Object.entries(LAYOUTS))("%s", (_, layout) => {
  describe.each(Object.entries(FAILING_CHANGES))("%s", (_, change) => {
    function afterFailure(): SimulatedFleet {
      const world = upgraded(layout);
      change(world.nodes[0]!);
      // The command has returned, and the records have reached the disks.
      world.follow(world.nodes[0]!, "hello");
      world.run(SECOND);
      return world;
    }

    test("stays undone after a reboot of all nodes", () => {
      const world = afterFailure();
      for (const node of world.nodes) node.crash();
      for (const node of world.nodes) node.start();
      expectUndone(world);
    });

    if (layout.nodes === 1) return;
    test("stays undone after a failover", () => {
      const world = afterFailure();
      world.replicaNodes("hello")[0]!.crash();
      expectUndone(world);
    });
  });
});

test.each([0, 60, 200, 400, 1000])("a failing rollback is undone although its node is lost after %d ms", (delayMs) => {
  const world = upgraded(LAYOUTS["three copies"]!);
  const [owner] = world.replicaNodes("hello");
  owner!.rollback("hello");
  world.run(delayMs);
  owner!.crash();
  world.run(2 * MINUTE);
  expect(world.running("hello").map((line) => line.split(" ")[1])).toEqual(["v3"]);
});

test("a failed canary stays undone after a failover and after a reboot", () => {
  const world = upgraded(LAYOUTS["three replicas"]!);
  const [ann, bob] = world.nodes;
  ann!.keepSpecies("hello", "bad-v", { canary: 0.1 });
  world.follow(ann!, "hello");
  world.run(SECOND);
  bob!.crash();
  expectUndone(world);
  for (const node of world.up) node.crash();
  for (const node of world.nodes) node.start();
  expectUndone(world);
});

test("a rollback of a service with before_release is on trial", () => {
  const world = new SimulatedFleet({ nodes: [CURRENT, CURRENT] });
  const ann = world.nodes[0]!;
  for (const word of ["v1", "v2"]) {
    ann.keep("hello", word, { keep: 2, where: [BEFORE_RELEASE_CONDITION] });
    world.settle();
  }
  world.onOrder = (_, order) => expect(order.beforeRelease).toBeUndefined();
  ann.rollback("hello");
  expect(ann.core.plan("hello")!.code.phase).toBe("rolling");
  ann.setSecret("hello", "KEY", "good");
  world.settle();
  expect(world.running("hello")).toEqual(["ann v1", "bob v1"]);
});
