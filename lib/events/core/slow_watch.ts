import { MINUTE, SECOND } from "../../base/mod.ts";
import { DurationWindow } from "./duration_window.ts";
import type { EventHost } from "./event_host.ts";
import { SHARDS } from "./event_limits.ts";
import type { HandlerBook, KnownHandler } from "./handler_book.ts";
import { type HandlerReport, LOCAL } from "./line_messages.ts";
import type { LineTable } from "./line_table.ts";
import { betterOfTwo, fittingSeats, urgencyOf } from "./seat_score.ts";
import { ShardMap } from "./shard_map.ts";

/** Instances are judged this often, by the calls of the last minute. */
export const REVIEW_MS = 10 * SECOND;
/** Fewer calls in a minute allow no verdict. */
const CALLS_MIN = 20;
/** An instance becomes slow above this multiple of the expected time, and stays so until it is below the second. */
const SLOW_FROM = 1.5;
const SLOW_UNTIL = 1.2;
/** The share of an instance's shards that moves at one review. */
const MOVED_SHARE = 0.1;
/** Shards begin to return to an instance that has not been slow for this long. Without calls it could never prove itself. */
export const RETURN_MS = 5 * MINUTE;
/** A day's median below this counts as this: such short calls vary by half with the machine's load. */
const USUAL_MS_MIN = 10;

/** One handler of one instance of this node. */
interface Pace {
  readonly minute: DurationWindow;
  isSlow: boolean;
  slowAtMs: number;
  /** By shard: the `Seat.id` of its new holder. */
  readonly moved: Map<number, string>;
}

/** Moves shards away from slow instances of this node. This node alone picks their new holders, so all publishers agree. */
export class SlowWatch {
  /** By instance, then by handler. */
  readonly #paces = new Map<string, Map<string, Pace>>();
  /** By handler, over this node's instances. */
  readonly #days = new Map<string, DurationWindow>();
  /** Handlers of which the log says that all instances are slow. */
  readonly #hopeless = new Set<string>();

  constructor(
    private readonly host: EventHost,
    private readonly book: HandlerBook,
    private readonly lines: LineTable,
  ) {}

  /** Whether a review may change something although no event runs. */
  get isWatching(): boolean {
    return this.#paces.values().some((paces) => paces.values().some(({ isSlow, moved }) => isSlow || moved.size > 0));
  }

  onCall(instance: string, handler: string, tookMs: number): void {
    const nowMs = this.host.steadyMs();
    if (!this.#paces.has(instance)) this.#paces.set(instance, new Map());
    const paces = this.#paces.get(instance)!;
    if (!paces.has(handler)) {
      paces.set(handler, { minute: new DurationWindow(SECOND, 60), isSlow: false, slowAtMs: 0, moved: new Map() });
    }
    paces.get(handler)!.minute.add(tookMs, nowMs);
    if (!this.#days.has(handler)) this.#days.set(handler, new DurationWindow(60 * MINUTE, 24));
    this.#days.get(handler)!.add(tookMs, nowMs);
  }

  /** An instance has ended. Its successor starts with all its shards. */
  forget(instance: string): void {
    this.#paces.delete(instance);
  }

  reportOf(instance: string, handler: string): HandlerReport {
    const pace = this.#paces.get(instance)?.get(handler);
    const moved = [...pace?.moved ?? []].map(([shard, to]) => ({ shard, to }));
    return { handler, isSlow: pace?.isSlow ?? false, moved };
  }

  /** Judges every instance. To be called every `REVIEW_MS`. */
  judge(): void {
    for (const id of this.#days.keys()) if (this.book.handler(id) === undefined) this.#days.delete(id);
    const nowMs = this.host.steadyMs();
    const slow = new Set<string>();
    for (const [, handler, pace] of this.#all()) {
      const { count, medianMs } = pace.minute.summary(nowMs);
      const usualMs = () => Math.max(USUAL_MS_MIN, this.#days.get(handler.id)?.summary(nowMs).medianMs ?? Infinity);
      const ratio = count < CALLS_MIN ? 0 : medianMs / (handler.options.expectedMs ?? usualMs());
      pace.isSlow = pace.isSlow ? ratio >= SLOW_UNTIL : ratio > SLOW_FROM;
      if (pace.isSlow) {
        pace.slowAtMs = nowMs;
        slow.add(handler.id);
        this.lines.need([LOCAL, ...handler.nodes]);
      } else if (nowMs - pace.slowAtMs >= RETURN_MS) {
        const back = Math.ceil(SHARDS * MOVED_SHARE / Math.max(2, this.lines.seatsOf(handler).length));
        for (const shard of [...pace.moved.keys()].slice(-back)) pace.moved.delete(shard);
      }
    }
    for (const id of this.#hopeless) if (!slow.has(id)) this.#hopeless.delete(id);
  }

  /** Moves shards of the slow instances. To be called between two `judge`, when the other nodes' verdicts have arrived. */
  relieve(): void {
    for (const [instance, handler, pace] of this.#all()) if (pace.isSlow) this.#relieve(instance, handler, pace);
  }

  #relieve(instance: string, handler: KnownHandler, { moved }: Pace): void {
    const { needs, priority, shardBy } = handler.options;
    const map = new ShardMap(this.lines.seatsOf(handler), needs);
    const own = map.seat(`${this.host.selfId()}/${instance}`);
    if (own === undefined) return;
    const fast = map.seatsOn(own.instance.share === null ? "usual" : "trial").filter(({ isSlow }) => !isSlow);
    if (fast.length === 0) {
      const line = `warn: all instances of ${handler.id} are slow, so no shard moves: scale it, or raise expectedMs`;
      if (!this.#hopeless.has(handler.id)) this.host.log(line);
      this.#hopeless.add(handler.id);
      return;
    }
    if (shardBy === undefined) return;
    const held = Array.from({ length: SHARDS }, (_, shard) => shard).filter((shard) => map.holderOf(shard) === own);
    const leaving = held.slice(0, Math.ceil((held.length + moved.size) * MOVED_SHARE));
    const seeker = { needs, level: urgencyOf(priority, 0), node: LOCAL, holder: own.id };
    for (const shard of leaving) moved.set(shard, betterOfTwo(fittingSeats(fast, needs), seeker, this.host.random)!.id);
    if (leaving.length > 0) this.host.log(`${instance} is slow at ${handler.id}: ${leaving.length} shards move away`);
  }

  *#all(): Generator<[instance: string, handler: KnownHandler, pace: Pace]> {
    for (const [instance, paces] of this.#paces) {
      for (const [id, pace] of paces) {
        const handler = this.book.handler(id);
        if (handler === undefined) paces.delete(id);
        else yield [instance, handler, pace];
      }
    }
  }
}
