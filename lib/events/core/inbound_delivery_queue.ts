import { LEVELS } from "../../schema/mod.ts";
import type { Demand } from "./demand.ts";
import type { EventHost } from "./driver_interfaces.ts";
import { AGING_MS, WINDOW } from "./event_limits.ts";
import type { HandlerRegistry } from "./handler_registry.ts";
import { hasFreeSlot } from "./handler_slot_reservation.ts";
import { type Delivery, type InstanceReport, LOCAL, type Outcome, plainOutcome } from "./peer_channel_messages.ts";
import type { OutboundPeerChannels } from "./outbound_peer_channels.ts";
import { levelOf } from "./consumer_score.ts";
import type { ShardLock, ShardLocks } from "./shard_locks.ts";
import { shardOf } from "./shard_map.ts";
import type { SlowConsumerRebalancer } from "./slow_consumer_rebalancer.ts";

/** A local instance that currently accepts events. */
export interface LocalInstance {
  readonly name: string;
  /** The maximum number of concurrent calls of each handler, by `handlerId`. */
  readonly handlers: ReadonlyMap<string, number>;
  /** See `InstanceReport.share`. */
  readonly share: number | null;
  /** The instance's CPU use as a fraction of one core, from 0 to 1. */
  readonly cpuShare: number;
}

/** The channel on which a node sends its events. */
interface Source {
  readonly node: string;
}

interface QueuedDelivery {
  readonly delivery: Delivery;
  readonly source: Source;
  readonly arrivedMs: number;
  readonly lock: ShardLock | undefined;
}

interface InstanceQueue {
  instance: LocalInstance;
  /** The deliveries that have not started, in order of arrival. */
  waiting: QueuedDelivery[];
  running: number;
  readonly runningByHandler: Map<string, number>;
  hasSuspect: boolean;
}

/**
 * Queues the events from all publishing nodes for this node's instances. It starts an event when its instance has a
 * free slot and no event with the same key is running.
 */
export class InboundDeliveryQueue {
  /**
   * Whether this node must report its instances to the publishing nodes now, because more than their load has changed.
   */
  isReportStale = false;
  readonly #sources = new Map<string, Source>();
  readonly #queues = new Map<string, InstanceQueue>();

  constructor(
    private readonly host: EventHost,
    private readonly registry: HandlerRegistry,
    private readonly channels: OutboundPeerChannels,
    private readonly locks: ShardLocks,
    private readonly slow: SlowConsumerRebalancer,
  ) {}

  /** The nodes that have a channel to this one. */
  get sources(): string[] {
    return [...this.#sources.keys()];
  }

  /** Returns the demand from the queued events that are not blocked by a running event with the same key. */
  demand(): Demand[] {
    return [...this.#queues.values()].flatMap(({ waiting }) => waiting)
      .filter(({ lock, delivery }) => !lock?.keys.has(delivery.key!))
      .map(({ delivery: { handler } }) => ({ node: LOCAL, handler, events: 1 }));
  }

  /** Adds an instance, or updates its load and its canary share. */
  put(instance: LocalInstance): void {
    const queue = this.#queues.get(instance.name);
    this.isReportStale ||= queue?.instance.share !== instance.share;
    if (queue !== undefined) queue.instance = instance;
    else {
      this.#queues.set(instance.name, {
        instance,
        waiting: [],
        running: 0,
        runningByHandler: new Map(),
        hasSuspect: false,
      });
    }
  }

  /** Removes an instance that is draining or has died. The outcomes of its running events are still reported. */
  remove(name: string): void {
    const queue = this.#queues.get(name);
    if (queue === undefined) return;
    this.#queues.delete(name);
    this.slow.forget(name);
    // Report the instance's removal before returning its queued events, or the publishing nodes would send them to it
    // again.
    this.report();
    for (const queued of this.#takeWaiting(queue, () => true)) this.#answer(queued, plainOutcome("returned"));
  }

  /** Registers a channel that a node has opened, replacing that node's earlier channel. */
  onOpened(node: string): void {
    this.onClosed(node);
    this.#sources.set(node, { node });
    this.report([node]);
  }

  /**
   * Drops the queued events of a node whose channel has closed. The node resends them, so the old copies must not run
   * later.
   */
  onClosed(node: string): void {
    const source = this.#sources.get(node);
    this.#sources.delete(node);
    this.locks.forgetClaimant(node);
    for (const queue of this.#queues.values()) this.#takeWaiting(queue, (queued) => queued.source === source);
  }

  onDelivery(node: string, delivery: Delivery): void {
    const source = this.#sources.get(node);
    if (source === undefined) return;
    const { handler, instance, key } = delivery;
    const queue = this.#queues.get(instance);
    if (!queue?.instance.handlers.has(handler)) return this.#answer({ delivery, source }, plainOutcome("returned"));
    if (queue.waiting.length >= WINDOW * this.#sources.size) {
      return this.#answer({ delivery, source }, plainOutcome("refused"));
    }
    const lock = key === null ? undefined : this.locks.of(handler, shardOf(key));
    if (lock !== undefined) lock.wanted++;
    queue.waiting.push({ delivery, source, arrivedMs: this.host.steadyMs(), lock });
  }

  /** Starts every waiting event that may run, the most urgent first. */
  start(): void {
    const nowMs = this.host.steadyMs();
    const contenders = new Map<string, readonly string[] | undefined>();
    for (const queue of this.#queues.values()) {
      if (queue.waiting.length === 0 || queue.running >= WINDOW) continue;
      const started = new Set<QueuedDelivery>();
      for (const queued of queue.waiting.toSorted((a, b) => levelAt(b, nowMs) - levelAt(a, nowMs))) {
        if (!this.#admit(queue, queued, contenders)) continue;
        started.add(queued);
        this.#run(queue, queued, nowMs);
      }
      if (started.size > 0) this.#takeWaiting(queue, (queued) => started.has(queued));
    }
  }

  /** Sends a report of this node's instances to `nodes`, by default to all nodes that have a channel. */
  report(nodes?: readonly string[]): void {
    if (nodes === undefined) this.isReportStale = false;
    if (this.#sources.size === 0) return;
    const instances = [...this.#queues.values()].map((queue) => this.#reportOf(queue));
    const resources = this.host.resources();
    for (const node of nodes ?? this.#sources.keys()) {
      this.host.reply(node, { kind: "report", room: resources, instances });
    }
  }

  #reportOf(
    { instance: { name, share, handlers, cpuShare }, waiting, running, runningByHandler }: InstanceQueue,
  ): InstanceReport {
    const nowMs = this.host.steadyMs();
    const shares = [...runningByHandler].map(([handler, count]) => count / handlers.get(handler)!);
    return {
      name,
      share,
      busy: Math.min(1, Math.max(cpuShare, running / WINDOW, ...shares)),
      waiting: LEVELS.map((_, level) => waiting.filter((queued) => levelAt(queued, nowMs) === level).length),
      handlers: [...handlers.keys()].map((handler) => this.slow.reportOf(name, handler)),
    };
  }

  /**
   * Returns whether an event may start now, and if so locks its key. `contenders` caches `#contendersOf` for one round.
   */
  #admit(
    queue: InstanceQueue,
    { delivery, lock }: QueuedDelivery,
    contenders: Map<string, readonly string[] | undefined>,
  ): boolean {
    const { handler, instance, key, isSuspect } = delivery;
    const { instance: { handlers }, running, runningByHandler } = queue;
    const own = runningByHandler.get(handler) ?? 0;
    if (own >= handlers.get(handler)! || (isSuspect && queue.hasSuspect)) return false;
    const countIdle = (): number => [...handlers.keys()].filter((id) => !runningByHandler.get(id)).length;
    if (!hasFreeSlot(running, own, countIdle)) return false;
    if (lock === undefined) return true;
    if (!contenders.has(handler)) contenders.set(handler, this.#contendersOf(handler));
    const nodes = contenders.get(handler);
    return nodes !== undefined && this.locks.enter(lock, key!, instance, nodes);
  }

  /**
   * Returns the other reachable nodes that have a handler, and so compete for its shard locks. Returns undefined while
   * it is unknown which are reachable.
   */
  #contendersOf(handler: string): readonly string[] | undefined {
    const others = this.registry.handler(handler)?.nodes.filter((node) => node !== LOCAL) ?? [];
    return this.channels.need(others) ? others.filter((node) => this.channels.isOpen(node)) : undefined;
  }

  #run(queue: InstanceQueue, queued: QueuedDelivery, startedMs: number): void {
    const { delivery, lock } = queued;
    const { handler, instance, key, isSuspect } = delivery;
    const count = (change: number): void => {
      queue.running += change;
      queue.runningByHandler.set(handler, (queue.runningByHandler.get(handler) ?? 0) + change);
      if (isSuspect) queue.hasSuspect = change > 0;
    };
    count(1);
    this.host.run(delivery, (outcome) => {
      count(-1);
      lock?.keys.delete(key!);
      const hasRun = outcome.result !== "refused" && this.#queues.get(instance) === queue;
      if (hasRun) this.slow.onCall(instance, handler, this.host.steadyMs() - startedMs);
      this.#answer(queued, outcome);
    });
  }

  #takeWaiting(queue: InstanceQueue, isTaken: (queued: QueuedDelivery) => boolean): QueuedDelivery[] {
    const taken = queue.waiting.filter(isTaken);
    queue.waiting = queue.waiting.filter((queued) => !isTaken(queued));
    for (const { lock } of taken) if (lock !== undefined) lock.wanted--;
    return taken;
  }

  #answer({ delivery, source }: Pick<QueuedDelivery, "delivery" | "source">, outcome: Outcome): void {
    if (this.#sources.get(source.node) !== source) return;
    this.host.reply(source.node, { kind: "outcome", ticket: delivery.ticket, ...outcome });
  }
}

function levelAt({ delivery, arrivedMs }: QueuedDelivery, nowMs: number): number {
  return levelOf(delivery.urgency + (nowMs - arrivedMs) / AGING_MS);
}
