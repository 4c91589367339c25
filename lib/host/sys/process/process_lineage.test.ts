import { expect, test } from "bun:test";
import { MINUTE } from "../../../base/mod.ts";
import { eachOnSteadyClock } from "../../../base/testing/mod.ts";
import { SharedLineage } from "./process_lineage.ts";
import { ProcessTree } from "./process_tree.ts";

const steady = eachOnSteadyClock();

interface CountedMachine {
  readonly lineage: SharedLineage;
  /** The number of processes that were read. */
  reads: number;
}

/** A machine whose processes have these parents. */
function machine(parents: Map<number, number>): CountedMachine {
  const counted: CountedMachine = {
    reads: 0,
    lineage: new SharedLineage({
      pids: () => new Set(parents.keys()),
      markOf: () => undefined,
      parentOf: (pid) => (counted.reads++, parents.get(pid)),
    }),
  };
  return counted;
}

test("the trees of many services read each process once", () => {
  const roots = Array.from({ length: 50 }, (_, index) => 1000 + 2 * index);
  const counted = machine(new Map(roots.flatMap((root) => [[root, 1], [root + 1, root]])));
  for (const root of roots) expect(ProcessTree.below(root, counted.lineage).pids()).toEqual([root, root + 1]);
  expect(counted.reads).toBe(2 * roots.length);
});

test("a pid is read again after a listing without it, and after a minute without a listing", () => {
  const parents = new Map([[7, 2]]);
  const { lineage } = machine(parents);
  expect(lineage.parentOf(7)).toBe(2);
  parents.clear();
  lineage.pids();
  parents.set(7, 3);
  expect(lineage.parentOf(7)).toBe(3);
  parents.set(7, 4);
  steady.nowMs += MINUTE + 1;
  expect(lineage.parentOf(7)).toBe(4);
});
