import { SECOND } from "../../../base/mod.ts";
import type { StoreGroup } from "../../../store/kv/testing/retrying_client.ts";
import { STORE } from "../../../store/kv/testing/store_state_machine.ts";
import { SimulatedGroup } from "../../../raft/core/testing/simulated_group.ts";
import { Random, type Timeline } from "../../../base/sim/mod.ts";
import { LEASE_MS, type StoreReply, type StoreRequest } from "../lease_renewer.ts";
import { type Mistake, SimulatedNode, type SimulationContext } from "./simulated_node.ts";
import { SimulatedStore } from "./simulated_store.ts";

/** Two clocks differ by up to a quarter in speed, which is what the store allows. */
const DRIFT_MAX = 0.11;
/** Gossip takes up to so long to show a node the new sides. */
const NOTICE_MS_MAX = 8 * SECOND;

/** Nodes that are each a member of the store and want to run one service. Throws as soon as two workers live. */
export class LeaseSimulation implements SimulationContext {
  readonly timeline: Timeline;
  readonly chance: Random;
  readonly group: StoreGroup;
  readonly simulatedNodes: readonly SimulatedNode[];
  /** How often a worker has begun on another node than the one before it. */
  takeovers = 0;
  leaseMs = LEASE_MS;
  readonly #store: SimulatedStore;
  readonly #cuts = new Set<string>();
  #last: { readonly simulated: SimulatedNode; readonly fence: number } | undefined;

  constructor(seed: number, readonly mistake: Mistake | undefined = undefined, driftMax = DRIFT_MAX) {
    const chance = this.chance = new Random(seed ^ 0x1ea5e);
    const machines = ["ann", "bob", "cid", "dan", "eve"].slice(0, chance.pick([3, 3, 5]));
    this.group = new SimulatedGroup(STORE, {
      seed,
      machines,
      founders: machines.length,
      raft: { heartbeatMs: 250, electionTimeoutMs: 500 },
      skewOf: (index) => ({ offsetMs: (index + 1) * 1_000_000, drift: chance.pick([-1, 0, 1]) * driftMax }),
    });
    this.timeline = this.group.timeline;
    this.#store = new SimulatedStore(this.group, (from, to) => !this.#cuts.has(`${from} ${to}`));
    this.simulatedNodes = machines.map((name) =>
      new SimulatedNode(name, this.group.network.machine(name)!.clock, this)
    );
  }

  /** The node whose worker lives. */
  get running(): SimulatedNode | undefined {
    return this.simulatedNodes.find(({ hasWorker }) => hasWorker);
  }

  ask(node: string, request: StoreRequest, done: (reply: StoreReply) => void): void {
    this.#store.ask(node, request, done);
  }

  onWorker(simulated: SimulatedNode, fence: number): void {
    const fail = (what: string): never => {
      throw new Error(`${what} at ${this.timeline.now.toFixed()} ms\n${this.group.trace}`);
    };
    if (this.running !== undefined) fail(`two workers: on ${this.running.name} and on ${simulated.name}`);
    const last = this.#last;
    const isTakeover = last !== undefined && last.simulated !== simulated;
    if (last !== undefined && fence < last.fence + Number(isTakeover)) fail(`fence ${fence} comes after ${last.fence}`);
    if (isTakeover) this.takeovers++;
    this.#last = { simulated, fence };
  }

  /** Cuts the nodes of `side` off from the rest, in one direction or both. */
  part(side: readonly SimulatedNode[], isOneWay = false): void {
    this.group.note(`parted: ${side.map(({ name }) => name)}${isOneWay ? ", one way" : ""}`);
    for (const { name: inside } of side) {
      for (const { name: outside } of this.simulatedNodes.filter((other) => !side.includes(other))) {
        this.#cut(outside, inside);
        if (!isOneWay) this.#cut(inside, outside);
      }
    }
  }

  /** Mends the network, and starts all machines and agents. */
  heal(): void {
    this.#cuts.clear();
    this.group.calm();
    for (const simulated of this.simulatedNodes) simulated.startAgent();
  }

  /** Placement has chosen these nodes. */
  choose(...chosen: SimulatedNode[]): void {
    for (const simulated of this.simulatedNodes) simulated.want(chosen.includes(simulated));
  }

  powerOff(simulated: SimulatedNode): void {
    simulated.killAgent();
    simulated.killWorker();
    this.group.crash(simulated.name);
  }

  /** One partition of up to two leases, in which each side chooses a node of its own, and something else may fail. */
  playPartition(): void {
    const { chance, simulatedNodes, timeline, group } = this;
    const first = (chance.withProbability(0.7) ? this.running : undefined) ?? chance.pick(simulatedNodes);
    const side = simulatedNodes.filter((simulated) => simulated === first || chance.withProbability(0.2));
    const rest = simulatedNodes.filter((simulated) => !side.includes(simulated));
    const durationMs = chance.next() * 2 * this.leaseMs;
    this.part(chance.withProbability(0.8) ? side : rest, chance.withProbability(0.25));
    const chosen = [chance.withProbability(0.7) ? first : chance.pick(side), chance.pick(rest)];
    for (const simulated of simulatedNodes) {
      timeline.after(
        chance.next() * Math.min(durationMs, NOTICE_MS_MAX),
        () => simulated.want(chosen.includes(simulated)),
      );
    }
    if (chance.withProbability(0.5)) timeline.after(chance.next() * durationMs, () => this.#strike(first));
    group.run(durationMs);
    this.heal();
    if (chance.withProbability(0.5)) this.choose(chance.pick(simulatedNodes));
    group.run(chance.next() * 4 * SECOND);
  }

  /** After the last partition: the node that is chosen runs the worker, when the last lease and drain have had their time. */
  settle(): void {
    const chosen = this.chance.pick(this.simulatedNodes);
    this.heal();
    this.choose(chosen);
    this.group.runUntil("the chosen node runs the worker", () => this.running === chosen, 6 * LEASE_MS);
  }

  #strike(usual: SimulatedNode): void {
    const { chance } = this;
    const victim = chance.withProbability(0.6) ? usual : chance.pick(this.simulatedNodes);
    const [what, blow] = chance.pick<[string, () => void]>([
      ["its agent dies", () => victim.killAgent()],
      ["its agent starts anew", () => (victim.killAgent(), victim.startAgent())],
      ["its agent stalls", () => victim.stallAgent(chance.next() * 2 * LEASE_MS)],
      ["its worker crashes", () => victim.killWorker()],
      ["its power fails", () => this.powerOff(victim)],
      ["its member crashes", () => this.group.crash(victim.name)],
    ]);
    this.group.note(`${victim.name}: ${what}`);
    blow();
  }

  #cut(from: string, to: string): void {
    this.#cuts.add(`${from} ${to}`);
    this.group.network.cut(from, to);
  }
}
