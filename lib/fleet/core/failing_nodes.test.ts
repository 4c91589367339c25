import { expect, test } from "bun:test";
import { MINUTE, SECOND } from "../../base/mod.ts";
import { withHello } from "./testing/hello_service_fixture.ts";

/** Placement prefers them in this order. */
const RANKED = [1e6, 1e3, 1, 0.001].map((capacity) => ({ capacity }));

test.each([1, "exactly-one"] as const)(
  "keep %p passes over nodes on which the code crashes, and comes to rest",
  (keep) => {
    const { world, holders: [ann] } = withHello({ nodes: RANKED }, { keep });
    world.isBroken = (_, { name }) => name !== "dan";
    ann!.crash();
    world.until(() => world.running("hello").length > 0, "a stand-in", 40 * SECOND);
    world.run(1 * MINUTE);
    expect(world.starts.map(({ node }) => node)).toEqual(["bob", "cid", "dan"]);
    expect(world.running("hello")).toEqual(["dan v1"]);
  },
);

test("exactly-one that has failed everywhere finds the node that recovers", () => {
  const { world, holders: [ann], others: [bob] } = withHello({ nodes: RANKED.slice(0, 3) }, { keep: "exactly-one" });
  world.isBroken = () => true;
  ann!.crash();
  world.run(35 * SECOND);
  world.isBroken = (_, node) => node !== bob;
  world.until(() => world.running("hello").length > 0, "an instance", 1 * MINUTE);
});

test.each(["drain", "move"])("a %s towards a node that cannot start gives the lease back", (command) => {
  const { world, holders: [from], others: [to] } = withHello({ nodes: 2 }, { keep: "exactly-one" });
  world.isBroken = (_, node) => node === to;
  if (command === "drain") from!.drain();
  else from!.move("hello", from!, to!);
  world.follow(from!, "hello");
  expect(world.replicaNodes("hello")).toEqual([from!]);
  expect(() => from!.changes.drain.assertMoving(from!.changes.drain.held())).toThrow(`${to!.name} fails on release 1`);
  world.run(1 * MINUTE);
  expect(world.starts.map(({ node }) => node)).toEqual([to!.name, from!.name]);
  world.isBroken = () => false;
  from!.resize("hello", { restarts: 1 });
  world.settle();
  expect([world.replicaNodes("hello"), from!.changes.drain.held()]).toEqual([[to!], []]);
});

test("a restart that fails spares the later nodes, and is tried until it works", () => {
  const { world, holders: [ann] } = withHello({ nodes: RANKED.slice(0, 2) }, { keep: 2 });
  const old = world.nodes.flatMap(({ host }) => host.instances);
  world.isBroken = () => true;
  ann!.resize("hello", { restarts: 1 });
  world.follow(ann!, "hello");
  world.run(20 * SECOND);
  expect(ann!.status("hello").problems).toEqual([
    "ann fails on release 1: hello@1 failed to start",
    "bob is skipped: its restart waits for that of ann",
  ]);
  world.isBroken = () => false;
  world.settle();
  expect(world.nodes.flatMap(({ host }) => host.instances).map((one) => old.includes(one))).toEqual([false, false]);
});

test("substitutes that fail keep their retry delay while a drained node goes on with exactly-one", () => {
  const { world, holders: [drained], others } = withHello({ nodes: 3 }, { keep: "exactly-one" });
  for (const { host } of others) host.isDiskFull = true;
  let orders = 0;
  world.onOrder = () => void orders++;
  drained!.drain();
  world.run(10 * SECOND);
  expect(orders).toBeLessThan(20);
  expect(world.running("hello")).toEqual([`${drained!.name} v1`]);
  for (const { host } of others) host.isDiskFull = false;
  world.settle();
  expect(drained!.host.deployed.has("hello")).toBe(false);
});
