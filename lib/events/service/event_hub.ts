import { join } from "node:path";
import { answerWithin, attempting, CellError, DeadlineTimer, logFailure, SECOND } from "../../base/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import { parseServiceEvents } from "../../schema/mod.ts";
import { EventCore, type EventHost, type NewEvent, type Party } from "../core/mod.ts";
import { EventStore } from "../storage/mod.ts";
import { Scheduler } from "../schedules/mod.ts";
import { DelayedEvents } from "./delayed_events.ts";
import { BacklogReporter } from "./backlog_reporter.ts";
import { EventHandOver, type HandOverPorts } from "./event_hand_over.ts";
import { CpuMemoryMeter } from "./cpu_memory_meter.ts";
import { HandlerConnectionPool, type InstanceSupervisor, type LocalParty } from "../instances/mod.ts";
import { type EventCluster, HandlerSyncer, PeerChannels } from "../peers/mod.ts";
import type { HubParts } from "./hub_parts.ts";
import { BundledEvents } from "./bundled_events.ts";

/** How long `cell run` processes have to register their event declarations again after the agent restarts. */
const OFFER_AGAIN_MS = 5 * SECOND;
/** How long a stopping agent waits for pending event writes to reach the disk. */
const CLOSE_MS_MAX = 5 * SECOND;

/** The settings and agent functions that `EventHub` depends on. */
export interface EventHubOptions extends InstanceSupervisor, HandOverPorts {
  /** The folder for the events and the handler registry. It is created on first use. */
  readonly folder: string;
  readonly nodeId: string;
  /** False in the rehearsal of a restore. @default true */
  readonly runsSchedules?: boolean;
  readonly cluster: EventCluster;
  /** The releases of this node that have events. */
  deployed(): LocalParty[];
  /** Returns the processes that the agent has asked to stop. */
  drainingPids(): number[];
  /** Starts a deployed service that is scaled to zero. */
  wake(service: string): void;
}

/** Connects the core to the clock, the disk, the instances of this node and the other nodes. */
export class EventHub implements HubParts {
  readonly store: EventStore;
  readonly syncer: HandlerSyncer;
  readonly channels: PeerChannels;
  readonly schedules: Scheduler;
  readonly delayed: DelayedEvents;
  readonly bundled: BundledEvents;
  readonly reporter = new BacklogReporter(this);
  readonly handOver: EventHandOver;
  /** Why the restored events of a removed node cannot be adopted, by its id. */
  readonly blockedAdoptions = new Map<string, string>();
  #core!: EventCore;
  readonly #handlers: HandlerConnectionPool;
  readonly #offered = new Set<LocalParty>();
  /**
   * The event declarations of `cell run` processes from before the agent's restart. Those processes are expected to
   * register again.
   */
  #expected: readonly Party[] = [];
  readonly #timer = new DeadlineTimer(() => performance.now(), () => this.#advanceSoon());
  readonly #ending = new AbortController();
  #isAdvancing = false;
  #isLeaving = false;

  private constructor(private readonly options: EventHubOptions) {
    const { folder, cluster, log } = options;
    const tell = (action: (core: EventCore) => void): void => this.tell(action);
    this.store = new EventStore(join(folder, "events.db"), log, () => this.#advanceSoon());
    this.syncer = new HandlerSyncer(join(folder, "handlers"), cluster, () => this.#onHandlersChanged(), log);
    this.channels = new PeerChannels({ link: () => this.syncer.link, tell, log });
    this.delayed = new DelayedEvents(this, cluster, log);
    this.bundled = new BundledEvents(this, cluster, log);
    this.schedules = new Scheduler({
      self: options.nodeId,
      path: join(folder, "schedules"),
      isOff: options.runsSchedules === false,
      cluster,
      syncer: this.syncer,
      store: this.store,
      log,
      // Search the jobs too, because `EventCore.has` does not find retried dead letters.
      has: (id) =>
        this.#core.tracker.has(id) || this.bundled.has(id) ||
        [...this.#core.jobs()].some(({ event }) => event.id === id),
      pidOf: (instance) => this.#handlers.pidOf(instance),
      add: (event) => this.add(event),
    });
    this.handOver = new EventHandOver(this, options);
    this.#handlers = new HandlerConnectionPool({ tell, onChange: () => this.refresh(), supervisor: options });
  }

  /** Creates the hub, loads the stored events and starts delivering them. */
  static async open(options: EventHubOptions): Promise<EventHub> {
    const hub = new EventHub(options);
    const stored = await hub.store.load((late) => {
      hub.tell((core) => core.tracker.restore(late));
      void hub.bundled.load().then(() => hub.bundled.refresh());
    });
    hub.#core = new EventCore(hub.#host(), hub.syncer.registry, stored);
    await hub.bundled.load();
    const deployed = new Set(options.deployed().map(({ party }) => party.service));
    hub.#expected = hub.syncer.registry.own.parties.filter(({ service }) => !deployed.has(service));
    setTimeout(() => {
      hub.#expected = [];
      hub.refresh();
    }, OFFER_AGAIN_MS).unref();
    hub.refresh();
    hub.#advanceSoon();
    hub.delayed.begin();
    void hub.#followCluster();
    return hub;
  }

  get core(): HubParts["core"] {
    return this.#core;
  }

  /** Updates the connections and declarations. Call it when this node's releases or instances may have changed. */
  refresh(): void {
    if (this.#ending.signal.aborted) return;
    const local = [...this.options.deployed(), ...this.#offered];
    this.#handlers.follow(local, this.options.drainingPids());
    const all = [...local.map(({ party }) => party), ...this.#handlers.parties, ...this.#expected];
    // If a release's event declarations appear twice, keep the first. The later copy comes from a connection to an
    // instance, and may predate the release's promotion.
    const parties = [...Map.groupBy(all, (party) => `${party.service} ${party.sinceMs}`).values()].map(([one]) => one!);
    const { registry } = this.syncer;
    const { revision } = registry;
    registry.declare(this.#isLeaving ? [] : parties, Date.now());
    if (registry.revision !== revision) this.syncer.refresh();
  }

  /**
   * Registers the event declarations of a `cell run` process, and returns a function that unregisters them. Throws
   * INVALID_ARGUMENT.
   */
  offer(service: string, instance: { name: string; pid: number }, text: string): () => void {
    const local: LocalParty = {
      party: { service, sinceMs: Date.now(), events: text },
      events: offeredEvents(service, text),
      share: null,
      instances: [{ ...instance, cpuShare: 0 }],
    };
    this.#offered.add(local);
    this.#expected = this.#expected.filter((party) => party.service !== service);
    this.refresh();
    return () => {
      this.#offered.delete(local);
      this.refresh();
    };
  }

  /** Resolves when the event is on disk. Throws RESOURCE_EXHAUSTED, and the errors of the disk. */
  add(event: NewEvent): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.#ending.signal.aborted) throw new CellError("UNAVAILABLE", "the nucleus is going down");
      this.store.assertHeadroom();
      this.tell((core) => core.tracker.add(event, (error) => (error === undefined ? resolve() : reject(error))));
    });
  }

  /** Calls `add` for each event. Stops at the first refused event, to preserve their order. */
  async addAll(events: readonly NewEvent[]): Promise<void> {
    const writes: Promise<void>[] = [];
    for (const event of events) {
      writes.push(this.add(event));
      if (Bun.peek.status(writes.at(-1)!) === "rejected") break;
    }
    await Promise.all(writes);
  }

  /** Runs `action` on the core and schedules `advance`, which runs once for all actions of an event-loop tick. */
  tell(action: (core: EventCore) => void): void {
    outsideCalls(() => action(this.#core));
    this.#advanceSoon();
  }

  /**
   * Withdraws this node's event handlers from the other nodes, and then calls `leave` to leave the cluster. In gossip,
   * leaving looks like a temporary shutdown, so the other nodes would otherwise keep queueing events for these
   * handlers.
   */
  async leaving(leave: () => Promise<void>): Promise<void> {
    this.#isLeaving = true;
    try {
      this.refresh();
      await this.syncer.spread();
      await leave();
    } finally {
      this.#isLeaving = false;
      this.refresh();
    }
  }

  async close(): Promise<void> {
    this.#ending.abort();
    this.#timer.stop();
    this.delayed.close();
    this.bundled.close();
    this.schedules.close();
    this.syncer.close();
    this.channels.close();
    await this.reporter.close();
    await answerWithin(this.store.close(), CLOSE_MS_MAX);
    await this.#handlers.close();
  }

  #host(): EventHost {
    const { channels, options: { wake, log } } = this;
    const machine = new CpuMemoryMeter();
    return {
      journal: this.store,
      selfId: () => this.syncer.link?.selfId ?? "",
      steadyMs: () => performance.now(),
      wallMs: Date.now,
      random: Math.random,
      resources: () => machine.resources,
      rttOf: (node) => this.syncer.link?.rttOf(node),
      dial: (node) => channels.dial(node),
      hangUp: (node) => channels.hangUp(node),
      request: (node, request) => channels.request(node, request),
      reply: (node, reply) => channels.reply(node, reply),
      run: (delivery, then) =>
        void this.schedules.deliver(delivery, () => this.#handlers.deliver(delivery)).then((outcome) => {
          if (!this.#ending.signal.aborted) this.tell(() => then(outcome));
        }),
      wake,
      log,
    };
  }

  #onHandlersChanged(): void {
    this.schedules.refresh();
    this.#advanceSoon();
  }

  #advanceSoon(): void {
    if (this.#isAdvancing) return;
    this.#isAdvancing = true;
    outsideCalls(() => queueMicrotask(() => this.#advance()));
  }

  #advance(): void {
    this.#isAdvancing = false;
    if (this.#ending.signal.aborted) return;
    logFailure(this.options.log, "error: delivering events", () => this.#core.advance());
    this.reporter.schedule();
    if (this.#core.nextDueMs < Infinity) this.#timer.setFor(this.#core.nextDueMs);
  }

  async #followCluster(): Promise<void> {
    const { changed } = this.options.cluster;
    for (const { signal } = this.#ending; !signal.aborted;) {
      const seen = changed.count;
      this.syncer.refresh();
      this.bundled.refresh();
      this.reporter.schedule();
      this.schedules.refresh();
      await changed.after(seen, signal);
    }
  }
}

function offeredEvents(service: string, text: string): LocalParty["events"] {
  const parse = () => parseServiceEvents(JSON.parse(text));
  return attempting(`offering the events of ${service}`, "INVALID_ARGUMENT", parse);
}
