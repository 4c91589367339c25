import { assert, MIB, MINUTE, SECOND } from "../../../base/mod.ts";
import type { Handling } from "../../../schema/mod.ts";
import { Random, Timeline } from "../../../base/sim/mod.ts";
import {
  type Declaration,
  type Delivery,
  handlerId,
  type NodeResources,
  type Outcome,
  plainOutcome,
  WINDOW,
} from "../mod.ts";
import { SimulatedAgent } from "./simulated_agent.ts";
import { SimulatedDisk } from "./simulated_disk.ts";

/** The event that handlers take unless they name another. */
export const EVENT = "found";

/** One machine. */
export interface SimulatedNode {
  readonly id: string;
  readonly disk: SimulatedDisk;
  readonly instances: Map<string, SimulatedInstance>;
  /** By service: its handlers by method. */
  readonly services: Map<string, { [method: string]: Handling }>;
  /** Nodes reach each other if this is equal. */
  side: number;
  resources: NodeResources;
  agent: SimulatedAgent | undefined;
  declarations: readonly Declaration[];
}

/** One process of a service. It outlives its node's agent. */
export interface SimulatedInstance {
  readonly name: string;
  readonly handlers: ReadonlyMap<string, Handling>;
  readonly share: number | null;
  readonly calls: Set<Attempt>;
  /** By handler, key and publishing node: the number of the last event that started here. */
  readonly lastNumbers: Map<string, number>;
}

/** One run of a handler. */
export interface Attempt extends Delivery {
  /** NODE/INSTANCE. */
  readonly consumer: string;
  readonly atMs: number;
  readonly agent: SimulatedAgent;
  readonly end: (outcome: Outcome) => void;
}

/** One published event. */
export interface Publication {
  readonly id: string;
  readonly number: number;
  readonly node: SimulatedNode;
  readonly key: string;
  handlers: string[];
  state: "asked" | "acknowledged" | "refused";
}

/** Nodes with agents and instances under a virtual clock. It throws as soon as an invariant of the core is broken. */
export class SimulatedCluster {
  readonly timeline = new Timeline();
  readonly chance: Random;
  readonly nodes: SimulatedNode[];
  readonly log: string[] = [];
  readonly attempts: Attempt[] = [];
  readonly published = new Map<string, Publication>();
  /** As HANDLER ID. */
  readonly done = new Set<string>();
  /** The share of sync messages that is lost. */
  syncLoss = 0;
  /** False once a sync message is lost, an agent has crashed or the network has parted: a key may then run on two instances. */
  isCalm = true;
  /** The handlers' code. */
  behave: (attempt: Attempt) => { ms: number; result?: Outcome["result"] | "exit" } = () => ({ ms: 5 });
  /** Hears of each effect of an agent before it happens. */
  onStep: (node: SimulatedNode) => void = () => {};
  readonly #running = new Set<Attempt>();
  /** By handler, key and publishing node: the events that may be unfinished, in order. */
  readonly #lanes = new Map<string, Publication[]>();

  constructor(seed: number, ids: readonly string[]) {
    this.chance = new Random(seed);
    const resources = { cores: 4, freeCores: 4, memoryBytes: 4096 * MIB, freeBytes: 2048 * MIB };
    this.nodes = ids.map((id) => (
      {
        id,
        disk: new SimulatedDisk(),
        instances: new Map(),
        services: new Map(),
        side: 0,
        resources,
        agent: undefined,
        declarations: [],
      }
    ));
    for (const node of this.nodes) this.startAgent(node);
  }

  get now(): number {
    return this.timeline.now;
  }

  node(id: string): SimulatedNode {
    return this.nodes.find((node) => node.id === id)!;
  }

  pass(ms: number): void {
    this.timeline.runUntil(this.now + ms);
  }

  latencyMs(): number {
    return this.chance.withProbability(0.05) ? this.chance.integer(20, 300) : this.chance.integer(1, 5);
  }

  reaches(from: SimulatedNode, to: SimulatedNode): boolean {
    return from.side === to.side;
  }

  /** Deploys a service whose only handler is `handle`, or whose handlers are these. */
  deploy(ids: readonly string[], service: string, ...handlers: Partial<Handling>[]): void {
    const methods = handlers.map((options, index) => [
      `handle${index === 0 ? "" : index}`,
      { on: EVENT, order: "key", priority: "medium", retries: 5, ...options },
    ]);
    for (const id of ids) {
      this.node(id).services.set(service, Object.fromEntries(methods));
      this.declare(this.node(id));
    }
  }

  declare({ agent, services }: SimulatedNode): void {
    const parties = [...services].map(([service, handles]) => ({
      service,
      sinceMs: 0,
      events: JSON.stringify(handles),
    }));
    agent?.registry.declare(parties, this.now);
  }

  /** `consumer` is NODE/SERVICE@NUMBER. */
  start(consumer: string, share: number | null = null): void {
    const [id = "", name = "", service = ""] = /^(.*)\/((.*)@.*)$/.exec(consumer)!.slice(1);
    const node = this.node(id);
    if (node.instances.has(name)) return;
    const handlers = Object.entries(node.services.get(service)!).map(([method, options]) =>
      [handlerId(options.on, service, method), options] as const
    );
    const instance = { name, handlers: new Map(handlers), share, calls: new Set<Attempt>(), lastNumbers: new Map() };
    node.instances.set(name, instance);
    node.agent?.connect(instance);
    node.agent?.after(0, () => {});
  }

  /** A drained instance finishes its events; a killed one does not. */
  stop(consumer: string, how: "drain" | "kill"): void {
    const [id = "", name = ""] = consumer.split("/");
    const { instances, agent } = this.node(id);
    const calls = [...instances.get(name)?.calls ?? []];
    instances.delete(name);
    agent?.core.removeInstance(name);
    agent?.after(0, () => {});
    if (how === "kill") calls.forEach(({ end }) => end({ result: "crashed", code: "UNAVAILABLE", message: "it died" }));
  }

  wake(node: SimulatedNode, service: string): void {
    this.log.push(`${node.id}: wakes ${service}`);
    this.timeline.after(100, () => node.services.has(service) && this.start(`${node.id}/${service}@1`));
  }

  startAgent(node: SimulatedNode): void {
    node.agent ??= new SimulatedAgent(this, node, node.declarations);
    this.declare(node);
  }

  crashAgent(node: SimulatedNode): void {
    this.isCalm = false;
    node.declarations = node.agent?.registry.declarations ?? node.declarations;
    node.agent?.crash();
    node.agent = undefined;
  }

  /** Puts a node on one side of a partition; side 0 is where all begin. */
  part(node: SimulatedNode, side: number): void {
    this.isCalm = false;
    node.side = side;
  }

  /** Publishes `{ key }`. Throws as the core does. */
  publish(at: string, key: string, event = EVENT): Publication {
    const node = this.node(at);
    const number = this.published.size;
    const one: Publication = { id: `event-${number}`, number, node, key, handlers: [], state: "asked" };
    const then = (error: unknown): void => void (one.state = error === undefined ? "acknowledged" : "refused");
    one.handlers = node.agent?.publish(event, one.id, { key }, then) ?? [];
    this.published.set(one.id, one);
    for (const lane of one.handlers.map((handler) => `${handler} ${key} ${at}`)) {
      if (!this.#lanes.has(lane)) this.#lanes.set(lane, []);
      this.#lanes.get(lane)!.push(one);
    }
    return one;
  }

  /** Runs until no disk has an event left. Throws if that takes too long, or if an acknowledged event has vanished. */
  settle(): void {
    const endMs = this.now + 30 * MINUTE;
    do {
      assert(this.now < endMs, "all events are done or dead within half an hour");
      this.pass(SECOND / 2);
    } while (this.nodes.some(({ disk }) => disk.events.size > 0));
    for (const one of this.published.values()) {
      if (one.state !== "acknowledged") continue;
      for (const handler of one.handlers) {
        assert(this.#isOver(one, handler), `${one.id} is handled or dead at ${handler}`);
      }
    }
  }

  /** An agent calls a handler. As in a worker, the call waits for calls of its key that an earlier agent has made. */
  run(agent: SimulatedAgent, delivery: Delivery, answer: (outcome: Outcome) => void): void {
    const instance = agent.node.instances.get(delivery.instance);
    assert(instance !== undefined, `${delivery.instance} takes events`);
    const end = (outcome: Outcome): void => {
      if (!instance.calls.delete(attempt)) return;
      this.#running.delete(attempt);
      if (outcome.result === "done") this.done.add(`${delivery.handler} ${delivery.id}`);
      answer(outcome);
    };
    const attempt: Attempt = { ...delivery, consumer: `${agent.node.id}/${instance.name}`, atMs: this.now, agent, end };
    instance.calls.add(attempt);
    const begin = (): void => {
      const older = [...instance.calls].slice(0, [...instance.calls].indexOf(attempt));
      if (!instance.calls.has(attempt)) return;
      if (older.some((one) => one.agent !== agent && isSameKey(one, attempt))) return this.timeline.after(5, begin);
      this.#check(attempt, instance);
      this.#running.add(attempt);
      this.attempts.push(attempt);
      const { ms, result = "done" } = this.behave(attempt);
      this.timeline.after(ms, () => {
        if (result !== "exit") end({ ...plainOutcome(result), code: result === "done" ? "" : "UNKNOWN" });
        else if (agent.node.instances.get(instance.name) === instance) this.stop(attempt.consumer, "kill");
      });
    };
    begin();
  }

  #check(attempt: Attempt, { calls, handlers, lastNumbers }: SimulatedInstance): void {
    const { id, handler, key, agent, consumer } = attempt;
    const { maxConcurrency = WINDOW, order } = handlers.get(handler)!;
    const own = [...calls].filter((one) => one.agent === agent);
    assert(own.length <= WINDOW, `${consumer} has at most ${WINDOW} events`);
    assert(own.filter((one) => one.handler === handler).length <= maxConcurrency, `${consumer} keeps maxConcurrency`);
    if (key === null) return;
    for (const other of this.#running) {
      const isForbidden = isSameKey(other, attempt) && (this.isCalm || calls.has(other));
      if (isForbidden) assert(false, `${id} at ${consumer} runs alone, not beside ${other.id} at ${other.consumer}`);
    }
    const one = this.published.get(id)!;
    if (order === "none" || one.state === "refused") return;
    const name = `${handler} ${key} ${one.node.id}`;
    assert(one.number >= (lastNumbers.get(name) ?? 0), `${id} does not come after a later event at ${consumer}`);
    lastNumbers.set(name, one.number);
    const lane = this.#lanes.get(name) ?? [];
    while (lane[0] !== undefined && lane[0].number < one.number) {
      const earlier = lane.shift()!;
      assert(earlier.state !== "acknowledged" || this.#isOver(earlier, handler), `${id} waits for ${earlier.id}`);
    }
  }

  #isOver({ id, node }: Publication, handler: string): boolean {
    return this.done.has(`${handler} ${id}`) || node.disk.dead.some((one) => one.id === id && one.handler === handler);
  }
}

function isSameKey(one: Delivery, other: Delivery): boolean {
  return one.key !== null && one.key === other.key && one.handler === other.handler;
}
