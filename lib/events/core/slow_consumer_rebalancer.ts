import { MINUTE, SECOND } from "../../base/mod.ts";
import { SlidingHistogram } from "./sliding_histogram.ts";
import type { EventHost } from "./driver_interfaces.ts";
import { SHARDS } from "./event_limits.ts";
import type { HandlerRegistry, KnownHandler } from "./handler_registry.ts";
import { type HandlerReport, LOCAL } from "./peer_channel_messages.ts";
import type { OutboundPeerChannels } from "./outbound_peer_channels.ts";
import { betterOfTwo, fittingConsumers, urgencyOf } from "./consumer_score.ts";
import { ShardMap } from "./shard_map.ts";

/** The interval at which instances are checked for slowness, based on their calls of the last minute. */
export const REVIEW_MS = 10 * SECOND;
/** The minimum number of calls in the last minute that is needed to judge whether an instance is slow. */
const CALLS_MIN = 20;
/** An instance counts as slow above this multiple of the expected duration, until it falls below `SLOW_UNTIL`. */
const SLOW_FROM = 1.5;
const SLOW_UNTIL = 1.2;
/** The fraction of a slow instance's shards that is moved to other instances every `REVIEW_MS`. */
const MOVED_SHARE = 0.1;
/**
 * How long an instance must not have been slow before its moved shards begin to return. They return on a timer, because
 * an instance without shards gets no calls that could show its recovery.
 */
export const RETURN_MS = 5 * MINUTE;
/**
 * The lower bound for a handler's usual duration (the last day's median), against which slowness is judged. Shorter
 * calls vary by half with the machine's load.
 */
const USUAL_MS_MIN = 10;

/** The latency state of one handler in one local instance. */
interface HandlerLatency {
  readonly minute: SlidingHistogram;
  isSlow: boolean;
  slowAtMs: number;
  /** By shard: the `Consumer.id` of its new owner. */
  readonly moved: Map<number, string>;
}

/**
 * Moves shards of event keys away from slow instances of this node. This node alone picks the shards' new owners, so
 * all publishing nodes agree on them.
 */
export class SlowConsumerRebalancer {
  /** By instance, then by handler. */
  readonly #latencies = new Map<string, Map<string, HandlerLatency>>();
  /** The last day's call durations by handler, over all local instances. */
  readonly #days = new Map<string, SlidingHistogram>();
  /** The handlers for which the warning that all instances are slow has been logged. */
  readonly #allSlowHandlers = new Set<string>();

  constructor(
    private readonly host: EventHost,
    private readonly registry: HandlerRegistry,
    private readonly channels: OutboundPeerChannels,
  ) {}

  /**
   * Whether any instance is slow or has moved shards. The periodic check must then continue, even while no event runs.
   */
  get isWatching(): boolean {
    return this.#latencies.values().some((latencies) =>
      latencies.values().some(({ isSlow, moved }) => isSlow || moved.size > 0)
    );
  }

  onCall(instance: string, handler: string, tookMs: number): void {
    const nowMs = this.host.steadyMs();
    const latency = this.#latencies.getOrInsertComputed(instance, () => new Map()).getOrInsertComputed(
      handler,
      () => ({ minute: new SlidingHistogram(SECOND, 60), isSlow: false, slowAtMs: 0, moved: new Map() }),
    );
    latency.minute.add(tookMs, nowMs);
    this.#days.getOrInsertComputed(handler, () => new SlidingHistogram(60 * MINUTE, 24)).add(tookMs, nowMs);
  }

  /** Drops the state of an instance that has ended, so that its replacement starts with all its shards. */
  forget(instance: string): void {
    this.#latencies.delete(instance);
  }

  reportOf(instance: string, handler: string): HandlerReport {
    const latency = this.#latencies.get(instance)?.get(handler);
    const moved = [...latency?.moved ?? []].map(([shard, to]) => ({ shard, to }));
    return { handler, isSlow: latency?.isSlow ?? false, moved };
  }

  /** Decides for each instance whether it is slow. Call it every `REVIEW_MS`. */
  judge(): void {
    for (const id of this.#days.keys()) if (this.registry.handler(id) === undefined) this.#days.delete(id);
    const nowMs = this.host.steadyMs();
    const slow = new Set<string>();
    for (const [, handler, latency] of this.#all()) {
      const { count, medianMs } = latency.minute.summary(nowMs);
      const usualMs = () => Math.max(USUAL_MS_MIN, this.#days.get(handler.id)?.summary(nowMs).medianMs ?? Infinity);
      const ratio = count < CALLS_MIN ? 0 : medianMs / (handler.options.expectedMs ?? usualMs());
      latency.isSlow = latency.isSlow ? ratio >= SLOW_UNTIL : ratio > SLOW_FROM;
      if (latency.isSlow) {
        latency.slowAtMs = nowMs;
        slow.add(handler.id);
        this.channels.need([LOCAL, ...handler.nodes]);
      } else if (nowMs - latency.slowAtMs >= RETURN_MS) {
        const back = Math.ceil(SHARDS * MOVED_SHARE / Math.max(2, this.channels.consumersOf(handler).length));
        for (const shard of [...latency.moved.keys()].slice(-back)) latency.moved.delete(shard);
      }
    }
    for (const id of this.#allSlowHandlers) if (!slow.has(id)) this.#allSlowHandlers.delete(id);
  }

  /**
   * Moves shards away from slow instances. Call it between two calls of `judge`, after the other nodes have reported
   * their slow instances.
   */
  moveShards(): void {
    for (const [instance, handler, latency] of this.#all()) {
      if (latency.isSlow) this.#moveShards(instance, handler, latency);
    }
  }

  #moveShards(instance: string, handler: KnownHandler, { moved }: HandlerLatency): void {
    const { needs, priority, shardBy } = handler.options;
    const map = new ShardMap(this.channels.consumersOf(handler), needs);
    const own = map.consumer(`${this.host.selfId()}/${instance}`);
    if (own === undefined) return;
    const fast = map.consumersOn(own.instance.share === null ? "usual" : "trial").filter(({ isSlow }) => !isSlow);
    if (fast.length === 0) {
      const line = `warn: all instances of ${handler.id} are slow, so no shard moves: scale it, or raise expectedMs`;
      if (!this.#allSlowHandlers.has(handler.id)) this.host.log(line);
      this.#allSlowHandlers.add(handler.id);
      return;
    }
    if (shardBy === undefined) return;
    const held = Array.from({ length: SHARDS }, (_, shard) => shard).filter((shard) => map.ownerOf(shard) === own);
    const leaving = held.slice(0, Math.ceil((held.length + moved.size) * MOVED_SHARE));
    const request = { needs, level: urgencyOf(priority, 0), node: LOCAL, owner: own.id };
    for (const shard of leaving) {
      moved.set(shard, betterOfTwo(fittingConsumers(fast, needs), request, this.host.random)!.id);
    }
    if (leaving.length > 0) this.host.log(`${instance} is slow at ${handler.id}: ${leaving.length} shards move away`);
  }

  *#all(): Generator<[instance: string, handler: KnownHandler, latency: HandlerLatency]> {
    for (const [instance, latencies] of this.#latencies) {
      for (const [id, latency] of latencies) {
        const handler = this.registry.handler(id);
        if (handler === undefined) latencies.delete(id);
        else yield [instance, handler, latency];
      }
    }
  }
}
