import { expect, test } from "bun:test";
import { seededRandom } from "../base/mod.ts";
import { magnitudeOf } from "./coordinate.ts";
import { distanceMs, Vivaldi } from "./mod.ts";
import { ATTACKS } from "./testing/attacks.ts";
import { SerfReferenceNode } from "./testing/serf_reference_node.ts";
import { SimulatedSwarm, type SwarmOptions } from "./testing/simulated_swarm.ts";
import { circle, detours, grid, line, matrixOf, shapeless, trace, twoClusters } from "./testing/topologies.ts";

const WORLD = detours(80, 1);
const measured = trace();

const serfIn = (dimensions: number) => ({
  makeNode: (random: () => number) => new SerfReferenceNode(random, dimensions),
});

function after(rounds: number, options: Partial<SwarmOptions>): SimulatedSwarm {
  const swarm = new SimulatedSwarm({ matrix: WORLD, seed: 1, neighbours: 32, ...options });
  swarm.run(rounds);
  return swarm;
}

/** The ceilings of serf's own tests. They fit one seed of Go's generator closely, so one of three seeds has to meet them. */
test.each([
  ["line", line(10), 8, 0.0031, 0.013],
  ["grid", grid(25), 8, 0.0016, 0.023],
  ["two clusters", twoClusters(25), 8, 0.00006, 0.00048],
  ["circle", circle(25), 2, 0.0028, 0.064],
  ["shapeless", shapeless(25, 1), 8, 0.075, 0.33],
])("the serf preset is as accurate as serf on a %s", (_, matrix, dimensions, meanMax, worstMax) => {
  const isWithin = (seed: number): boolean => {
    const { mean, max } = after(1000, { matrix, seed, isDrawn: true, ...serfIn(dimensions) }).errors();
    return mean <= meanMax && max <= worstMax;
  };
  expect([1, 2, 3].some(isWithin)).toBe(true);
});

test("gravity brings the centre of a square back toward the origin under the serf preset", () => {
  const matrix = matrixOf(4, (a, b) => b - a === 2 ? 500 * Math.SQRT2 : 500);
  const ratios = [1, 2, 3].map((seed) => {
    const swarm = after(1000, { matrix, seed, isDrawn: true, ...serfIn(2) });
    const offCentreMs = (): number =>
      magnitudeOf([0, 1].map((axis) => swarm.nodes.reduce((sum, { coordinate }) => sum + coordinate.vector[axis]!, 0)));
    const beforeMs = offCentreMs();
    swarm.run(10_000);
    return offCentreMs() / beforeMs;
  });
  expect(ratios.sort()[1]).toBeLessThanOrEqual(0.8);
});

for (
  const [name, matrix] of [["generated", WORLD], ["measured (skipped without CELL_BENCH_TRACE)", measured]] as const
) {
  test.skipIf(matrix === undefined)(`on equal samples Cell errs and moves less than the serf preset: ${name}`, () => {
    const ours = after(80, { matrix: matrix! });
    const serf = after(80, { matrix: matrix!, ...serfIn(8) });
    expect(ours.run(20)).toBeLessThan(serf.run(20) / 2);
    const errors = ours.errors();
    const serfErrors = serf.errors();
    expect(errors.median).toBeLessThan(0.85 * serfErrors.median);
    expect(errors.p90).toBeLessThan(0.75 * serfErrors.p90);
  });
}

test.each(Object.entries(ATTACKS))("a tenth of the nodes cannot raise the error by half through %s", (_, attack) => {
  const errorWith = (share: number) => after(300, { isNoisy: true, liars: { share, attack } }).errors().median;
  expect(errorWith(0.1)).toBeLessThan(1.5 * errorWith(0));
});

test.each([1, 2, 3])("one late liar among four nodes leaves the others' estimates right (seed %d)", (seed) => {
  const matrix = matrixOf(4, (a, b) => [[0, 70, 120, 140], [0, 0, 80, 160], [0, 0, 0, 200]][a]![b]!);
  const liars = { share: 0.25, attack: ATTACKS["long delay"] };
  expect(after(300, { matrix, seed, liars }).errors().median).toBeLessThan(0.25);
});

test.each([[2, 2], [3, 1], [8, 2], [5, 5]])(
  "in two sites of %d and %d nodes, all neighbours are near",
  (one, other) => {
    const matrix = matrixOf(one + other, (a, b) => a < one === b < one ? 0.5 : 200);
    for (let seed = 1; seed <= 5; seed++) expect(after(300, { matrix, seed }).errors().max).toBeLessThan(3);
  },
);

test("a node that comes back to a local network with a far coordinate finds its place in a few samples", () => {
  const swarm = after(100, { matrix: matrixOf(5, () => 0.5) });
  const { published } = swarm.nodes[0]!;
  swarm.nodes[0] = new Vivaldi(seededRandom(1), { ...published, vector: published.vector.with(0, 150) });
  swarm.run(10);
  expect(distanceMs(swarm.nodes[0].published, swarm.nodes[1]!.published)).toBeLessThan(5);
});

test("samples of near peers make picks better", () => {
  const extraMs = (seeksNear: boolean) => after(60, { seeksNear, neighbours: Infinity }).picks(20, "estimate").extraMs;
  expect(extraMs(true)).toBeLessThan(extraMs(false) / 2);
});

test.each([2, 3, 4])("%d nodes know their round trips after 24 samples each", (nodes) => {
  const matrix = matrixOf(nodes, (a, b) => [[0, 70, 220, 240], [0, 0, 180, 260], [0, 0, 0, 300]][a]![b]!);
  for (let seed = 1; seed <= 20; seed++) expect(after(24, { matrix, seed }).errors().max).toBeLessThan(0.15);
});

test("a local network with jitter hardly publishes once it has settled", () => {
  const swarm = after(200, { matrix: matrixOf(12, () => 0.3), isNoisy: true });
  const moves = (): number => swarm.nodes.reduce((sum, node) => sum + (node as Vivaldi).stats.moves, 0);
  const before = moves();
  swarm.run(300);
  expect(moves() - before).toBeLessThan(swarm.nodes.length / 2);
});

test("when the routes to a fifth of the nodes become 80 ms longer, the coordinates follow", () => {
  const swarm = after(200, {});
  const before = swarm.errors().median;
  swarm.matrix = matrixOf(WORLD.length, (a, b) => WORLD[a]![b]! + (a < 16 && b >= 16 ? 80 : 0));
  expect(swarm.errors().median).toBeGreaterThan(1.3 * before);
  swarm.run(300);
  expect(swarm.errors().median).toBeLessThan(1.15 * before);
});

test("the halves of a partition stay accurate, and fit together again after it", () => {
  const swarm = after(200, {});
  const before = swarm.errors().median;
  swarm.matrix = matrixOf(WORLD.length, (a, b) => a % 2 === b % 2 ? WORLD[a]![b]! : 0);
  swarm.run(600);
  expect(swarm.errors().median).toBeLessThan(1.2 * before);
  swarm.matrix = WORLD;
  swarm.run(100);
  expect(swarm.errors().median).toBeLessThan(1.2 * before);
});

test.each([["restarted", true], ["replaced", false]])("a quarter of the nodes is %s without harm", (_, isSaved) => {
  const swarm = after(200, {});
  const before = swarm.errors().median;
  for (let node = 0; node < 20; node++) {
    swarm.nodes[node] = new Vivaldi(seededRandom(node), isSaved ? swarm.nodes[node]!.published : undefined);
  }
  swarm.run(isSaved ? 8 : 50);
  expect(swarm.errors().median).toBeLessThan(1.3 * before);
});
