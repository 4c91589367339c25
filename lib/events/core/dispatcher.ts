import { addCount, SECOND } from "../../base/mod.ts";
import { keyRuleOf } from "../../schema/mod.ts";
import type { Backlog, Job } from "./backlog.ts";
import type { EventHost } from "./driver_interfaces.ts";
import { ORPHAN_MS, SUSPECT_CRASHES, WINDOW } from "./event_limits.ts";
import { handlerParts, type HandlerRegistry, type KnownHandler } from "./handler_registry.ts";
import type { JobTracker } from "./job_tracker.ts";
import { hasFreeSlot } from "./handler_slot_reservation.ts";
import { LOCAL, type Outcome, plainOutcome } from "./peer_channel_messages.ts";
import type { Consumer, OutboundPeerChannels } from "./outbound_peer_channels.ts";
import { betterOfTwo, fittingConsumers, levelOf, urgencyOf } from "./consumer_score.ts";
import { ShardMap } from "./shard_map.ts";

/** The time that a woken service has to start an instance. After that, the dispatcher wakes it on the next node. */
const WAKE_MS = 3 * SECOND;

/** A ready job with the instance that has headroom for it. */
interface Match {
  readonly job: Job;
  readonly target: string;
  readonly consumer: Consumer;
  readonly urgency: number;
}

/** Sends the ready jobs of this node to instances: the most urgent first, and no more than each has headroom for. */
export class Dispatcher {
  /** The paused handlers, whose jobs are not sent. */
  paused: ReadonlySet<string> = new Set();
  /** The jobs in flight, by ticket. */
  readonly #sent = new Map<number, { job: Job; consumer: Consumer }>();
  /** The number of jobs in flight by `Consumer.id`, over all handlers. */
  readonly #ahead = new Map<string, number>();
  #ticket = 0;

  constructor(
    private readonly host: EventHost,
    private readonly registry: HandlerRegistry,
    private readonly channels: OutboundPeerChannels,
    private readonly tracker: JobTracker,
  ) {}

  dispatch(): void {
    const open: Backlog[] = [];
    for (const backlog of this.tracker.backlogs.values()) {
      if (backlog.jobs.size > 0 && !this.paused.has(backlog.handler) && this.#prepare(backlog)) open.push(backlog);
    }
    const wallMs = this.host.wallMs();
    for (let match = this.#best(open, wallMs); match !== undefined; match = this.#best(open, wallMs)) this.#send(match);
  }

  onOutcome(node: string, ticket: number, outcome: Outcome): void {
    const sent = this.#sent.get(ticket);
    if (sent?.consumer.node === node) this.tracker.onOutcome(this.#takeBack(ticket), outcome);
  }

  onChannelEnded(node: string): void {
    for (const [ticket, { consumer }] of this.#sent) {
      if (consumer.node === node) this.tracker.onLost(this.#takeBack(ticket));
    }
  }

  /** Deletes empty backlogs, and dead-letters the jobs of handlers that no node has declared for `ORPHAN_MS`. */
  tick(): void {
    for (const { consumer } of this.#sent.values()) this.channels.keep(consumer.node);
    for (const [id, backlog] of this.tracker.backlogs) {
      if (backlog.jobs.size === 0) this.tracker.backlogs.delete(id);
      if ((this.registry.handler(id) ?? this.registry.former?.handler(id)) !== undefined) {
        backlog.orphanedMs = undefined;
      } else if (this.host.steadyMs() - (backlog.orphanedMs ??= this.host.steadyMs()) >= ORPHAN_MS) {
        this.#deadLetterAll(backlog);
      }
    }
  }

  #deadLetterAll({ handler: id, jobs }: Backlog): void {
    const { event, handler } = handlerParts(id);
    for (const job of jobs) {
      if (job.state === "sent" || job.state === "over") continue;
      this.tracker.giveUp(job, "NOT_FOUND", `${handler} was removed, or no longer handles ${event}`);
    }
  }

  /**
   * Updates the map that assigns the shards of a handler's queued jobs to instances. Returns false if no instance can
   * receive those jobs now.
   */
  #prepare(backlog: Backlog): boolean {
    const handler = this.registry.handler(backlog.handler);
    if (handler !== undefined && backlog.options !== handler.options) this.#warnOfNewKeys(backlog, handler);
    backlog.options = handler?.options;
    if (handler === undefined || !this.channels.need(handler.nodes)) return false;
    const stamp = `${this.registry.revision} ${this.channels.revision}`;
    if (backlog.mapStamp !== stamp) {
      backlog.remap(new ShardMap(this.channels.consumersOf(handler), handler.options.needs, handler.variants));
    }
    backlog.mapStamp = stamp;
    if (backlog.map.consumers.length === 0) this.#wake(backlog, handler);
    else backlog.wakes = backlog.wakeDueMs = 0;
    return backlog.map.consumers.length > 0;
  }

  #warnOfNewKeys({ options }: Backlog, handler: KnownHandler): void {
    if (options === undefined || keyRuleOf(options) === keyRuleOf(handler.options)) return;
    this.host.log(`warn: shardBy or ranges of ${handler.id} has changed: new events wait for all earlier ones`);
  }

  #wake(backlog: Backlog, handler: KnownHandler): void {
    const nowMs = this.host.steadyMs();
    const nodes = handler.nodes.filter((node) => this.channels.isOpen(node));
    if (nowMs < backlog.wakeDueMs || nodes.length === 0 || backlog.firsts().next().done) return;
    if (backlog.wakes === nodes.length && this.channels.consumersOf(handler).length > 0) {
      this.host.log(`warn: events wait for ${handler.id}: it runs only on nodes that are smaller than its needs`);
    }
    backlog.wakeDueMs = nowMs + WAKE_MS;
    this.host.request(nodes[backlog.wakes++ % nodes.length]!, { kind: "wake", handler: handler.id });
  }

  /**
   * Returns the job to send next, with its instance. The highest priority level wins, then the handler with the fewest
   * jobs in flight, then the oldest job.
   */
  #best(backlogs: readonly Backlog[], wallMs: number): Match | undefined {
    let best: Match | undefined;
    for (const backlog of backlogs) {
      for (const [target, job] of backlog.firsts()) {
        const urgency = urgencyOf(backlog.options!.priority, wallMs - job.event.publishedAtMs);
        if (best !== undefined) {
          const lead = levelOf(urgency) - levelOf(best.urgency) ||
            (best.job.backlog === backlog ? 0 : slotsOf(best.job.backlog) - slotsOf(backlog)) ||
            best.job.event.sequence - job.event.sequence;
          if (lead <= 0) continue;
        }
        const consumer = this.#consumerFor(backlog, target, levelOf(urgency));
        if (consumer !== undefined) best = { job, target, consumer, urgency };
      }
    }
    return best;
  }

  #consumerFor({ map, options, sent }: Backlog, target: string, level: number): Consumer | undefined {
    const { needs, maxConcurrency = WINDOW } = options!;
    const busyOf = ({ id }: Consumer): number =>
      Math.max((this.#ahead.get(id) ?? 0) / WINDOW, (sent.get(id) ?? 0) / maxConcurrency);
    const isFree = (consumer: Consumer): boolean =>
      busyOf(consumer) < 1 &&
      hasFreeSlot(this.#ahead.get(consumer.id) ?? 0, sent.get(consumer.id) ?? 0, () =>
        this.#countIdleHandlers(consumer));
    if (target === "trial" || target === "usual") {
      const free = fittingConsumers(map.consumersOn(target), needs).filter(isFree);
      return betterOfTwo(free, { needs, level, node: LOCAL, busyOf }, this.host.random);
    }
    const owner = map.consumer(target);
    return owner !== undefined && isFree(owner) ? owner : undefined;
  }

  /** Counts the instance's handlers for which this node has no job in flight to that instance. */
  #countIdleHandlers({ id, instance }: Consumer): number {
    return instance.handlers.filter(({ handler }) => !this.tracker.backlogs.get(handler)?.sent.has(id)).length;
  }

  #send({ job, target, consumer, urgency }: Match): void {
    const { backlog, event: { sequence, id, publishedAtMs }, key } = job;
    backlog.take(target);
    job.state = "sent";
    const payload = this.host.journal.payloadOf(sequence);
    if (payload === undefined) {
      const message = "the event cannot be read from the disk of the publisher's node";
      return this.tracker.onOutcome(job, { ...plainOutcome("failed"), code: "DATA_LOSS", message });
    }
    const ticket = ++this.#ticket;
    this.#sent.set(ticket, { job, consumer });
    addCount(this.#ahead, consumer.id, 1);
    addCount(backlog.sent, consumer.id, 1);
    this.host.request(consumer.node, {
      kind: "deliver",
      ticket,
      handler: backlog.handler,
      instance: consumer.instance.name,
      id,
      key,
      attempt: job.attempts + 1,
      publishedAtMs: Math.floor(publishedAtMs),
      urgency,
      isSuspect: job.crashes >= SUSPECT_CRASHES,
      payload,
    });
  }

  #takeBack(ticket: number): Job {
    const { job, consumer } = this.#sent.get(ticket)!;
    this.#sent.delete(ticket);
    addCount(this.#ahead, consumer.id, -1);
    addCount(job.backlog.sent, consumer.id, -1);
    return job;
  }
}

function slotsOf({ sent }: Backlog): number {
  return sent.values().reduce((sum, slots) => sum + slots, 0);
}
