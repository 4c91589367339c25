import { expect, test } from "bun:test";
import { CellError, MINUTE, SECOND } from "../../base/mod.ts";
import { forEachSeed, Random } from "../../base/sim/mod.ts";
import { seedCount, SOAK_LIMIT_MS } from "../../base/testing/mod.ts";
import { withHello } from "./testing/hello_service_fixture.ts";
import type { NodeTraits, SimulatedAgent } from "./testing/simulated_agent.ts";
import type { SimulatedFleet } from "./testing/simulated_fleet.ts";

/** The secrets of all instances that answer, each set once: "A=1 B=2". */
function runningSecrets(world: SimulatedFleet): string[] {
  const codes = world.up.flatMap(({ host }) => host.instances.filter(({ isUp }) => isUp).map(({ code }) => code));
  return [
    ...new Set(
      codes.map((code) => world.secretsOf(code).map(({ name, value }) => `${name}=${value}`).sort().join(" ")),
    ),
  ];
}

/** hello runs on ann and bob with A=leaked, and the two are cut apart. */
function apart(ofBob: NodeTraits = {}): [SimulatedFleet, SimulatedAgent, SimulatedAgent] {
  const { world } = withHello({ nodes: [{}, ofBob] }, { keep: "every-node" });
  const [ann, bob] = world.nodes as [SimulatedAgent, SimulatedAgent];
  ann.setSecret("hello", "A", "leaked");
  world.settle();
  ann.keep("hello", "v2");
  world.settle();
  world.gossip.network.partition([[ann.gossip.address]]);
  world.run(1 * MINUTE);
  return [world, ann, bob];
}

function meet(world: SimulatedFleet): void {
  world.run(20 * SECOND);
  world.starts.length = 0;
  world.gossip.network.heal();
  world.until(() => world.agrees() && world.gossip.agrees(), "the nodes meet");
  world.run(20 * SECOND);
  world.settle();
}

const OTHER_SIDE: [string, (bob: SimulatedAgent) => void, string, string[]][] = [
  ["a deploy", (bob) => bob.keep("hello", "v3"), "v3", []],
  ["a rollback", (bob) => bob.rollback("hello"), "v1", []],
  ["another secret", (bob) => bob.setSecret("hello", "B", "b"), "v2", ["B=b"]],
];

for (const [what, change, word, others] of OTHER_SIDE) {
  test.each([["new", true], ["new", false], [undefined, true]])(
    `a secret that became %p survives ${what} on the other side, which survives too (secret first: %p)`,
    (value, isFirst) => {
      const [world, ann, bob] = apart();
      if (!isFirst) change(bob);
      world.run(10 * SECOND);
      ann.setSecret("hello", "A", value);
      world.run(10 * SECOND);
      if (isFirst) change(bob);
      meet(world);
      expect(world.running("hello")).toEqual([`ann ${word}`, `bob ${word}`]);
      expect(runningSecrets(world)).toEqual([[...value === undefined ? [] : ["A=new"], ...others].join(" ")]);
      expect(world.starts.flatMap(({ code }) => world.secretsOf(code).map(({ value }) => value))).not.toContain(
        "leaked",
      );
    },
  );
}

test("secrets that changed in one release all survive a later deploy on the other side, and each merges by itself", () => {
  const [world, ann, bob] = apart();
  ann.setSecrets("hello", { A: undefined, B: "ann", C: "ann" });
  world.run(10 * SECOND);
  bob.setSecrets("hello", { C: "bob", D: "bob" });
  world.run(10 * SECOND);
  bob.keep("hello", "v3");
  meet(world);
  expect(world.running("hello")).toEqual(["ann v3", "bob v3"]);
  expect(runningSecrets(world)).toEqual(["B=ann C=bob D=bob"]);
});

test.each([[false, []], [true, ["ann"]]])(
  "a merged change of a secret is not named as lost, but a deploy before it is (deploy: %p)",
  (hasDeployed, losers) => {
    const [world, ann, bob] = apart();
    if (hasDeployed) ann.keep("hello", "lost");
    world.run(10 * SECOND);
    ann.setSecret("hello", "A", "new");
    world.run(10 * SECOND);
    bob.keep("hello", "v3");
    meet(world);
    expect(bob.status("hello").conflicts.map(({ node }) => node)).toEqual(losers);
  },
);

test("a change that was undone is not merged, and does not hide the change before it", () => {
  const [world, ann, bob] = apart();
  ann.setSecret("hello", "A", "new");
  world.run(10 * SECOND);
  for (const node of [ann, bob]) node.setSecret("hello", "A", "bad");
  world.run(10 * SECOND);
  bob.keep("hello", "v3");
  meet(world);
  expect([world.running("hello"), runningSecrets(world)]).toEqual([["ann v3", "bob v3"], ["A=new"]]);
});

test("nodes that hear of each change merge nothing, whether its release passes or is undone", () => {
  const { world, holders: [ann, bob] } = withHello({ nodes: 2 }, { keep: "every-node" });
  const values = ["first", undefined, "second", "bad", undefined, "bad", "third"];
  for (const [index, value] of values.entries()) {
    (index % 3 === 2 ? bob! : ann!).setSecret("hello", "A", value);
    meet(world);
    expect(ann!.core.plan("hello")!.code.lastNumber).toBe(index + 2);
  }
  expect(runningSecrets(world)).toEqual(["A=third"]);
});

test("a removal that one side has finished stays, although the other side has undone it", () => {
  const { world, holders: [ann, bob] } = withHello({ nodes: 2 }, { keep: "every-node" });
  ann!.setSecret("hello", "A", "leaked");
  world.settle();
  world.isBroken = (_, node) => node === bob;
  ann!.setSecret("hello", "A");
  world.until(
    () => bob!.core.records.table.group("secret", "hello")[0]!.body.value.settings === undefined,
    "bob hears",
  );
  world.gossip.network.partition([[ann!.gossip.address]]);
  world.run(2 * MINUTE);
  expect([ann, bob].map((node) => node!.core.plan("hello")!.code.phase)).toEqual(["done", "undone"]);
  world.isBroken = () => false;
  ann!.keep("hello", "v2");
  meet(world);
  expect(runningSecrets(world)).toEqual([""]);
});

test("a service that is removed and made anew gets none of the old secrets", () => {
  const [world, ann] = apart();
  meet(world);
  ann.remove("hello");
  ann.keep("hello", "v3", { keep: 1 });
  meet(world);
  expect(runningSecrets(world)).toEqual([""]);
});

test("the record of a node that is no manager changes no secret", () => {
  const { world } = withHello({ nodes: [{}, { managers: ["ann"] }, {}] }, { keep: "every-node" });
  const [ann, , cid] = world.nodes as [SimulatedAgent, SimulatedAgent, SimulatedAgent];
  ann.setSecret("hello", "A", "good");
  world.settle();
  const { body, subject } = ann.core.records.table.group("secret", "hello")[0]!;
  const atMs = body.value.atMs + 1;
  const settings = world.seal([{ name: "A", value: "forged", setAtMs: atMs }]);
  cid.core.records.write(subject, { ...body, value: { ...body.value, atMs, settings } });
  meet(world);
  expect(runningSecrets(world)).toEqual(["A=good"]);
  cid.core.records.write(subject, { ...body, value: { ...body.value, atMs: atMs + 1000 * MINUTE } });
  meet(world);
  expect(ann.setSecret("hello", "A", "better")).toBeLessThan(atMs + 1000 * MINUTE);
});

function storm(seed: number): void {
  const chance = new Random(seed);
  const skews = Array.from({ length: chance.integer(2, 5) }, () => ({ offsetMs: chance.integer(-4, 4) * MINUTE }));
  const link = { loss: chance.pick([0, 0.05]), duplication: 0.02, reordering: 0.1 };
  const keep = chance.pick([1, 2, "every-node"] as const);
  const { world } = withHello({ seed, nodes: skews.length, link, skew: (node) => skews[node]! }, { keep });
  const { network } = world.gossip;
  const made: { name: string; atMs: number; value: string | undefined }[] = [];
  const change = (node: SimulatedAgent, value: string | undefined): void => {
    const name = chance.pick(["A", "B", "C"]);
    // The agent waits for the end of a trial before it changes a secret, and so does this user.
    if (node.status("hello").isRollingOut) return;
    made.push({ name, value, atMs: node.setSecret("hello", name, value) });
  };
  for (let step = 0; step < 30; step++) {
    const node = chance.pick(world.nodes);
    const command = (act: () => void) => () => node.isUp && !node.core.spreader.isListening && act();
    try {
      chance.pick([
        () => node.crash(),
        () => node.isUp || node.start(),
        () => node.isUp || node.start(),
        () =>
          network.partition([
            world.nodes.filter(() => chance.withProbability(0.5)).map(({ gossip }) => gossip.address),
          ]),
        () => network.heal(),
        command(() => change(node, `s${step}`)),
        command(() => change(node, `s${step}`)),
        command(() => change(node, undefined)),
        command(() => node.keep("hello", `v${step}`)),
        command(() => node.keep("hello", `bad-${step}`)),
        command(() => node.rollback("hello")),
      ])();
    } catch (error) {
      if (!(error instanceof CellError) || error.code === "INTERNAL") throw error;
    }
    world.run(chance.pick([1, 100, 3 * SECOND, 12 * SECOND, 40 * SECOND]));
  }
  for (const node of world.nodes) if (!node.isUp) node.start();
  meet(world);
  // A rollback may have brought back a release that was on trial and crashes.
  world.nodes[0]!.keep("hello", "last");
  meet(world);
  expect(runningSecrets(world)).toHaveLength(1);
  const running = world.secretsOf(world.replicaNodes("hello")[0]!.host.instances[0]!.code);
  for (const [name, changes] of Map.groupBy(made, ({ name }) => name)) {
    const last = changes.filter(({ atMs }) => changes.every((other) => other.atMs <= atMs)).map(({ value }) => value);
    expect(last.includes(undefined) ? [undefined] : last).toContain(running.find((one) => one.name === name)?.value);
  }
}

test("two changes of a secret with the same time come to one value", () => storm(95));

test("after any storm, every instance has the last change of each secret", () => {
  forEachSeed({ file: import.meta.path, test: "after any storm", count: seedCount(4, 12, 600) }, storm);
}, SOAK_LIMIT_MS);
