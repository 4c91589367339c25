import { hashText } from "../../base/mod.ts";
import { eventKey, isForHandler, keyRuleOf } from "../../schema/mod.ts";
import type { Job } from "./backlog.ts";
import { type Demand, demandOf } from "./demand.ts";
import { Dispatcher } from "./dispatcher.ts";
import type { EventHost, WaitingEvent } from "./driver_interfaces.ts";
import { KEY_LENGTH_MAX, REPORT_MS } from "./event_limits.ts";
import type { HandlerRegistry } from "./handler_registry.ts";
import { InboundDeliveryQueue, type LocalInstance } from "./inbound_delivery_queue.ts";
import { JobTracker, type NewEvent } from "./job_tracker.ts";
import { type ChannelReply, type ChannelRequest, LOCAL } from "./peer_channel_messages.ts";
import { OutboundPeerChannels } from "./outbound_peer_channels.ts";
import { ShardLocks } from "./shard_locks.ts";
import { REVIEW_MS, SlowConsumerRebalancer } from "./slow_consumer_rebalancer.ts";

/** The unfinished events of one handler on one node. */
export interface BacklogCounts {
  readonly handler: string;
  readonly waiting: number;
  readonly running: number;
  readonly oldestMs: number | null;
}

/** The jobs of an event: one for each handler that wants it in any release. `valueOf` is called only for handlers with `shardBy`. */
export function jobsFor(registry: HandlerRegistry, event: string, valueOf: () => unknown): NewEvent["jobs"] {
  return registry.handlersOf(event).flatMap(({ id, options, variants }) => {
    const value = variants.some((one) => one.options.shardBy !== undefined) ? valueOf() : undefined;
    const isWanted = variants.some((one) => isForHandler(one.options, value));
    return isWanted ? [{ handler: id, key: shortKey(eventKey(options, value)), keyRule: keyRuleOf(options) }] : [];
  });
}

function shortKey(key: string | undefined): string | null {
  if (key === undefined || key.length <= KEY_LENGTH_MAX) return key ?? null;
  return `${key.slice(0, KEY_LENGTH_MAX - 8).toWellFormed()}${hashText(key).toString(16)}`;
}

/**
 * The state machine that delivers one node's events. Its methods only record input. `advance` does the work: call it
 * after them and at `nextDueMs`.
 */
export class EventCore {
  readonly #channels: OutboundPeerChannels;
  readonly #locks: ShardLocks;
  readonly #slow: SlowConsumerRebalancer;
  readonly #deliveryQueue: InboundDeliveryQueue;
  /** The events that this node stores, with their jobs. After a change, call `advance`. */
  readonly tracker: JobTracker;
  readonly #dispatcher: Dispatcher;
  /** The messages of the channel from this node to itself. */
  #loopback: (() => void)[] = [];
  #tickDueMs = 0;
  #ticks = 0;

  /** `stored` holds the unfinished events from disk, sorted by `sequence`. */
  constructor(
    private readonly outer: EventHost,
    private readonly registry: HandlerRegistry,
    stored: Iterable<WaitingEvent>,
  ) {
    const later = (message: () => void): void => void this.#loopback.push(message);
    const host: EventHost = {
      ...outer,
      dial: (node) => (node === LOCAL ? later(() => this.onChannelOpened(node)) : outer.dial(node)),
      hangUp: (node) => (node === LOCAL ? later(() => this.onChannelClosed(node)) : outer.hangUp(node)),
      request: (node, one) => (node === LOCAL ? later(() => this.onRequest(node, one)) : outer.request(node, one)),
      reply: (node, one) => (node === LOCAL ? later(() => this.onReply(node, one)) : outer.reply(node, one)),
    };
    this.#channels = new OutboundPeerChannels(host, (node) => {
      this.#dispatcher.onChannelEnded(node);
      this.#locks.forgetGrants(node);
    });
    this.#locks = new ShardLocks(host);
    this.#slow = new SlowConsumerRebalancer(host, registry, this.#channels);
    this.#deliveryQueue = new InboundDeliveryQueue(host, registry, this.#channels, this.#locks, this.#slow);
    this.tracker = new JobTracker(host, stored);
    this.#dispatcher = new Dispatcher(host, registry, this.#channels, this.tracker);
  }

  /** The monotonic time at which to call `advance` next; Infinity while the node is idle. */
  get nextDueMs(): number {
    const isQuiet = this.#channels.isEmpty && this.tracker.backlogs.size === 0 &&
      this.#deliveryQueue.sources.length === 0;
    return isQuiet && !this.#slow.isWatching ? Infinity : Math.min(this.#tickDueMs, this.tracker.nextDueMs);
  }

  /**
   * Pauses the delivery of this node's events to `handlers`, and resumes it for all other handlers. The outcomes of
   * deliveries that are already running are still processed.
   */
  setPaused(handlers: ReadonlySet<string>): void {
    this.#dispatcher.paused = handlers;
  }

  /** The jobs that wait or run. */
  jobs(): Job[] {
    return [...this.tracker.backlogs.values()].flatMap(({ jobs }) => [...jobs]).filter(({ state }) => state !== "over");
  }

  /** Returns the demand for more instances, from the events stored on this node and those queued for its instances. */
  demand(): Demand[] {
    return [...this.tracker.backlogs.values().flatMap(demandOf), ...this.#deliveryQueue.demand()];
  }

  counts(): BacklogCounts[] {
    return [...this.tracker.backlogs.values()].map(({ handler, jobs }) => {
      let waiting = 0;
      let running = 0;
      let oldestAtMs = Infinity;
      for (const { state, event } of jobs) {
        if (state === "sent" || state === "over") running++;
        else waiting++;
        oldestAtMs = Math.min(oldestAtMs, event.publishedAtMs);
      }
      return {
        handler,
        waiting,
        running,
        oldestMs: jobs.size === 0 ? null : Math.max(0, this.outer.wallMs() - Math.floor(oldestAtMs)),
      };
    });
  }

  /** Adds a local instance that handles events, or updates its load and its canary share. */
  putInstance(instance: LocalInstance): void {
    this.#deliveryQueue.put(instance);
  }

  /**
   * Removes an instance that is draining or has died. Call it before reporting the outcomes of the events that the
   * instance was running when it died.
   */
  removeInstance(name: string): void {
    this.#deliveryQueue.remove(name);
  }

  /** Another node has opened a channel to this one. */
  onChannelOpened(node: string): void {
    this.#channels.onHeardOf(node);
    this.#deliveryQueue.onOpened(node);
  }

  /** The channel that another node had opened has ended. */
  onChannelClosed(node: string): void {
    this.#deliveryQueue.onClosed(node);
  }

  /** The channel that this node had opened has ended, or could not be opened. */
  onChannelLost(node: string): void {
    this.#channels.onLost(node);
  }

  /** Called when a sync message shows that another node is alive. Ends the back-off for reconnecting to that node. */
  onHeardOf(node: string): void {
    this.#channels.onHeardOf(node);
  }

  onRequest(node: string, request: ChannelRequest): void {
    if (request.kind === "deliver") return this.#deliveryQueue.onDelivery(node, request);
    if (request.kind === "claim") return this.#locks.onClaim(node, request);
    const handler = this.registry.handler(request.handler);
    if (handler?.nodes.includes(LOCAL)) this.outer.wake(handler.service);
  }

  onReply(node: string, reply: ChannelReply): void {
    if (reply.kind === "outcome") this.#dispatcher.onOutcome(node, reply.ticket, reply);
    else if (reply.kind === "grant") this.#locks.onGrant(node, reply);
    else this.#channels.onReport(node, reply);
  }

  /** Runs the due timers and retries, sends the ready jobs to instances, and starts the queued deliveries. */
  advance(): void {
    if (this.outer.steadyMs() >= this.#tickDueMs) this.#tick();
    this.tracker.resumeDue();
    if (this.#deliveryQueue.isReportStale) this.#deliveryQueue.report();
    do {
      this.#hearLoopback();
      this.#dispatcher.dispatch();
      const isAnswered = this.#hearLoopback();
      do this.#deliveryQueue.start(); while (this.#locks.grant());
      if (isAnswered) this.#dispatcher.dispatch();
    } while (this.#loopback.length > 0);
  }

  #hearLoopback(): boolean {
    const hasAny = this.#loopback.length > 0;
    while (this.#loopback.length > 0) for (const hear of this.#loopback.splice(0)) hear();
    return hasAny;
  }

  #tick(): void {
    this.#tickDueMs = this.outer.steadyMs() + REPORT_MS;
    const phase = this.#ticks++ % (REVIEW_MS / REPORT_MS);
    if (phase === 0) this.#slow.judge();
    if (phase === 2) this.#slow.moveShards();
    this.#dispatcher.tick();
    this.#channels.tick();
    this.#locks.prune((handler) => this.registry.handler(handler)?.nodes.includes(LOCAL) === true);
    this.#deliveryQueue.report();
  }
}
