import { assert, SECOND, seededRandom } from "../../../../base/mod.ts";
import { Autoscaler } from "../autoscaler.ts";
import { decodeDemand, type Demand, encodeDemand } from "../demand_record.ts";
import { type Policy, sumOf } from "../scaling_policy.ts";
import { Pool, QueueModel, RPS_TARGET } from "./queue_model.ts";
import type { Run } from "./run_metrics.ts";

/** The cluster that a trace is played on. */
export interface ClusterSimulationOptions {
  readonly nodes: number;
  readonly seed: number;
  /** The instances at the start. */
  readonly first: number;
  /** @default an rps target, from 1 to 200 instances */
  readonly policy?: Partial<Policy>;
  /** A record reaches each node after 1 to this many seconds. @default 1 */
  readonly lateSeconds?: number;
  /** The share of deliveries that are lost. @default 0 */
  readonly loss?: number;
  /** Nodes differ in size, and other work changes their free cores. @default false */
  readonly isUneven?: boolean;
  /** The nodes with even and odd numbers are apart from one second until another. Each half keeps half of the calls. */
  readonly partition?: readonly [from: number, until: number];
}

/** The halves have shed their surplus this long after they have noticed each other. */
const MEETING_SECONDS = 40;
/** Nodes notice a partition, or its end, one by one within this time. */
const NOTICE_SECONDS = 8;

interface Node {
  readonly name: string;
  readonly side: number;
  readonly capacity: number;
  readonly autoscaler: Autoscaler;
  readonly pool: Pool;
  weight: number;
  /** By the index of the sender. */
  readonly heard: (Message | undefined)[];
  readonly noticeSeconds: number;
}

interface Message {
  readonly from: number;
  readonly sentAt: number;
  readonly demand: Demand;
}

/** A run of a cluster. */
export interface ClusterRun extends Run {
  readonly starts: number;
  readonly records: number;
}

/** Plays the calls of each second on a cluster of autoscalers. Throws if connected nodes exceed the maximum. */
export function simulateCluster(calls: readonly number[], options: ClusterSimulationOptions): ClusterRun {
  const simulation = new ClusterSimulation(options);
  const counts = calls.map((arrivals, second) => simulation.second(arrivals, second));
  return { counts, slowCalls: simulation.slowCalls, starts: simulation.starts, records: simulation.records };
}

class ClusterSimulation {
  slowCalls = 0;
  starts = 0;
  records = 0;
  readonly #random: () => number;
  readonly #policy: Policy;
  readonly #nodes: Node[];
  readonly #queues = [new QueueModel(), new QueueModel()];
  /** By the second of arrival. */
  readonly #inTransit = new Map<number, [Node, Message][]>();

  constructor(private readonly options: ClusterSimulationOptions) {
    const { nodes, seed, first, isUneven = false } = options;
    this.#random = seededRandom(seed ^ 0x5ca1e);
    this.#policy = { min: 1, max: 200, targets: { rps: RPS_TARGET }, cooldownMs: 60 * SECOND, ...options.policy };
    this.#nodes = Array.from({ length: nodes }, (_, index) => {
      const capacity = isUneven ? 2 ** Math.floor(this.#random() * 4) : 4;
      return {
        name: `n${index}`,
        side: index % 2,
        capacity,
        weight: capacity,
        autoscaler: new Autoscaler(`n${index}`, 0),
        pool: new Pool(Math.floor((first + nodes - 1 - index) / nodes)),
        heard: [],
        noticeSeconds: this.#random() * NOTICE_SECONDS,
      };
    });
  }

  /** Returns the instances at the end of the second. */
  second(calls: number, second: number): number {
    const sides = this.#isApart(second)
      ? [0, 1].map((side) => this.#nodes.filter((node) => node.side === side))
      : [this.#nodes];
    sides.forEach((nodes, side) => this.#serve(nodes, this.#queues[side]!, calls / sides.length, second));
    for (const [node, message] of this.#inTransit.get(second) ?? []) this.#deliver(node, message, second);
    this.#inTransit.delete(second);
    this.#nodes.forEach((node, index) => {
      if ((second + (index >> 1)) % 2 === 0) this.#tick(node, index, second);
    });
    const [from, until] = this.options.partition ?? [Infinity, Infinity];
    const isMeeting = second >= from && second < until + NOTICE_SECONDS + MEETING_SECONDS;
    for (const side of isMeeting && sides.length === 1 ? [] : sides) {
      const count = sumOf(side, ({ pool }) => pool.size);
      assert(count <= this.#policy.max, `${count} instances at second ${second}, at most ${this.#policy.max}`);
    }
    return sumOf(this.#nodes, ({ pool }) => pool.size);
  }

  #serve(nodes: readonly Node[], queue: QueueModel, calls: number, second: number): void {
    const { sample, slow } = queue.second(calls, sumOf(nodes, ({ pool }) => pool.serving(second).length));
    this.slowCalls += slow;
    for (const { pool, autoscaler } of nodes) {
      for (const { key } of pool.serving(second)) autoscaler.meter.report(key, sample);
    }
  }

  #tick(node: Node, index: number, second: number): void {
    if (this.options.isUneven && this.#random() < 0.02) node.weight = node.capacity * (0.1 + 0.9 * this.#random());
    const isAlone = this.#isApart(second - node.noticeSeconds);
    // A node forgets the records of the nodes that it has lost.
    if (isAlone) this.#nodes.forEach(({ side }, other) => side !== node.side && delete node.heard[other]);
    const members = this.#nodes.flatMap(({ name, side, capacity }, other) =>
      isAlone && side !== node.side ? [] : [{ node: name, base: 0, capacity, demand: node.heard[other]?.demand }]
    );
    const { share, record } = node.autoscaler.tick({
      policy: this.#policy,
      instances: node.pool.serving(second).map(({ key, upAt }) => ({
        key,
        group: "1",
        upMs: (second - upAt) * SECOND,
      })),
      members,
      extra: node.pool.size,
      weight: node.weight,
      room: 1000,
      isChanging: false,
      isCrashLooping: false,
    }, second * SECOND);
    this.starts += Math.max(0, share - node.pool.size);
    node.pool.resize(share, second);
    if (record !== undefined) this.#publish({ from: index, sentAt: second, demand: record });
  }

  #publish({ from, sentAt, demand }: Message): void {
    const { lateSeconds = 1, loss = 0 } = this.options;
    const message = { from, sentAt, demand: decodeDemand(encodeDemand(demand))! };
    this.records++;
    for (const node of this.#nodes) {
      if (this.#random() < loss) continue;
      const at = sentAt + 1 + Math.floor(this.#random() * lateSeconds);
      if (!this.#inTransit.has(at)) this.#inTransit.set(at, []);
      this.#inTransit.get(at)!.push([node, message]);
    }
  }

  #deliver(node: Node, message: Message, second: number): void {
    if (this.#isApart(second) && this.#nodes[message.from]!.side !== node.side) return;
    if (message.sentAt > (node.heard[message.from]?.sentAt ?? -1)) node.heard[message.from] = message;
  }

  #isApart(second: number): boolean {
    const [from, until] = this.options.partition ?? [0, 0];
    return second >= from && second < until;
  }
}
