import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { type Graph, layOut } from "./page/graph_layout.ts";

const BOX = { along: 100, across: 48 };
const LABEL = { along: 58, across: 32 };

function graphOf(pairs: readonly (readonly [string, string])[]): Graph {
  const boxes = new Map(pairs.flat().map((name) => [name, BOX]));
  return { boxes, arrows: pairs.map(([from, to]) => ({ from, to, label: LABEL })), gap: { along: 20, across: 10 } };
}

test("callers stand before the services that they call, and a chain is straight", () => {
  const { boxes } = layOut(graphOf([["b", "c"], ["a", "b"]]));
  expect(["a", "b", "c"].map((name) => boxes.get(name))).toEqual(
    [50, 248, 446].map((along) => ({ along, across: 24 })),
  );
});

test("no box or label covers another or leaves the picture, and arrows join their boxes, also in circles", async () => {
  const name = fc.constantFrom(..."abcdefghi");
  const pairs = fc.uniqueArray(fc.tuple(name, name).filter(([a, b]) => a !== b), {
    minLength: 1,
    maxLength: 25,
    selector: String,
  });
  await fc.assert(
    fc.property(pairs, (calls) => {
      const { size, boxes, arrows } = layOut(graphOf(calls));
      const parts = [
        ...[...boxes.values()].map((at) => ({ at, own: BOX })),
        ...arrows.map(({ label }) => ({ at: label, own: LABEL })),
      ];
      const axes = ["along", "across"] as const;
      const isInside = ({ at, own }: (typeof parts)[number]) =>
        axes.every((axis) => at[axis] - own[axis] / 2 > -0.01 && at[axis] + own[axis] / 2 < size[axis] + 0.01);
      const covers = parts.some((a) =>
        parts.some((b) =>
          a !== b && axes.every((axis) => Math.abs(a.at[axis] - b.at[axis]) < (a.own[axis] + b.own[axis]) / 2)
        )
      );
      expect([parts.every(isInside), covers]).toEqual([true, false]);
      const ends = arrows.map(({ way }) => [way[0]!.across, way.at(-1)!.across]);
      expect(ends).toEqual(calls.map((pair) => pair.map((end) => boxes.get(end)!.across)));
    }),
    { numRuns: 200 },
  );
});
