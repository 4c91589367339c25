import { expect, test } from "bun:test";
import { seededRandom } from "../base/mod.ts";
import { ERROR_MAX, EXTENT_MS_MAX, origin } from "./coordinate.ts";
import {
  type Coordinate,
  decodeCoordinate,
  distanceMs,
  encodeCoordinate,
  flawOf,
  nearestOf,
  pcaProjection,
  Vivaldi,
} from "./mod.ts";
import { SerfReferenceNode } from "./testing/serf_reference_node.ts";
import { NEAR_PEERS, PEERS_MAX, RTT_MS_MAX } from "./vivaldi.ts";

const at = (...parts: number[]): Coordinate => ({
  vector: Array.from({ length: 8 }, (_, axis) => parts[axis] ?? 0),
  heightMs: 1,
  adjustmentMs: 0,
  error: 0.1,
});
const node = (saved?: Coordinate) => new Vivaldi(seededRandom(1), saved);

test("a distance is the straight line and both heights; adjustments count unless they make it negative", () => {
  expect(distanceMs(at(3), at(0, 4))).toBe(7);
  expect(distanceMs({ ...at(3), adjustmentMs: -2 }, at(0, 4))).toBe(5);
  expect(distanceMs({ ...at(3), adjustmentMs: -20 }, at(0, 4))).toBe(7);
});

test.each(
  [
    ["extent", 10, at(NaN)],
    ["extent", 10, at(0, -Infinity)],
    ["extent", 10, at(EXTENT_MS_MAX + 1)],
    ["extent", 10, { ...at(), adjustmentMs: NaN }],
    ["dimension", 10, { ...at(), vector: [1, 2] }],
    ["height", 10, { ...at(), heightMs: 0.001 }],
    ["height", 10, { ...at(), heightMs: NaN }],
    ["error", 10, { ...at(), error: -0.1 }],
    ["error", 10, { ...at(), error: ERROR_MAX + 0.1 }],
    ["round_trip", 0, at()],
    ["round_trip", -1, at()],
    ["round_trip", NaN, at()],
    ["round_trip", RTT_MS_MAX + 1, at()],
  ] as const,
)("a sample with a wrong %s is counted and changes nothing (%#)", (reason, rttMs, remote) => {
  const vivaldi = node();
  expect(vivaldi.observe(rttMs, remote, "peer")).toBe(false);
  expect(Object.entries(vivaldi.stats.rejected).filter(([, count]) => count > 0)).toEqual([[reason, 1]]);
  expect([vivaldi.coordinate, vivaldi.measuredMs("peer")]).toEqual([origin(), undefined]);
});

test.each([["Cell", node()], ["serf", new SerfReferenceNode(seededRandom(1))]])(
  "the most extreme valid samples leave a coordinate of %s valid",
  (_, vivaldi) => {
    const random = seededRandom(2);
    const oneOf = (...values: number[]): number => values[Math.floor(random() * values.length)]!;
    for (let sample = 0; sample < 2000; sample++) {
      const remote = {
        vector: at().vector.map(() => oneOf(0, EXTENT_MS_MAX, -EXTENT_MS_MAX)),
        heightMs: oneOf(0.01, EXTENT_MS_MAX),
        adjustmentMs: oneOf(0, -EXTENT_MS_MAX),
        error: oneOf(0, ERROR_MAX),
      };
      expect(vivaldi.observe(oneOf(Number.MIN_VALUE, 1, RTT_MS_MAX), remote, `${oneOf(1, 2, 3)}`)).toBe(true);
      expect(flawOf(decodeCoordinate(encodeCoordinate(vivaldi.published))!)).toBeUndefined();
    }
  },
);

test("the filter hides three slow round trips in a row, and believes the fourth; serf's takes the median", () => {
  const filtered = (vivaldi: Vivaldi | SerfReferenceNode): unknown[] =>
    [10, 500, 90, 80, 70, 5].map((rttMs) => vivaldi.observe(rttMs, at(), "peer") && vivaldi.estimateMs("peer", at()));
  expect(filtered(node())).toEqual([10, 10, 10, 10, 70, 5]);
  expect(filtered(new SerfReferenceNode(seededRandom(1)))).toEqual([10, 500, 90, 90, 80, 70]);
});

test("a node remembers at most PEERS_MAX peers, and keeps those that it samples again", () => {
  const vivaldi = node();
  const ids = Array.from({ length: 4 * PEERS_MAX }, (_, index) => `${index}`);
  for (const id of ids) for (const peer of [id, "friend"]) vivaldi.observe(10, at(10), peer);
  expect(ids.filter((id) => vivaldi.measuredMs(id) !== undefined).length).toBeLessThan(PEERS_MAX);
  expect([vivaldi.estimateMs("friend", at(900)), vivaldi.estimateMs("0", at(900)) > 800]).toEqual([10, true]);
});

test("the nearest peers are sampled in turn", () => {
  const vivaldi = node(at());
  const nodes = Array.from({ length: 100 }, (_, index) => ({ id: `${index}`, coordinate: at(index + 1) }));
  const sampled = Array.from({ length: 2 * NEAR_PEERS }, () => {
    const { id, coordinate } = vivaldi.nearPeerAmong(nodes.toReversed())!;
    vivaldi.observe(distanceMs(at(), coordinate), coordinate, id);
    return Number(id);
  });
  expect(sampled).toEqual(sampled.map((_, index) => index % NEAR_PEERS));
});

test("a saved coordinate is the first one, unless it is invalid", () => {
  expect(node(at(5)).published).toEqual(at(5));
  expect(node(at(NaN)).published).toEqual(origin());
});

test("a coordinate has 45 bytes on the wire, and no other length is read", () => {
  const bytes = encodeCoordinate({ ...at(1.5, -2), error: 0.25 });
  expect([bytes.length, decodeCoordinate(bytes)]).toEqual([45, { ...at(1.5, -2), error: 0.25 }]);
  for (const length of [0, 1, 44]) expect(decodeCoordinate(bytes.subarray(0, length))).toBeUndefined();
  expect(decodeCoordinate(Uint8Array.of(...bytes, 0))).toBeUndefined();
});

test("the nearest few are the beginning of a stable sort", () => {
  const random = seededRandom(3);
  const items = Array.from(
    { length: 300 },
    (_, index) => ({ index, cost: index % 7 ? Math.floor(40 * random()) : Infinity }),
  );
  const sorted = items.toSorted((a, b) => a.cost - b.cost || a.index - b.index);
  for (const count of [0, 1, 10, 280, Infinity]) {
    expect(nearestOf(items, count, ({ cost }) => cost)).toEqual(sorted.slice(0, count));
  }
});

test("the principal plane keeps the distances of points that lie in any plane", () => {
  const vectors = [[0, 0], [90, 0], [10, 30], [50, -20]].map(([u, v]) => [0.6 * u!, 7, v!, 0.8 * u!]);
  const { points, shown } = pcaProjection(vectors);
  expect(shown).toBeCloseTo(1);
  expect(Math.hypot(points[1]![0] - points[2]![0], points[1]![1] - points[2]![1])).toBeCloseTo(Math.hypot(80, 30));
  expect(pcaProjection([[1, 2], [1, 2]])).toEqual({ points: [[0, 0], [0, 0]], shown: 1 });
});
