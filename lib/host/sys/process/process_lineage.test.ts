import { expect, test } from "bun:test";
import { MINUTE, SECOND } from "../../../base/mod.ts";
import { eachOnSteadyClock } from "../../../base/testing/mod.ts";
import { SharedLineage } from "./process_lineage.ts";
import { ProcessTree } from "./process_tree.ts";

const steady = eachOnSteadyClock();

interface CountedMachine {
  readonly lineage: SharedLineage;
  /** The number of processes that were read. */
  reads: number;
  listings: number;
}

/** A machine whose processes have these parents and marks. */
function machine(parents: Map<number, number>, marks = new Map<number, bigint>()): CountedMachine {
  const counted: CountedMachine = {
    reads: 0,
    listings: 0,
    lineage: new SharedLineage({
      pids: () => (counted.listings++, [...parents.keys()]),
      pidsFrom: (first) => [...parents.keys()].filter((pid) => pid >= first),
      stamp: () => `${parents.size} ${Math.max(...parents.keys())}`,
      markOf: (pid) => marks.get(pid),
      parentOf: (pid) => (counted.reads++, parents.get(pid)),
    }),
  };
  return counted;
}

test("the trees of many services list and read each process once", () => {
  const roots = Array.from({ length: 50 }, (_, index) => 1000 + 2 * index);
  const counted = machine(new Map(roots.flatMap((root) => [[root, 1], [root + 1, root]])));
  for (const root of roots) expect(ProcessTree.below(root, counted.lineage).pids()).toEqual([root, root + 1]);
  expect(counted).toMatchObject({ reads: 2 * roots.length, listings: 1 });
});

test("a tree sees a new process at once, keeps its orphans, and forgets those that have ended", () => {
  const parents = new Map([[10, 1], [11, 10], [12, 11], [20, 1], [21, 20]]);
  const marks = new Map<number, bigint>();
  const tree = ProcessTree.below(10, machine(parents, marks).lineage);
  expect(tree.pids()).toEqual([10, 11, 12]);
  parents.delete(11);
  steady.nowMs += SECOND;
  parents.set(13, 12).set(14, 1).set(15, 14);
  marks.set(14, tree.mark);
  expect(tree.pids().toSorted()).toEqual([10, 12, 13, 14, 15]);
});

test("a pid is read again after a listing without it, and after a minute without a listing", () => {
  const parents = new Map([[1, 0], [7, 2]]);
  const { lineage } = machine(parents);
  function parentAfter(ms: number): number | undefined {
    steady.nowMs += ms;
    lineage.candidates(0n, []);
    return lineage.parentOf(7);
  }
  expect(parentAfter(0)).toBe(2);
  parents.delete(7);
  expect(parentAfter(SECOND)).toBeUndefined();
  parents.set(7, 3);
  expect(parentAfter(SECOND)).toBe(3);
  parents.set(7, 4);
  expect(parentAfter(MINUTE + 1)).toBe(4);
});

test("a failed listing makes a tree forget nothing, and is repeated at once", () => {
  const parents = new Map([[10, 1], [11, 10]]);
  const tree = ProcessTree.below(10, machine(parents).lineage);
  tree.pids();
  steady.nowMs += SECOND;
  parents.clear();
  expect(tree.pids()).toEqual([10, 11]);
  parents.set(10, 1).set(11, 10).set(5, 11);
  expect(tree.pids()).toEqual([10, 11, 5]);
});

test("processes that begin within a second cost no full listing", () => {
  const parents = new Map([[10, 1]]);
  const counted = machine(parents);
  const tree = ProcessTree.below(10, counted.lineage);
  tree.pids();
  steady.nowMs += SECOND;
  tree.pids();
  for (const child of [11, 12, 13]) {
    parents.set(child, 10);
    expect(tree.pids()).toContain(child);
  }
  expect(counted.listings).toBe(2);
});
