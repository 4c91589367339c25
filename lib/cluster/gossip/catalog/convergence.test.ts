import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { inLongRun, seedCount, SOAK_LIMIT_MS, soakSize } from "../../../base/testing/mod.ts";
import { forEachSeed, Random } from "../../../base/sim/mod.ts";
import { checkProperty } from "./testing/check_property.ts";
import { SimulatedCluster, type Step } from "./testing/simulated_cluster.ts";

const nat = fc.nat(1_000);
const named = <Name extends string>(...names: Name[]) => fc.constantFrom(...names);
const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.record({ does: named("put"), node: nat, instance: nat, port: fc.nat(3), load: fc.nat(255) }),
  },
  { weight: 3, arbitrary: fc.record({ does: named("remove"), node: nat, instance: nat }) },
  { weight: 12, arbitrary: fc.record({ does: named("deliver", "lose", "duplicate"), packet: nat }) },
  { weight: 3, arbitrary: fc.record({ does: named("pushPull"), node: nat, other: nat }) },
  { weight: 1, arbitrary: fc.record({ does: named("split"), mask: fc.nat(15) }) },
  { weight: 1, arbitrary: fc.record({ does: named("heal") }) },
  {
    weight: 1,
    arbitrary: fc.record({ does: named("crash", "restart"), node: nat, clockMinutes: fc.integer({ min: -9, max: 9 }) }),
  },
  { weight: 2, arbitrary: fc.record({ does: named("notice"), node: nat, other: nat }) },
  { weight: 2, arbitrary: fc.record({ does: named("pass"), minutes: fc.nat(90) }) },
);

test("whatever was lost, doubled, reordered, parted or restarted, all live nodes see what runs", async () => {
  let runs = 0;
  await checkProperty(
    { file: import.meta.path, test: "whatever was lost", count: seedCount(40, 800, 20_000) },
    fc.property(fc.integer({ min: 2, max: 4 }), fc.array(step, { maxLength: 60, size: "max" }), (nodes, steps) => {
      runs++;
      const cluster = new SimulatedCluster(nodes);
      for (const step of steps) cluster.take(step);
      cluster.settle();
    }),
  );
  expect(runs).toBeGreaterThan(0);
}, SOAK_LIMIT_MS);

inLongRun("long histories of many nodes end in agreement as well", () => {
  let runs = 0;
  const options = { file: import.meta.path, test: "long histories", count: soakSize(40, 2_000) };
  forEachSeed(options, (seed) => {
    runs++;
    const chance = new Random(seed);
    const cluster = new SimulatedCluster(chance.integer(5, 12));
    for (let count = chance.integer(200, 800); count > 0; count--) cluster.take(randomStep(chance));
    cluster.settle();
  });
  expect(runs).toBeGreaterThan(0);
}, SOAK_LIMIT_MS);

function randomStep(chance: Random): Step {
  const nat = () => chance.integer(0, 1_000);
  const node = nat();
  if (chance.withProbability(0.6)) {
    return { does: chance.pick(["deliver", "deliver", "lose", "duplicate"]), packet: nat() };
  }
  return chance.pick<Step>([
    { does: "put", node, instance: nat(), port: chance.integer(0, 3), load: chance.integer(0, 255) },
    { does: "put", node, instance: nat(), port: 0, load: chance.integer(0, 255) },
    { does: "remove", node, instance: nat() },
    { does: "pushPull", node, other: nat() },
    { does: "pushPull", node, other: nat() },
    { does: "notice", node, other: nat() },
    { does: "notice", node, other: nat() },
    { does: "pass", minutes: chance.integer(0, 30) },
    chance.pick<Step>([{ does: "split", mask: nat() }, { does: "heal" }]),
    { does: chance.pick(["crash", "restart", "restart"]), node, clockMinutes: chance.integer(-9, 9) },
  ]);
}
