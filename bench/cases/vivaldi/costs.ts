import type { CatalogInstance, Member } from "../../../lib/service/agent_api/mod.ts";
import { NO_COORDINATES } from "../../../lib/cluster/coordinates/mod.ts";
import { CoordinateSnapshot } from "../../../lib/cluster/vivaldi_role/mod.ts";
import {
  type Coordinate,
  decodeCoordinate,
  DIMENSIONS,
  distanceMs,
  encodeCoordinate,
  Vivaldi,
} from "../../../lib/vivaldi/mod.ts";
import { SerfReferenceNode } from "../../../lib/vivaldi/testing/serf_reference_node.ts";
import type { SwarmNode } from "../../../lib/vivaldi/testing/simulated_swarm.ts";
import { type Case, compare, interleave } from "../../harness/mod.ts";

/** Short rounds: most of them run without a switch to another process. */
const ROUNDS = { warmUps: 500, rounds: 501 };
const RANKING_ROUNDS = { warmUps: 20, rounds: 41 };
const REPEATS = 8;
const PEERS = 32;
const INSTANCES = 10_000;
const NODES = 1_000;
/** Eight axes, error, adjustment and height, each of 8 bytes, without the names of the fields. */
const SERF_BYTES = 88;

export const vivaldiCosts: Case = {
  name: "vivaldi-costs",
  summary: "a sample, a distance, the nearest of 10,000 instances, and a coordinate's bytes",
  needsBinary: false,
  async measure() {
    const places = Array.from({ length: NODES }, randomCoordinate);
    const observing = await interleave(
      ROUNDS,
      observer(new Vivaldi(Math.random), places),
      observer(new SerfReferenceNode(Math.random), places),
    );
    const vectors = places.map(({ vector }) => vector);
    const distances = await interleave(
      ROUNDS,
      () => nanosOf(() => sumOfDistances(places), NODES),
      () => nanosOf(() => vectors.reduce((sum, vector) => sum + Math.hypot(...vector), 0), NODES),
    );
    const nearest = await interleave(RANKING_ROUNDS, ranker(places, 10), ranker(places, Infinity));
    return [
      compare(observing, { metric: "observe", unit: "ns", reference: "serf preset", target: { valueMax: 1000 } }),
      compare(distances, { metric: "distanceMs", unit: "ns", reference: "Math.hypot", target: { valueMax: 30 } }),
      compare(nearest, {
        metric: "nearest 10 of 10,000",
        unit: "ms",
        reference: "sorting all",
        target: { valueMax: 1 },
      }),
      {
        metric: "a coordinate on the wire",
        unit: "bytes",
        value: encodeCoordinate(places[0]!).length,
        reference: "serf's numbers",
        referenceValue: SERF_BYTES,
        target: { valueMax: 48 },
      },
    ];
  },
};

function randomCoordinate(): Coordinate {
  const vector = Array.from({ length: DIMENSIONS }, () => 100 * (Math.random() - 0.5));
  // As coordinates reach a node.
  return decodeCoordinate(encodeCoordinate({ vector, heightMs: 1 + 10 * Math.random(), adjustmentMs: 0, error: 0.1 }))!;
}

/** All springs are in use, and the round trips are up to 10 % off. */
function observer(vivaldi: SwarmNode, places: readonly Coordinate[]): () => number {
  const ids = places.map((_, node) => nodeId(node));
  const rttsMs = places.map((place) => distanceMs(places.at(-1)!, place) * (1 + 0.1 * Math.random()));
  const observeAll = (): number => {
    for (let peer = 0; peer < PEERS; peer++) vivaldi.observe(rttsMs[peer]!, places[peer]!, ids[peer]!);
    return vivaldi.coordinate.heightMs;
  };
  return () => nanosOf(observeAll, PEERS);
}

function sumOfDistances(places: readonly Coordinate[]): number {
  let sumMs = 0;
  for (let node = 0; node < places.length; node++) sumMs += distanceMs(places[0]!, places[node]!);
  return sumMs;
}

/** The instances are sorted by node, as the agent lists them. */
function ranker(places: readonly Coordinate[], count: number): () => number {
  const nodes = places.map((coordinate, node) => (
    { node: `node-${node}`, nodeId: nodeId(node), isSelf: node === 0, coordinate, measuredMs: null }
  ));
  const self = { id: nodeId(0), isSelf: true } as Member;
  const snapshot = new CoordinateSnapshot([self], { ...NO_COORDINATES, nodes });
  const instances = Array.from(
    { length: INSTANCES },
    (_, index) => ({ nodeId: nodeId(Math.floor(index * NODES / INSTANCES)) } as CatalogInstance),
  );
  return () => {
    const beganAt = performance.now();
    snapshot.nearest(instances, self, count);
    return performance.now() - beganAt;
  };
}

function nodeId(node: number): string {
  return Buffer.from(String(node).padStart(16)).toString("hex");
}

/** The nanoseconds of one of the `operations` in `work`. */
function nanosOf(work: () => number, operations: number): number {
  let sum = 0;
  const beganAt = performance.now();
  for (let index = 0; index < REPEATS; index++) sum += work();
  // The sum keeps the compiler from leaving the work out.
  return sum > 0 ? (performance.now() - beganAt) * 1e6 / REPEATS / operations : NaN;
}
