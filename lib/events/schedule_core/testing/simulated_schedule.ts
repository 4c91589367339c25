/** One schedule on three nodes, with a model of the shared record and of the delivery of events. */
import { assert, SECOND } from "../../../base/mod.ts";
import { type Random, Timeline } from "../../../base/sim/mod.ts";
import {
  agreedWallMs,
  type RunResult,
  type Schedule,
  ScheduleCore,
  type ScheduleRecord,
  type ScheduleView,
} from "../mod.ts";

const POLL_MS = 10 * SECOND;

interface Versioned {
  readonly version: number;
  readonly record: ScheduleRecord | undefined;
}

/** A machine. All but `core` outlives a crash. */
export class SimulatedNode {
  /** Undefined while it is off. */
  core: ScheduleCore | undefined;
  /** A node that is cut off reaches nobody. */
  isCut = false;
  clockErrorMs = 0;
  copy: Versioned = { version: 0, record: undefined };
  results: RunResult[] = [];
  /** The times of its events, by id. */
  readonly events = new Map<string, number>();
  wakeAtMs = Infinity;

  constructor(readonly name: string) {
    this.core = new ScheduleCore(name, 0);
  }
}

/** The cluster. With a store, it throws when a run starts early or beside another. */
export class SimulatedSchedule {
  readonly timeline = new Timeline();
  readonly nodes = ["a", "b", "c"].map((name) => new SimulatedNode(name));
  /** The runs whose handlers have returned. */
  readonly finished: RunResult[] = [];
  #stored: Versioned = { version: 0, record: undefined };

  constructor(
    private readonly schedule: Schedule,
    private readonly hasStore: boolean,
    private readonly random: Random,
  ) {
    this.timeline.now = schedule.sinceMs;
    this.wakeAll();
  }

  /** To be called after a change of the nodes. */
  wakeAll(): void {
    for (const node of this.nodes) this.#wake(node, this.random.integer(1, 300));
  }

  #wake(node: SimulatedNode, afterMs: number): void {
    const atMs = this.timeline.now + afterMs;
    if (atMs >= node.wakeAtMs) return;
    node.wakeAtMs = atMs;
    this.timeline.after(afterMs, () => {
      if (node.wakeAtMs !== atMs) return;
      node.wakeAtMs = Infinity;
      this.#review(node);
    });
  }

  #review(node: SimulatedNode): void {
    const read = this.#read(node);
    const { core } = node;
    if (read === undefined || core === undefined) return;
    const view = this.#viewOf(node);
    const next = core.review(read.record, this.schedule, node.results, view);
    if (next?.covered !== read.record?.covered || JSON.stringify(next?.runs) !== JSON.stringify(read.record?.runs)) {
      return this.#swap(node, read, next!, () => {});
    }
    if (next !== undefined) {
      node.results = node.results.filter(({ id }) => next.runs.some((run) => run.id === id));
      for (const { id, atMs } of core.toPublish(next)) node.events.set(id, atMs);
    }
    this.#deliver(node);
    this.#wake(
      node,
      Math.max(POLL_MS, node.events.size > 0 ? 0 : core.reviewAtMs(next, this.schedule, view) - view.wallMs),
    );
  }

  /** Delivers the first event to any node, also while it runs elsewhere, as after the loss of a channel. */
  #deliver(publisher: SimulatedNode): void {
    const [[id, atMs] = ["", 0]] = publisher.events;
    const node = this.random.pick(this.#reached(publisher));
    const read = this.#read(node)!;
    const core = node.core!;
    if (id === "" || read.record === undefined) return;
    const next = core.admit(read.record, id, node.results);
    if (next === "needless") publisher.events.delete(id);
    if (typeof next === "string") return;
    this.#swap(node, read, next, () => {
      assert(!this.hasStore || this.timeline.now >= atMs, `${id} starts early`);
      assert(!this.hasStore || this.nodes.every((one) => one.core?.running === undefined), `${id} runs beside another`);
      core.running = id;
      this.timeline.after(this.random.integer(1, this.schedule.timeoutMs), () => {
        if (node.core !== core) return;
        core.running = undefined;
        this.#wake(node, 1);
        if (this.random.withProbability(0.05)) return;
        for (const list of [node.results, this.finished]) list.push({ id, atMs, error: null });
      });
    });
  }

  #read(node: SimulatedNode): Versioned | undefined {
    const reached = this.#reached(node);
    if (this.hasStore) return reached.length >= 2 ? this.#stored : undefined;
    return reached.map(({ copy }) => copy).sort((a, b) => b.version - a.version)[0];
  }

  /** Takes some time, and sometimes loses its answer. */
  #swap(node: SimulatedNode, { version }: Versioned, record: ScheduleRecord, then: () => void): void {
    const { core } = node;
    this.timeline.after(this.random.integer(1, 600), () => {
      this.wakeAll();
      if (this.#read(node)?.version !== version) return;
      this.#stored = { version: version + 1, record };
      for (const other of this.#reached(node)) other.copy = this.#stored;
      if (node.core === core && !this.random.withProbability(0.05)) then();
    });
  }

  #reached(node: SimulatedNode): SimulatedNode[] {
    if (node.core === undefined) return [];
    return node.isCut ? [node] : this.nodes.filter(({ core, isCut }) => core !== undefined && !isCut);
  }

  #viewOf(node: SimulatedNode): ScheduleView {
    const reached = this.#reached(node);
    const { now } = this.timeline;
    const othersMs = reached.filter((other) => other !== node).map(({ clockErrorMs }) => now + clockErrorMs);
    const wallMs = agreedWallMs(now + node.clockErrorMs, othersMs, this.#read(node)?.record, this.schedule.sinceMs);
    const live = reached.map(({ name }) => name);
    return { wallMs, steadyMs: now, hosts: live, live, isMember: () => true };
  }
}
