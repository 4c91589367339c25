import { expect, test } from "bun:test";
import type { HolderState } from "../../service/agent_api/mod.ts";
import { describeEntry } from "../../service/history/mod.ts";
import { KeptChanges, type Viewpoint } from "./kept.ts";

/** Plays states that are one second apart. */
function play(
  states: Record<string, HolderState>[],
  given: Partial<Viewpoint> = {},
  changes = new KeptChanges(0),
): string[] {
  return states.flatMap((byNode, step) => {
    const holders = Object.entries(byNode).map(([node, state]) => ({
      node,
      nodeId: node,
      state,
      wanted: Number(state !== "leaving"),
    }));
    const viewpoint = { selfId: "vps", nowMs: step * 1000, isInMinority: false, absenceOf: () => undefined, ...given };
    return changes.see({ name: "web", undone: null, releases: [], holders }, viewpoint).map(describeEntry);
  });
}

test("a replaced node makes a move, and scaling makes none", () => {
  expect(play([{ ann: "up" }, { ann: "leaving", bob: "starting" }, { bob: "up" }])).toEqual([
    "moved from ann to bob (took 1 s)",
  ]);
  expect(play([{ ann: "up" }, { ann: "up", bob: "up" }, { ann: "up" }, { ann: "up", cid: "up" }])).toEqual([]);
});

test("a failover counts from the loss, and a node that was cut off leaves it to the others", () => {
  const states: Record<string, HolderState>[] = [{ ann: "up" }, { ann: "missing" }, { bob: "up" }];
  const absenceOf: Viewpoint["absenceOf"] = () => ({ sinceMs: 500, isOrderly: false, isRecorded: true });
  expect(play(states, { absenceOf })).toEqual(["failed over from ann to bob, because ann did not answer (took 1.5 s)"]);
  expect(play(states, { absenceOf, isInMinority: true })).toEqual([]);
});

test.each([
  ["records the move back, which the other side of a partition does not see", 10, ["moved from ann to bob"]],
  ["leaves a much later move to the others", 600, []],
])("a node that has taken over %s", (_title, seconds, expected) => {
  const changes = new KeptChanges(0);
  const see = (node: string, nowMs: number, isInMinority: boolean): string[] =>
    changes.see(
      { name: "web", undone: null, releases: [], holders: [{ node, nodeId: node, state: "up", wanted: 1 }] },
      {
        selfId: "ann",
        nowMs,
        isInMinority,
        absenceOf: (id) =>
          isInMinority && id === "bob" ? { sinceMs: 0, isOrderly: false, isRecorded: true } : undefined,
      },
    ).map(describeEntry);
  see("bob", 0, false);
  expect(see("ann", 5000, true)).toHaveLength(1);
  expect(see("bob", seconds * 1000, false)).toEqual(expected);
});

test("after a power cut of all nodes, only the new holder records the failover, whose length it cannot know", () => {
  const before = new KeptChanges(0);
  play([{ ann: "up" }], {}, before);
  const absenceOf: Viewpoint["absenceOf"] = () => ({ sinceMs: 0, isOrderly: false, isRecorded: false });
  const seenBy = (selfId: string, holder: string): string[] =>
    play([{ ann: "missing" }, { [holder]: "up" }], { selfId, absenceOf }, new KeptChanges(0, before.places));
  expect(seenBy("bob", "bob")).toEqual(["failed over from ann to bob, because ann did not answer"]);
  expect([seenBy("vps", "bob"), seenBy("ann", "ann")]).toEqual([[], []]);
});
