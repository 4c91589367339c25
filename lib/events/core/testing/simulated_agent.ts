import { type CellError, SECOND } from "../../../base/mod.ts";
import { type Declaration, EventCore, type EventHost, HandlerRegistry, jobsFor, type Outcome, WINDOW } from "../mod.ts";
import type { SimulatedCluster, SimulatedInstance, SimulatedNode } from "./simulated_cluster.ts";

/** A channel between two agents, with the time of the last message in each direction. */
interface Wire {
  readonly opener: SimulatedAgent;
  readonly other: SimulatedAgent | undefined;
  readonly lastMs: [toOther: number, toOpener: number];
  /** It has lost a message, so it carries no later one. */
  isBroken: boolean;
}

/** One run of a node's agent: the core with a driver for the simulation. */
export class SimulatedAgent {
  readonly core: EventCore;
  readonly registry: HandlerRegistry;
  readonly startedAtMs: number;
  isUp = true;
  readonly #dialed = new Map<string, Wire>();
  readonly #accepted = new Map<string, Wire>();
  #timerDueMs = Infinity;

  constructor(private readonly world: SimulatedCluster, readonly node: SimulatedNode, stored: readonly Declaration[]) {
    this.startedAtMs = world.now;
    this.registry = new HandlerRegistry(stored, ({ events }) => JSON.parse(events));
    this.core = new EventCore(this.#host(), this.registry, node.disk.events.values());
    for (const instance of node.instances.values()) this.connect(instance);
    this.after(0, () => this.#exchangeDeclarations());
  }

  /** Runs an action later, unless this agent has crashed, and lets the core act. */
  after(delayMs: number, action: () => void): void {
    this.world.timeline.after(delayMs, () => {
      if (this.isUp) action();
      if (this.isUp) this.#advance();
    });
  }

  connect({ name, handlers, share }: SimulatedInstance): void {
    const limits = new Map([...handlers].map(([id, { maxConcurrency = WINDOW }]) => [id, maxConcurrency]));
    this.core.putInstance({ name, handlers: limits, share, cpuShare: 0 });
  }

  /** Returns the event's handlers. */
  publish(event: string, id: string, value: unknown, then: (error?: CellError) => void): string[] {
    const jobs = jobsFor(this.registry, event, () => value);
    const whenStored = (error?: CellError): void => void (this.#step() && then(error));
    const publishedAtMs = this.world.now;
    if (jobs.length > 0) {
      this.core.tracker.add({ id, publishedAtMs, payload: new Uint8Array(), jobs, isRevived: false }, whenStored);
    }
    this.after(0, () => {});
    return jobs.map(({ handler }) => handler);
  }

  /** Half of the other ends notice at once. The others meet silence. */
  crash(): void {
    this.isUp = false;
    for (const wire of this.#accepted.values()) if (this.world.chance.withProbability(0.5)) this.#lose(wire);
  }

  #advance(): void {
    this.core.advance();
    const dueMs = this.core.nextDueMs;
    if (dueMs >= this.#timerDueMs) return;
    this.#timerDueMs = dueMs;
    this.after(
      Math.max(0, dueMs - this.world.now) + 0.001,
      () => void (this.#timerDueMs === dueMs && (this.#timerDueMs = Infinity)),
    );
  }

  /** Counts one effect. False if the agent has crashed, at this one or before. */
  #step(): boolean {
    if (this.isUp) this.world.onStep(this.node);
    return this.isUp;
  }

  #host(): EventHost {
    const { world, node } = this;
    return {
      journal: node.disk.journal((action) => this.after(world.chance.integer(1, 8), action), () => this.#step()),
      selfId: () => node.id,
      steadyMs: () => world.now,
      wallMs: () => world.now,
      random: world.chance.next,
      resources: () => node.resources,
      dial: (other) => this.#dial(other),
      hangUp: (other) => this.#hangUp(other),
      request: (other, request) => this.#toOther(this.#dialed.get(other), (core) => core.onRequest(node.id, request)),
      reply: (other, reply) => this.#toOpener(this.#accepted.get(other), (core) => core.onReply(node.id, reply)),
      run: (delivery, then) => {
        const answer = (outcome: Outcome): void => this.after(0, () => this.#step() && then(outcome));
        if (this.#step()) world.run(this, delivery, answer);
      },
      wake: (service) => this.after(0, () => world.wake(node, service)),
      log: (line) => world.log.push(`${node.id}: ${line}`),
    };
  }

  #dial(id: string): void {
    const other = this.world.node(id).agent;
    const wire: Wire = { opener: this, other, lastMs: [0, 0], isBroken: false };
    this.#dialed.set(id, wire);
    if (other === undefined) return this.#lose(wire);
    this.#carry(wire, 0, other, () => {
      const before = other.#accepted.get(this.node.id);
      if (before !== undefined) other.#lose(before);
      other.#accepted.set(this.node.id, wire);
      other.core.onChannelOpened(this.node.id);
    });
  }

  #hangUp(id: string): void {
    const wire = this.#dialed.get(id);
    this.#dialed.delete(id);
    this.#toOther(wire, (core) => core.onChannelClosed(this.node.id));
  }

  #lose(wire: Wire): void {
    const { opener } = wire;
    opener.after(this.world.latencyMs(), () => {
      const [id] = [...opener.#dialed].find(([, one]) => one === wire) ?? [];
      if (id === undefined) return;
      opener.#dialed.delete(id);
      opener.core.onChannelLost(id);
    });
  }

  #toOther(wire: Wire | undefined, hear: (core: EventCore) => void): void {
    const other = wire?.other;
    if (other === undefined || !this.#step()) return;
    this.#carry(wire!, 0, other, () => other.#accepted.get(this.node.id) === wire && hear(other.core));
  }

  #toOpener(wire: Wire | undefined, hear: (core: EventCore) => void): void {
    if (wire === undefined || !this.#step()) return;
    this.#carry(wire, 1, wire.opener, () => wire.opener.#dialed.get(this.node.id) === wire && hear(wire.opener.core));
  }

  #carry(wire: Wire, direction: 0 | 1, to: SimulatedAgent, arrive: () => void): void {
    wire.isBroken ||= !this.world.reaches(this.node, to.node);
    if (wire.isBroken) return;
    wire.lastMs[direction] = Math.max(wire.lastMs[direction] + 0.001, this.world.now + this.world.latencyMs());
    to.after(wire.lastMs[direction] - this.world.now, arrive);
  }

  #exchangeDeclarations(): void {
    const { world, registry, node } = this;
    const live = world.nodes.flatMap(({ id, agent }) =>
      agent && id !== node.id ? [{ id, startedAtMs: agent.startedAtMs }] : []
    );
    for (const id of registry.beginExchanges(live, world.now)) {
      const other = world.node(id).agent!;
      const isCarried = (): boolean => world.reaches(node, other.node) && !world.chance.withProbability(world.syncLoss);
      const sync = registry.syncMessage(node.id);
      let answer: typeof sync | undefined;
      other.after(10, () => {
        if (!isCarried()) return;
        other.registry.learnFromRequester(id, node.id, sync);
        if (isCarried()) answer = other.registry.syncMessage(id, sync);
      });
      this.after(20, () => {
        if (answer !== undefined) registry.learn(node.id, id, answer);
        registry.onExchanged(id, answer !== undefined, world.now);
      });
    }
    this.after(SECOND / 2, () => this.#exchangeDeclarations());
  }
}
