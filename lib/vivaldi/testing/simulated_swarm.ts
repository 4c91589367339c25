import { seededRandom, shuffle } from "../../base/mod.ts";
import { type Coordinate, distanceMs, movementMs, SAMPLES_PER_NEAR, Vivaldi } from "../mod.ts";
import type { Attack } from "./attacks.ts";
import type { Matrix } from "./topologies.ts";

/** The part of a node that a swarm needs. Without `nearPeerAmong` it samples random peers only. */
export type SwarmNode =
  & Pick<Vivaldi, "coordinate" | "published" | "observe" | "estimateMs">
  & Partial<Pick<Vivaldi, "nearPeerAmong">>;

/** A simulated cluster. */
export interface SwarmOptions {
  readonly matrix: Matrix;
  /** @default a `Vivaldi` */
  readonly makeNode?: (random: () => number) => SwarmNode;
  readonly seed: number;
  /** Each node samples a fixed random set of so many, in turn. @default all nodes, as gossip does */
  readonly neighbours?: number;
  /** Whether each sample is of a random neighbour instead, as in serf's tests. @default false */
  readonly isDrawn?: boolean;
  /** Whether some samples are of near peers, as in the agent. @default false */
  readonly seeksNear?: boolean;
  /** Whether queues add 3 % to a sample on average, and up to 500 ms to one in fifty. @default false */
  readonly isNoisy?: boolean;
  /** This share of the nodes lies from the start. @default none */
  readonly liars?: { readonly share: number; readonly attack: Attack };
}

/** Relative errors of the estimates. */
export interface Errors {
  readonly mean: number;
  readonly median: number;
  readonly p90: number;
  readonly p99: number;
  readonly max: number;
}

/** How well a node picks the nearest of some random candidates. */
export interface Picks {
  /** The share of picks that are the true nearest. */
  readonly hits: number;
  /** The mean round trip above that of the true nearest. */
  readonly extraMs: number;
}

const PICKS = 4000;

/** Nodes that sample each other in rounds. One seed gives all presets the same neighbours, samples and noise. */
export class SimulatedSwarm {
  /** May be replaced: routes change. A round trip of 0 is a pair that cannot reach each other. */
  matrix: Matrix;
  readonly nodes: SwarmNode[];
  rounds = 0;
  readonly #random: () => number;
  readonly #ids: readonly string[];
  readonly #honest: readonly number[];
  readonly #isLiar: readonly boolean[];
  readonly #neighbours: readonly (readonly number[])[];

  constructor(private readonly options: SwarmOptions) {
    const { matrix, makeNode = (random) => new Vivaldi(random), seed, neighbours, liars } = options;
    this.matrix = matrix;
    this.#random = seededRandom(seed);
    const all = matrix.map((_, node) => node);
    const ownRandom = seededRandom(~seed);
    this.nodes = all.map(() => makeNode(ownRandom));
    this.#ids = all.map(String);
    this.#neighbours = all.map((node) => shuffle(all.toSpliced(node, 1), this.#random).slice(0, neighbours));
    const lying = new Set(shuffle([...all], this.#random).slice(0, Math.round((liars?.share ?? 0) * all.length)));
    this.#isLiar = all.map((node) => lying.has(node));
    this.#honest = all.filter((node) => !lying.has(node));
  }

  /** Every node takes `rounds` samples. Returns by how many milliseconds a published coordinate moved in a mean round. */
  run(rounds: number): number {
    let movedMs = 0;
    for (let round = 0; round < rounds; round++) {
      this.rounds++;
      const isNear = this.options.seeksNear === true && this.rounds % SAMPLES_PER_NEAR === 0;
      const listed = isNear ? this.nodes.map((_, node) => this.#listed(node)) : undefined;
      this.nodes.forEach((vivaldi, node) => {
        const before = vivaldi.published;
        const neighbours = this.#neighbours[node]!;
        const turn = this.options.isDrawn ? Math.floor(this.#random() * neighbours.length) : this.rounds;
        const drawn = neighbours[turn % neighbours.length]!;
        this.#sample(node, (listed && vivaldi.nearPeerAmong?.(listed.toSpliced(node, 1))?.node) ?? drawn);
        if (!this.#isLiar[node]) movedMs += movementMs(before, vivaldi.published);
      });
    }
    return movedMs / rounds / this.#honest.length;
  }

  /** Of the published coordinates alone, over all pairs of honest nodes. */
  errors(): Errors {
    const errors: number[] = [];
    for (const a of this.#honest) {
      for (const b of this.#honest) {
        const rttMs = this.matrix[a]![b]!;
        if (a < b && rttMs > 0) errors.push(Math.abs(this.#distanceMs(a, b) - rttMs) / rttMs);
      }
    }
    const sorted = Float64Array.from(errors).sort();
    const at = (share: number): number => sorted[Math.floor(share * (sorted.length - 1))]!;
    const mean = errors.reduce((sum, error) => sum + error) / errors.length;
    return { mean, median: at(0.5), p90: at(0.9), p99: at(0.99), max: at(1) };
  }

  /** Picks by `distanceMs`, or by `Vivaldi.estimateMs`, which prefers remembered measurements. */
  picks(candidates: number, by: "distance" | "estimate"): Picks {
    const random = seededRandom(this.options.seed);
    let hits = 0, extraMs = 0;
    for (let pick = 0; pick < PICKS; pick++) {
      const caller = this.#honest[pick % this.#honest.length]!;
      const row = this.matrix[caller]!;
      const drawn = shuffle(this.#honest.filter((node) => row[node]! > 0), random).slice(0, candidates);
      const costs = drawn.map((node) =>
        by === "distance"
          ? this.#distanceMs(caller, node)
          : this.nodes[caller]!.estimateMs(this.#ids[node]!, this.nodes[node]!.published)
      );
      const overMs = row[drawn[costs.indexOf(Math.min(...costs))]!]! - Math.min(...drawn.map((node) => row[node]!));
      if (overMs === 0) hits++;
      extraMs += overMs;
    }
    return { hits: hits / PICKS, extraMs: extraMs / PICKS };
  }

  #distanceMs(a: number, b: number): number {
    return distanceMs(this.nodes[a]!.published, this.nodes[b]!.published);
  }

  #listed(node: number): { node: number; id: string; coordinate: Coordinate } {
    return { node, id: this.#ids[node]!, coordinate: this.#answer(node, this.nodes[node]!.published, 0).coordinate };
  }

  #sample(node: number, peer: number): void {
    const pathMs = this.matrix[node]![peer]!;
    if (!(pathMs > 0)) return;
    const { coordinate, rttMs } = this.#answer(peer, this.nodes[peer]!.coordinate, this.#withNoise(pathMs));
    this.nodes[node]!.observe(rttMs, coordinate, this.#ids[peer]!);
  }

  #answer(node: number, honest: Coordinate, rttMs: number): ReturnType<Attack> {
    if (!this.#isLiar[node]) return { coordinate: honest, rttMs };
    return this.options.liars!.attack({ honest, rttMs, round: this.rounds, random: this.#random });
  }

  #withNoise(pathMs: number): number {
    if (this.options.isNoisy !== true) return pathMs;
    const random = this.#random;
    return pathMs * (1 - 0.03 * Math.log(1 - random())) + (random() < 0.02 ? 500 * random() : 0);
  }
}
