import { assert, DAY, MINUTE, SECOND, seededRandom, sum } from "../../../../base/mod.ts";
import { place, sha256OfText } from "../../../../fleet/mod.ts";
import { distanceMs, pcaProjection } from "../../../../vivaldi/mod.ts";
import { SimulatedSwarm } from "../../../../vivaldi/testing/simulated_swarm.ts";
import type { Matrix } from "../../../../vivaldi/testing/topologies.ts";
import { DemandResendSchedule } from "../demand_resend_schedule.ts";
import { NearController } from "../near_controller.ts";
import { type Distances, NearPlanner } from "../near_planner.ts";
import { decodeNear, encodeNear, type NearRecord } from "../near_record.ts";
import { TICK_MS } from "../timing_constants.ts";
import { bestMeanMs, meanMsOf } from "./best_placement.ts";

/** A cluster whose nodes all call one service, which is kept once. */
export interface GlobeOptions {
  /** The true round trips. */
  readonly matrix: Matrix;
  readonly seed: number;
  /** The cluster has so many of the matrix's nodes, drawn at random. */
  readonly nodes: number;
  readonly durationMs: number;
  /** The time in which the demand goes round the globe; Infinity for steady demand. @default a day */
  readonly dayMs?: number;
  /** The figures are taken this often. @default 30 minutes */
  readonly sampleMs?: number;
  /** @default 6 */
  readonly maxReplicas?: number;
  /** Whether each node has its own view, with records up to a tick late and a tenth of them lost. @default all have one view */
  readonly isRough?: boolean;
}

/** The mean round trip of a call at one moment, with true round trips. */
export interface GlobeSample {
  readonly atMs: number;
  readonly callsPerSecond: number;
  readonly replicas: number;
  readonly nearMs: number;
  /** With as many replicas: at their best places, and where `keep` alone puts them. */
  readonly bestMs: number;
  readonly keptMs: number;
}

/** The outcome of a simulation. */
export interface GlobeRun {
  readonly samples: readonly GlobeSample[];
  /** The times at which a near replica has started or ended. */
  readonly changesAtMs: readonly number[];
  /** The greatest number of replicas that ran at one time. */
  readonly replicasMax: number;
}

const NEAR_MS = 20;
const IDLE_MS = 10 * MINUTE;
/** A node's calls a second at its noon: the median, and the deviation of their logarithm. */
const PEAK = { rate: 10, spread: 1 };
/** The nodes have taken so many samples before the first call, and take one more in each `COORDINATE_MS`. */
const COORDINATE_ROUNDS = 300;
const COORDINATE_MS = 5 * MINUTE;
const LOSS = 0.1;

/** The records as one node, or all, have heard them. */
interface View {
  readonly planner: NearPlanner;
  readonly records: (NearRecord | undefined)[];
}

/** Plays the calls of all nodes, with noisy coordinates. A node's demand peaks at its noon, and is 0 at night. */
export function simulateGlobe(options: GlobeOptions): GlobeRun {
  return new GlobeSimulation(options).run();
}

/** The mean of a figure over all calls of a run. */
export function meanOverCalls({ samples }: GlobeRun, figure: "nearMs" | "bestMs" | "keptMs"): number {
  return sum(samples.map((one) => one.callsPerSecond * one[figure])) / sum(samples.map((one) => one.callsPerSecond));
}

class GlobeSimulation {
  readonly #random: () => number;
  readonly #matrix: Matrix;
  readonly #swarm: SimulatedSwarm;
  readonly #ids: readonly string[];
  readonly #nodes: { controller: NearController; resends: DemandResendSchedule; record?: NearRecord }[];
  readonly #views: readonly View[];
  /** The nodes in the order in which `keep` chooses them. */
  readonly #keptOrder: readonly number[];
  readonly #peaks: readonly number[];
  /** Each node's noon, as a share of the day. */
  readonly #noons: readonly number[];
  #late: [View, number, NearRecord][] = [];

  constructor(private readonly options: GlobeOptions) {
    const { matrix, seed, nodes, isRough = false, maxReplicas = 6 } = options;
    const random = this.#random = seededRandom(seed);
    const drawn = matrix.map((_, node) => ({ node, key: random() })).sort((a, b) => a.key - b.key).slice(0, nodes);
    this.#matrix = drawn.map((a) => drawn.map((b) => matrix[a.node]![b.node]!));
    this.#swarm = new SimulatedSwarm({ matrix: this.#matrix, seed, isNoisy: true, seeksNear: nodes > 33 });
    this.#swarm.run(COORDINATE_ROUNDS);
    this.#ids = drawn.map((_, index) => index.toString(16).padStart(8, "0"));
    this.#nodes = this.#ids.map((id) => ({ controller: new NearController(id), resends: new DemandResendSchedule() }));
    this.#views = Array.from({ length: isRough ? nodes : 1 }, () => ({ planner: new NearPlanner(), records: [] }));
    const candidates = this.#ids.map((id) => ({ id, region: "", zone: "", capacity: 1 }));
    this.#keptOrder = place(
      { service: `s${seed}`, spread: "node", pins: [] },
      candidates,
      maxReplicas + 1,
      sha256OfText,
    )
      .map((id) => this.#ids.indexOf(id));
    this.#peaks = drawn.map(() => PEAK.rate * Math.exp(PEAK.spread * this.#normal()));
    // The matrix has no longitudes. The order of the nodes around the centre of their coordinates stands in for them.
    const { points } = pcaProjection(this.#swarm.nodes.map(({ published }) => published.vector));
    const angles = points.map(([x, y]) => Math.atan2(y, x));
    this.#noons = angles.map((angle) => angles.filter((other) => other < angle).length / nodes);
  }

  run(): GlobeRun {
    const { durationMs, sampleMs = 30 * MINUTE } = this.options;
    const samples: GlobeSample[] = [];
    const changesAtMs: number[] = [];
    let sites = this.#sites();
    let replicasMax = 0;
    let distances = this.#distances();
    let rates = this.#ratesAt(0);
    for (let nowMs = TICK_MS; nowMs <= durationMs; nowMs += TICK_MS) {
      if (nowMs % COORDINATE_MS === 0) {
        this.#swarm.run(1);
        distances = this.#distances();
      }
      if (nowMs % MINUTE === 0) rates = this.#ratesAt(nowMs);
      this.#call(rates, sites);
      this.#tick(distances, nowMs);
      if (this.#sites().join() !== sites.join()) changesAtMs.push(nowMs);
      sites = this.#sites();
      replicasMax = Math.max(replicasMax, sites.length);
      if (nowMs % sampleMs === 0) samples.push(this.#sample(rates, sites, nowMs));
    }
    return { samples, changesAtMs, replicasMax };
  }

  #sites(): number[] {
    const near = this.#nodes.flatMap(({ record }, node) => record?.replica?.state === "running" ? [node] : []);
    return [this.#keptOrder[0]!, ...near];
  }

  #ratesAt(nowMs: number): number[] {
    const { dayMs = DAY } = this.options;
    const sunOf = (node: number): number => Math.cos(2 * Math.PI * (nowMs / dayMs - this.#noons[node]!));
    return this.#peaks.map((peak, node) => peak * Math.max(0, sunOf(node)) ** 2);
  }

  /** Callers measure their round trips, so each call goes to the instance that is truly the nearest. */
  #call(rates: readonly number[], sites: readonly number[]): void {
    rates.forEach((rate, caller) => {
      const calls = this.#arrivals(rate * TICK_MS / SECOND);
      if (calls === 0) return;
      const row = this.#matrix[caller]!;
      const nearest = sites.reduce((best, site) => row[site]! < row[best]! ? site : best);
      this.#nodes[nearest]!.controller.meter.add(this.#ids[caller]!, calls);
    });
  }

  #tick(distances: Distances, nowMs: number): void {
    const replicasMax = (this.options.maxReplicas ?? 6) - 1;
    const plans = this.#views.map(({ planner, records }) => {
      const members = this.#ids.map((node, index) => (
        { node, isPlaced: index === this.#keptOrder[0], record: records[index] }
      ));
      return planner.tick({ nearMs: NEAR_MS, replicasMax, members, distances }, nowMs);
    });
    for (const [{ records }, node, record] of this.#late.splice(0)) records[node] = record;
    this.#nodes.forEach((node, index) => {
      const facts = {
        isAllowed: index !== this.#keptOrder[0],
        hasRoom: true,
        hasInstance: false,
        isFull: false,
        idleMs: IDLE_MS,
      };
      const before = node.record;
      node.record = node.controller.tick(plans[index] ?? plans[0]!, facts, distances, nowMs);
      if (node.resends.isDue(node.record !== before, false, nowMs)) this.#publish(index, node.record);
    });
  }

  #publish(node: number, sent: NearRecord): void {
    const record = decodeNear(encodeNear(sent));
    assert(record !== undefined, "a node has written a record that cannot be read");
    this.#views.forEach((view, reader) => {
      const chance = this.#views.length === 1 || reader === node ? 1 : this.#random();
      if (chance >= 0.5) view.records[node] = record;
      else if (chance >= LOSS) this.#late.push([view, node, record]);
    });
  }

  #distances(): Distances {
    const coordinates = this.#swarm.nodes.map(({ published }) => published);
    const rows = coordinates.map((a) => Float64Array.from(coordinates, (b) => a === b ? 0 : distanceMs(a, b)));
    const indexes = new Map(this.#ids.map((id, index) => [id, index]));
    return { hasCoordinate: () => true, rttMs: (a, b) => rows[indexes.get(a)!]![indexes.get(b)!]! };
  }

  #sample(rates: readonly number[], sites: readonly number[], atMs: number): GlobeSample {
    return {
      atMs,
      callsPerSecond: sum(rates),
      replicas: sites.length,
      nearMs: meanMsOf(this.#matrix, rates, sites),
      bestMs: bestMeanMs(this.#matrix, rates, sites),
      keptMs: meanMsOf(this.#matrix, rates, this.#keptOrder.slice(0, sites.length)),
    };
  }

  /** A Poisson number; from a mean of 20 on, its normal approximation. */
  #arrivals(mean: number): number {
    if (mean >= 20) return Math.max(0, Math.round(mean + this.#normal() * Math.sqrt(mean)));
    let count = -1;
    for (let left = mean; left > 0; count++) left += Math.log(this.#random());
    return Math.max(0, count);
  }

  #normal(): number {
    return Math.sqrt(-2 * Math.log(1 - this.#random())) * Math.cos(2 * Math.PI * this.#random());
  }
}
