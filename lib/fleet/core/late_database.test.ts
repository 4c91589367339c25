import { expect, test } from "bun:test";
import { MINUTE, SECOND } from "../../base/mod.ts";
import { withHello } from "./testing/hello_service_fixture.ts";

test.each(
  [[1, 10 * SECOND], [1, 3 * MINUTE], [1, 30 * MINUTE], ["exactly-one", 3 * MINUTE]] as const,
)("keep %p recovers from crashing on all nodes for %d ms after a power cut", (keep, crashingMs) => {
  const { world, holders } = withHello({ nodes: 3 }, { keep });
  // The end of the roll-out has to reach the disks.
  world.run(SECOND);
  for (const node of world.nodes) node.crash();
  world.isBroken = () => true;
  for (const node of world.nodes) node.start();
  world.run(crashingMs);
  world.isBroken = () => false;
  world.until(() => world.running("hello").length > 0, "an instance", 4 * SECOND);
  world.run(MINUTE);
  // An exactly-one instance is not interrupted to return to its former node.
  const [node] = keep === "exactly-one" ? world.replicaNodes("hello") : holders;
  expect(world.running("hello")).toEqual([`${node!.name} v1`]);
});
