import type { Spread } from "../../../service/agent_api/mod.ts";
import { sha256OfText } from "../../sha256_of_text.ts";
import { type Candidate, type Move, place, scoreOf } from "../mod.ts";

/** One placement of docs/vectors/fleet.json. */
export interface PlacementVector {
  readonly service: string;
  readonly spread: Spread;
  readonly pins: readonly Move[];
  /** The score of each node, as the 8 bytes of an IEEE 754 double, the most significant first. */
  readonly scores: readonly string[];
  /** The node of each replica, by its position among the nodes. */
  readonly order: readonly number[];
}

const REGIONS = ["eu", "us", "asia"];
const CAPACITIES = [1, 0.9, 4, 2, 0.45, 7.75, 1];
const REPLICAS = 16;

/** Nodes of three regions, two zones each, and many sizes. */
export function unevenNodes(count: number): Candidate[] {
  return Array.from({ length: count }, (_, index) => ({
    id: sha256OfText(`node ${index}`).subarray(0, 16).toHex(),
    region: REGIONS[index % REGIONS.length]!,
    zone: index % 2 === 0 ? "a" : "b",
    capacity: CAPACITIES[index % CAPACITIES.length]!,
  }));
}

/** The placements of the vectors, as this processor and C library compute them. */
export function placementVectors(): { nodes: Candidate[]; placements: PlacementVector[] } {
  const nodes = unevenNodes(7);
  const moved = [{ node: nodes[4]!.id, replicas: 2 }, { node: nodes[5]!.id, replicas: 0 }];
  const placements = ["hello", "billing", "a", "x".repeat(63)].flatMap((service, index) =>
    (["node", "zone", "region"] as const).map((spread) => {
      const rules = { service, spread, pins: index === 1 ? moved : [] };
      const scores = nodes.map((node) => bitsOf(scoreOf(service, node, sha256OfText)));
      const order = place(rules, nodes, REPLICAS, sha256OfText).map((id) => nodes.findIndex((node) => node.id === id));
      return { ...rules, scores, order };
    })
  );
  return { nodes, placements };
}

/** The SHA-256 of the scores of 10,000 services on one node: a last bit that differs anywhere changes it. */
export function scoresDigest(): string {
  const [, node] = unevenNodes(2);
  const scores = Array.from({ length: 10_000 }, (_, index) => bitsOf(scoreOf(`service-${index}`, node!, sha256OfText)));
  return sha256OfText(scores.join("")).toHex();
}

function bitsOf(value: number): string {
  const view = new DataView(new ArrayBuffer(8));
  view.setFloat64(0, value);
  return new Uint8Array(view.buffer).toHex();
}

// Compiled for another processor, this file prints what that one computes.
if (import.meta.main) console.log(JSON.stringify({ ...placementVectors(), scoresDigest: scoresDigest() }));
