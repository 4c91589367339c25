import { expect, test } from "bun:test";
import { SECOND } from "../../base/mod.ts";
import { OLD_SPECIES_MAX } from "./old_species.ts";
import { FAILURE_BYTES_MAX, RELEASES_KEPT } from "./record_body_codec.ts";
import { fitsIntoRecord } from "./signed_record.ts";
import { CURRENT, withHello } from "./testing/hello_service_fixture.ts";
import { SAMPLE_CODE } from "./testing/sample_records.ts";
import { type SimulatedAgent, wordOf } from "./testing/simulated_agent.ts";
import type { SimulatedFleet } from "./testing/simulated_fleet.ts";

/** v1 and, beside it, the newer species a1 on two of three nodes. */
function withTwoSpecies(): { world: SimulatedFleet; ann: SimulatedAgent } {
  const { world } = withHello({ nodes: [CURRENT, CURRENT, CURRENT] }, { keep: 2 });
  const ann = world.nodes[0]!;
  ann.keepSpecies("hello", "a1", { parallel: true });
  world.settle();
  return { world, ann };
}

/** Once all has settled, each of the two replica nodes has these packages, the newest first. */
function expectSpecies(world: SimulatedFleet, words: string): void {
  world.settle();
  world.run(5 * SECOND);
  const found = world.replicaNodes("hello").map(({ host }) => {
    const { active, beside = [] } = host.deployed.get("hello")!;
    return [active, ...beside].map((code) => wordOf(code.package)).join(" ");
  });
  expect(found).toEqual([words, words]);
}

test("an old species follows the replicas to a node that never had it, and survives a reboot of all", () => {
  const { world, ann } = withTwoSpecies();
  expect(ann.status("hello").oldSpecies).toMatchObject([{ release: 1 }]);
  world.replicaNodes("hello")[0]!.crash();
  world.run(60 * SECOND);
  expectSpecies(world, "a1 v1");
  for (const node of world.up) node.crash();
  for (const node of world.nodes) node.start();
  expectSpecies(world, "a1 v1");
});

test("later releases replace only their own species, and never push an old one out of the record", () => {
  const { world, ann } = withTwoSpecies();
  for (let number = 2; number <= 2 * RELEASES_KEPT; number++) {
    ann.keepSpecies("hello", `a${number}`);
    expectSpecies(world, `a${number} v1`);
  }
  ann.rollback("hello");
  expectSpecies(world, "a9 v1");
  ann.keepSpecies("hello", "v2");
  expectSpecies(world, "v2 a9");
  ann.setSecret("hello", "KEY", "new");
  expectSpecies(world, "v2 a9");
});

test("a release of a further species replaces all, and brings all back if it is undone", () => {
  const { world, ann } = withTwoSpecies();
  const [, second] = ann.core.plan("hello")!.live;
  world.isBroken = (sha256, node) => wordOf(sha256) === "b1" && node.id === second;
  ann.keepSpecies("hello", "b1");
  expectSpecies(world, "a1 v1");
  ann.keepSpecies("hello", "b2");
  expectSpecies(world, "b2");
});

test("a release that takes the place of a parallel one on trial keeps the old species", () => {
  const { world, ann } = withTwoSpecies();
  ann.keepSpecies("hello", "b1", { parallel: true });
  ann.keepSpecies("hello", "b2");
  expectSpecies(world, "b2 a1 v1");
});

test("any species can be removed, but not the last one and not during a roll-out", () => {
  const { world, ann } = withTwoSpecies();
  ann.keepSpecies("hello", "b1", { parallel: true });
  expect(() => ann.removeSpecies("hello", "v")).toThrow("rolls out");
  world.settle();
  expect(() => ann.removeSpecies("hello", "x")).toThrow("it has none like that");
  ann.removeSpecies("hello", "b");
  expectSpecies(world, "a1 v1");
  ann.removeSpecies("hello", "v");
  expectSpecies(world, "a1");
  expect(() => ann.removeSpecies("hello", "a")).toThrow("it has no other one");
});

test(`a service has at most ${OLD_SPECIES_MAX} old species, and can still undo a release`, () => {
  const { world, ann } = withTwoSpecies();
  for (const word of ["b1", "c1", "c2", "bad-c3"]) {
    ann.keepSpecies("hello", word, { parallel: word.endsWith("1") });
    world.settle();
  }
  expectSpecies(world, "c2 b1 a1 v1");
  expect(() => ann.keepSpecies("hello", "d1", { parallel: true })).toThrow("End one first");
});

test("the longest code records fit with old species and a canary", () => {
  const releases = Array.from({ length: RELEASES_KEPT + 1 }, (_, index) => (
    { ...SAMPLE_CODE.releases[0]!, settings: "ab".repeat(32), number: 9 - index, beside: [4] }
  ));
  const rolling = { ...SAMPLE_CODE, releases, canary: 0.05 };
  const failure = { node: "n".repeat(63), reason: "r".repeat(FAILURE_BYTES_MAX) };
  expect(fitsIntoRecord(rolling)).toBe(true);
  expect(fitsIntoRecord({ ...rolling, phase: "undone", releases: releases.slice(1), failure })).toBe(true);
});

test("--parallel ends no move", () => {
  const { world, holders: [from], others: [to] } = withHello({ nodes: [CURRENT, CURRENT] }, { keep: 1 });
  from!.move("hello", from!, to!);
  world.settle();
  from!.keepSpecies("hello", "a1", { parallel: true });
  world.settle();
  expect(world.running("hello")).toEqual([`${to!.name} a1`]);
});

test.each([["v", "v1 a1"], ["a", "a1 v1"]])("a rollback after the removal of %s ends no species", (removed, words) => {
  const { world, ann } = withTwoSpecies();
  ann.removeSpecies("hello", removed);
  world.settle();
  ann.rollback("hello");
  expectSpecies(world, words);
});
