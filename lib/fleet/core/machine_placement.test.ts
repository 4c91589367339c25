import { expect, test } from "bun:test";
import { machineConditions, SECOND, unmetText } from "../../base/mod.ts";
import { withHello } from "./testing/hello_service_fixture.ts";

const machine = (platform: string, ...programs: string[]) => ({ machine: { platform, programs } });

test("a node gets no replica without the program, the processor or a Cell that runs programs, and says why", () => {
  const bob = machine("linux-x64");
  const nodes = [machine("linux-x64", "redis"), bob, machine("linux-arm64", "redis"), {}];
  const where = machineConditions({ platform: "linux-x64", program: "redis" });
  const { world } = withHello({ nodes }, { keep: "every-node", where });
  expect(world.running("hello")).toEqual(["ann v1"]);
  for (const node of world.nodes) {
    expect(node.status("hello")).toMatchObject({
      where: [],
      unfit: [
        { node: "bob", reason: "lacks the program redis" },
        { node: "cid", reason: "is linux-arm64, and the program is for linux-x64" },
        { node: "dan", reason: "runs a cell that is too old for programs, HTTP and TCP" },
      ],
    });
  }
  bob.machine.programs.push("redis");
  world.until(() => world.running("hello").length === 2, "bob has found the program");
});

test("a database never gets a second replica on a node", () => {
  const nodes = [{ ...machine("linux-x64"), capacity: 100 }, machine("linux-x64")];
  const where = machineConditions({ isOnePerNode: true });
  const { world } = withHello({ nodes }, { keep: 2, where });
  const [ann, bob] = world.nodes;
  const { size } = ann!.core.plan("hello")!;
  expect(() => ann!.changes.assertOnePerNode("hello", { ...size, keep: 3 })).toThrow("3 replicas of hello on 2 nodes");
  world.expel(bob!);
  world.settle();
  expect(world.running("hello")).toEqual(["ann v1"]);
  ann!.changes.assertOnePerNode("hello", size);
});

test("a node keeps a replica with data while the program is missing there", () => {
  const nodes = [0, 1, 2].map(() => machine("linux-x64", "redis"));
  const { world, holders } = withHello({ nodes }, { keep: 2, where: machineConditions({ program: "redis" }) });
  for (const node of holders) node.host.data.add("hello");
  world.run(60 * SECOND);
  const before = world.running("hello");
  nodes[world.nodes.indexOf(holders[0]!)]!.machine.programs.pop();
  world.run(60 * SECOND);
  expect(world.running("hello")).toEqual(before);
});

test("a condition on arch compares texts, as nodes of earlier releases do", () => {
  expect(unmetText(["arch=amd64"], { arch: "x64" })).toBe("does not meet arch=amd64: it has arch=x64");
  expect(unmetText(["arch=amd64"], { arch: "amd64" })).toBeUndefined();
});
