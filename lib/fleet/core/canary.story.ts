import { expect, test } from "bun:test";
import { MINUTE, SECOND } from "../../base/mod.ts";
import { OBSERVE_MS_DEFAULT } from "./canary.ts";
import { CURRENT, withHello } from "./testing/hello_service_fixture.ts";
import { type SimulatedAgent, wordOf } from "./testing/simulated_agent.ts";
import type { SimulatedFleet } from "./testing/simulated_fleet.ts";

const OBSERVE_MS = 3 * MINUTE;
const NODES = [CURRENT, CURRENT, CURRENT, CURRENT];

/** Hello on `keep` of four nodes, with v2 as a canary that a node without a replica has deployed. */
function withCanary(keep: number): { world: SimulatedFleet; writer: SimulatedAgent; host: SimulatedAgent } {
  const { world, others: [writer] } = withHello({ nodes: NODES }, { keep });
  writer!.keepSpecies("hello", "v2", { canary: 0.05 }, OBSERVE_MS);
  return { world, writer: writer!, host: untilCanary(world) };
}

/** Waits for the one node that runs a canary, beside v1. */
function untilCanary(world: SimulatedFleet): SimulatedAgent {
  const hosts = () => world.up.filter(({ name }) => world.running("hello").includes(`${name} v2`));
  world.until(() => hosts().length > 0, "a canary");
  const [node, ...more] = hosts();
  expect(more).toEqual([]);
  expect(node!.host.deployed.get("hello")!.candidate).toMatchObject({ share: 0.05, observeMs: OBSERVE_MS });
  expect(world.running("hello")).toContain(`${node!.name} v1`);
  return node!;
}

function words(world: SimulatedFleet): string {
  return world.running("hello").map((one) => one.split(" ")[1]).sort().join(" ");
}

test("a canary runs on one node for its time, and then rolls out in short waves without its writer", () => {
  const { world, writer, host } = withCanary(3);
  writer.crash();
  world.run(OBSERVE_MS - 10 * SECOND);
  expect(words(world)).toBe("v1 v1 v1 v2");
  expect(host.status("hello")).toMatchObject({
    canary: 0.05,
    problems: ["release 2 is a canary with 5 % of the calls"],
  });
  expect(world.settle()).toBeLessThan(30 * SECOND);
  expect(words(world)).toBe("v2 v2 v2");
  expect(host.status("hello").canary).toBeUndefined();
});

test.each([1, 3])(
  "with %d replicas, a canary whose node is lost begins again on another, beside the release before",
  (keep) => {
    const { world, host } = withCanary(keep);
    host.crash();
    untilCanary(world);
    world.settle();
    expect(words(world)).toBe(Array(keep).fill("v2").join(" "));
  },
);

test("a reboot does not let a canary pass", () => {
  const { world, host } = withCanary(1);
  for (const node of world.nodes) node.crash();
  for (const node of world.nodes) node.start();
  expect(untilCanary(world).name).toBe(host.name);
});

test.each([1, 3])("with %d replicas, a stop does not let a canary pass, and it begins again afterwards", (keep) => {
  const { world, writer, host } = withCanary(keep);
  writer.resize("hello", { isStopped: true });
  world.run(2 * OBSERVE_MS);
  expect(words(world)).toBe("");
  expect(writer.status("hello")).toMatchObject({ isSettled: true, canary: 0.05 });
  expect(writer.status("hello").holders.map(({ state }) => state)).toEqual(Array(keep).fill("stopped"));
  writer.resize("hello", { isStopped: false, restarts: 1 });
  expect(untilCanary(world).name).toBe(host.name);
  world.run(1 * MINUTE);
  expect(words(world)).toBe(`${"v1 ".repeat(keep)}v2`);
  world.settle();
  expect(words(world)).toBe(Array(keep).fill("v2").join(" "));
});

test("secrets cannot change during a canary", () => {
  const { world, writer } = withCanary(3);
  expect(() => writer.setSecret("hello", "KEY", "new")).toThrow("cell rollback hello");
  world.settle();
  writer.setSecret("hello", "KEY", "new");
});

test("a merge of secrets keeps a canary's time only until it has passed", () => {
  const { world, writer } = withCanary(3);
  const merged = () => writer.secrets.merge("hello", undefined).find(({ body }) => body.kind === "code")!.body;
  expect(merged()).toMatchObject({ canary: 0.05, observeMs: OBSERVE_MS });
  world.run(OBSERVE_MS - 10 * SECOND);
  world.until(() => writer.status("hello").canary === undefined, "the canary to pass");
  expect(merged()).toMatchObject({ phase: "rolling", observeMs: OBSERVE_MS_DEFAULT });
});

test("the autoscaler adds replicas of the release before during a service's first canary", () => {
  const { world, host } = withCanary(2);
  const others = world.nodes.filter((node) => node !== host);
  for (const { core } of world.nodes) core.setExtras("hello", new Map(others.map(({ id }) => [id, 1])));
  world.run(1 * MINUTE);
  expect(words(world)).toBe("v1 v1 v1 v1 v1 v2");
});

test("a canary that fails reaches no second node, also without its writer", () => {
  const { world, others: [writer] } = withHello({ nodes: NODES }, { keep: 3 });
  writer!.keepSpecies("hello", "bad-v2", { canary: 0.05 }, OBSERVE_MS);
  world.until(() => world.starts.length > 0, "the canary to start");
  writer!.crash();
  world.settle();
  expect(world.starts.map(({ code }) => wordOf(code.package))).toEqual(["bad-v2"]);
  expect(world.up[0]!.status("hello")).toMatchObject({ release: 1, undone: { release: 2 } });
});
