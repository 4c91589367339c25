import { expect, test } from "bun:test";
import type { Spread } from "../../service/agent_api/mod.ts";
import { IS_SOAK } from "../../base/testing/mod.ts";
import { Random } from "../../base/sim/mod.ts";
import { sha256OfText } from "../sha256_of_text.ts";
import type { Move } from "./record_types.ts";
import { type Candidate, naturalLog, place, rankNodes } from "./placement.ts";
import { unevenNodes } from "./testing/placement_cases.ts";

const SERVICES = Array.from({ length: 400 }, (_, index) => `service-${index}`);
const SIZES = IS_SOAK ? [2, 3, 5, 7, 10, 30, 100] : [2, 3, 7, 30];
const SPREADS: readonly Spread[] = ["node", "zone", "region"];

function placed(
  service: string,
  nodes: readonly Candidate[],
  count: number,
  spread: Spread = "node",
  pins: Move[] = [],
) {
  return place({ service, spread, pins }, nodes, count, sha256OfText);
}

function countsOf(ids: readonly string[]): Map<string, number> {
  return new Map([...Map.groupBy(ids, (id) => id)].map(([id, all]) => [id, all.length]));
}

/** The nodes of the replicas that start when `before` becomes `after`. */
function started(before: readonly string[], after: readonly string[]): string[] {
  const had = countsOf(before);
  return [...countsOf(after)].flatMap(([id, count]) => Array(Math.max(count - (had.get(id) ?? 0), 0)).fill(id));
}

test("the logarithm is that of the runtime, within two units of the last place", () => {
  const chance = new Random(1);
  const values = [
    2 ** -53,
    0.5,
    Math.SQRT1_2,
    1 - 2 ** -53,
    ...Array.from({ length: 2000 }, () => chance.next() ** 8 || 0.1),
  ];
  const errors = values.map((x) => Math.abs(naturalLog(x) / Math.log(x) - 1));
  expect(Math.max(...errors)).toBeLessThanOrEqual(2 * Number.EPSILON);
});

test("the ranking is the order of placement, which released nodes use for the waves of a roll-out", () => {
  const nodes = unevenNodes(30);
  expect(rankNodes("hello", nodes, sha256OfText)).toEqual(placed("hello", nodes, nodes.length));
});

test("a node that leaves causes only its own replicas to start, and one that joins takes only its share", () => {
  for (const size of SIZES) {
    const all = unevenNodes(size);
    for (const [index, service] of SERVICES.entries()) {
      const spread = SPREADS[index % 3]!;
      const count = 1 + index % 5;
      const node = all[index % size]!;
      const within = placed(service, all, count, spread);
      const without = placed(service, all.filter((one) => one !== node), count, spread);
      const own = within.filter((id) => id === node.id).length;
      const setting = `${count} of ${service} by ${spread} on ${size} nodes`;
      expect(started(within, without).length, setting).toBe(own);
      expect(started(without, within), setting).toEqual(Array(own).fill(node.id));
    }
  }
});

test("services with one replica go to the nodes in proportion to their capacities", () => {
  const nodes = unevenNodes(7);
  const services = Array.from({ length: 4000 }, (_, index) => `s${index}`);
  const counts = countsOf(services.flatMap((service) => placed(service, nodes, 1)));
  const total = nodes.reduce((sum, { capacity }) => sum + capacity, 0);
  for (const { id, capacity } of nodes) {
    const expected = services.length * capacity / total;
    expect(Math.abs(counts.get(id)! - expected)).toBeLessThan(4 * Math.sqrt(expected));
  }
});

test("each node gets one replica before any gets two, and more replicas follow the capacities", () => {
  const nodes = unevenNodes(3).map((node, index) => ({ ...node, capacity: [1, 2, 5][index]! }));
  for (const service of SERVICES.slice(0, 20)) {
    expect(new Set(placed(service, nodes, 3)).size).toBe(3);
    const counts = countsOf(placed(service, nodes, 16));
    expect(nodes.map(({ id }) => counts.get(id))).toEqual([2, 4, 10]);
  }
});

test("spread gives each region or zone a replica before any gets a second", () => {
  const nodes = unevenNodes(12);
  const placesOf = (ids: string[], key: (node: Candidate) => string) =>
    new Set(nodes.filter(({ id }) => ids.includes(id)).map(key)).size;
  for (const service of SERVICES.slice(0, 50)) {
    expect(placesOf(placed(service, nodes, 3, "region"), ({ region }) => region)).toBe(3);
    expect(placesOf(placed(service, nodes, 6, "region"), ({ region, zone }) => region + zone)).toBe(6);
    expect(placesOf(placed(service, nodes, 6, "zone"), ({ region, zone }) => region + zone)).toBe(6);
  }
});

test("a smaller number is a prefix of a larger one, in whatever order the nodes are known", () => {
  const nodes = unevenNodes(9);
  for (const [index, service] of SERVICES.slice(0, 30).entries()) {
    const spread = SPREADS[index % 3]!;
    expect(placed(service, nodes.toReversed(), index, spread)).toEqual(
      placed(service, nodes, 30, spread).slice(0, index),
    );
  }
});

test("pinned nodes come first, and an avoided one is used only before another gets a second replica", () => {
  const [ann, bob, cid] = unevenNodes(3) as [Candidate, Candidate, Candidate];
  const pins = [{ node: cid.id, replicas: 2 }, { node: ann.id, replicas: 0 }, { node: "gone", replicas: 1 }];
  expect(placed("hello", [ann, bob, cid], 3, "node", pins)).toEqual([cid.id, cid.id, bob.id]);
  expect(placed("hello", [ann, bob, cid], 4, "node", pins).at(-1)).toBe(ann.id);
  expect(placed("hello", [ann], 1, "node", pins)).toEqual([ann.id]);
  expect(placed("hello", [], 1, "node", pins)).toEqual([]);
});
