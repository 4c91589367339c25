import { expect, test } from "bun:test";
import { DAY } from "../../../base/mod.ts";
import { type DatedState, deputyStateFor, hasLaterStore, mergedFacts, ownServiceOmission } from "./deputy_states.ts";
import { type ListedState, type SavedService, STATE_FORMAT } from "./state.ts";

function listed(generation: number, timeMs: number): ListedState {
  return { name: "", generation, sequence: timeMs, timeMs, releases: "" };
}

/** Each service is given by its clock, and has this state's node as its package. A negative clock is a removal. */
function state(
  node: string,
  timeMs: number,
  services: Record<string, number>,
  more: Partial<DatedState> = {},
): DatedState {
  const saved = (name: string): SavedService => ({
    name,
    backup: "cluster",
    hasCopy: false,
    release: { package: node, settings: null },
  });
  return {
    ...{ format: STATE_FORMAT, cluster: "", hosts: [], uncovered: [], releases: "", parts: [], node, timeMs },
    members: ["ann", "bob", "cid"].filter((name) => name !== node),
    services: Object.keys(services).filter((name) => services[name]! > 0).map(saved),
    clocks: Object.fromEntries(Object.entries(services).map(([name, clock]) => [name, Math.abs(clock)])),
    ...more,
  };
}

test("a deputy's state counts in its own generation, up to the asked time, and until it is outdated", () => {
  const all = [listed(1, 10), listed(1, 20), listed(2, 30)];
  expect(deputyStateFor(listed(1, 5), all, Infinity)).toBe(all[1]!);
  expect(deputyStateFor(listed(1, 5), all, 15)).toBe(all[0]!);
  expect(deputyStateFor(listed(1, DAY), all, Infinity)).toBe(all[1]!);
  expect(deputyStateFor(listed(1, 15 * DAY), all, Infinity)).toBeUndefined();
  expect(deputyStateFor(listed(3, 40), all, Infinity)).toBeUndefined();
});

test.each([[1, 2], [2, 1]])(
  "each service is that of its later record, with states of the times %d and %d",
  (one, other) => {
    const writer = state("ann", one, {
      ofWriter: 5,
      ofDeputy: 1,
      onlyWriter: 1,
      removedByDeputy: 1,
      removedByWriter: -5,
    });
    const deputy = state("bob", other, {
      ofWriter: 1,
      ofDeputy: 5,
      onlyDeputy: 1,
      removedByDeputy: -5,
      removedByWriter: 1,
    });
    const { node, members, services } = mergedFacts(writer, deputy);
    expect({ node, members }).toEqual({ node: "ann", members: ["bob", "cid"] });
    expect(Object.fromEntries(services.map(({ name, release }) => [name, release!.package])))
      .toEqual({ ofWriter: "ann", onlyWriter: "ann", ofDeputy: "bob", onlyDeputy: "bob" });
  },
);

test.each([[1, 2], [2, 1]])("only the writer's installed packages return, with the times %d and %d", (one, other) => {
  const [ofAnn, ofBob] = [ownServiceOmission("wiki", "ann"), ownServiceOmission("cam", "bob")];
  const writer = state("ann", one, { wiki: 1, both: 1 }, { clocks: {}, uncovered: [ofBob] });
  const deputy = state("bob", other, { cam: 1, both: 1 }, { clocks: {}, uncovered: [ofAnn] });
  const { services, uncovered } = mergedFacts(writer, deputy);
  expect(services).toEqual([...writer.services]);
  expect(uncovered).toEqual([ofBob]);
});

test("a service keeps its data although the deputy has not got its package", () => {
  const services = [{ name: "notes", backup: "none", hasCopy: false }] as const;
  const merged = mergedFacts(state("ann", 1, { notes: 1 }), state("bob", 2, { notes: 1 }, { services }));
  expect(merged.services[0]!.backup).toBe("cluster");
});

test("the store is that of the node that has read it last, whoever has written the last state", () => {
  const deputy = state("bob", 20, {}, { storeAtMs: 19 });
  expect(hasLaterStore(deputy, state("ann", 30, {}, { storeAtMs: 10 }))).toBe(true);
  expect(hasLaterStore(deputy, state("ann", 30, {}, { storeAtMs: 29 }))).toBe(false);
  expect(hasLaterStore(deputy, state("ann", 30, {}))).toBe(false);
  expect(hasLaterStore(state("bob", 40, {}, { storeAtMs: 0 }), state("ann", 30, {}, { storeAtMs: 29 }))).toBe(false);
});
