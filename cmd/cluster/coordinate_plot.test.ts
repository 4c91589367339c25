import { expect, test } from "bun:test";
import type { Placed } from "../../lib/cluster/vivaldi_role/mod.ts";
import { mapLines, mapSvg, type NodeMap, nodeMapOf } from "./coordinate_plot.ts";

function mapOf(places: Record<string, number[]>): NodeMap {
  return nodeMapOf(
    Object.entries(places).map(([name, vector], index) => {
      const coordinate = { vector, heightMs: 1, adjustmentMs: 0, error: 0.1 };
      return { name, id: name, isSelf: index === 0, coordinate } as Partial<Placed> as Placed;
    }),
  );
}

test("nodes are drawn to scale, and those in one place share a mark", () => {
  expect(mapLines(mapOf({ home: [0, 0], a: [0, 110], b: [0, 110], tokyo: [0, 290] }), 32)).toEqual([
    "┌──────────────────────────────┐",
    "│* home     # a,b       tokyo o│",
    "└──────────────────────────────┘",
    "├─────────┤ 100 ms",
    "* this node   # several",
    "shows 100 % of the variance",
  ]);
});

test("a map of one node, or of a crowd, keeps its frame and names every node", () => {
  const crowd = Array.from({ length: 200 }, (_, node) => [`node-${node}.`, [node % 7, node % 11, node % 13]] as const);
  for (const map of [mapOf({ alone: [3, 4] }), mapOf(Object.fromEntries(crowd.map(([name, at]) => [name, [...at]])))]) {
    const lines = mapLines(map, 60);
    expect(new Set(lines.filter((line) => line.startsWith("│")).map(({ length }) => length))).toEqual(new Set([60]));
    for (const { name } of map.nodes) expect(lines.join("\n")).toContain(name);
  }
});

test("the scale of the SVG leaves room for the largest ring, and names run inward", () => {
  const svg = mapSvg(mapOf({ left: [0, 0], right: [0, 0.5] }));
  expect(svg).toContain('<circle r="90.0"');
  expect(svg).toContain("1.11 ms; ");
  const wide = mapSvg(mapOf({ one: [0, 0], other: [0, 500] }));
  expect(wide).toMatch(/translate\(90\.0 .*text-anchor="start"/);
  expect(wide).toMatch(/translate\(710\.0 .*text-anchor="end"/);
});

test("a name stays text in the SVG", () => {
  const svg = mapSvg(mapOf({ "<b>&": [0, 0], other: [5, 5] }));
  expect(svg).toContain(">&#60;b&#62;&#38;</text>");
  expect(svg).not.toContain("NaN");
});
