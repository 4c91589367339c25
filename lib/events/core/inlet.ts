import { LEVELS } from "../../schema/mod.ts";
import type { EventHost } from "./event_host.ts";
import { AGING_MS, WINDOW } from "./event_limits.ts";
import type { HandlerBook } from "./handler_book.ts";
import { hasPlace } from "./kept_places.ts";
import { type Delivery, type InstanceReport, LOCAL, type Outcome, plainOutcome } from "./line_messages.ts";
import type { LineTable } from "./line_table.ts";
import { levelOf } from "./seat_score.ts";
import type { ShardLock, ShardLocks } from "./shard_locks.ts";
import { shardOf } from "./shard_map.ts";
import type { SlowWatch } from "./slow_watch.ts";

/** An instance of this node that takes events now. */
export interface LocalInstance {
  readonly name: string;
  /** By `handlerId`: the calls of it that may run at once. */
  readonly handlers: ReadonlyMap<string, number>;
  /** See `InstanceReport.share`. */
  readonly share: number | null;
  /** Its use of one core, from 0 to 1. */
  readonly cpuShare: number;
}

/** The line on which a node sends its events. */
interface Source {
  readonly node: string;
}

interface Arrival {
  readonly delivery: Delivery;
  readonly source: Source;
  readonly arrivedMs: number;
  readonly lock: ShardLock | undefined;
}

interface Desk {
  instance: LocalInstance;
  /** In the order of arrival. */
  waiting: Arrival[];
  running: number;
  readonly runningByHandler: Map<string, number>;
  hasSuspect: boolean;
}

/** Takes the events of all publishing nodes for this node's instances, and starts each when its instance and its key are free. */
export class Inlet {
  /** The next report differs in more than load. */
  hasNews = false;
  readonly #sources = new Map<string, Source>();
  readonly #desks = new Map<string, Desk>();

  constructor(
    private readonly host: EventHost,
    private readonly book: HandlerBook,
    private readonly lines: LineTable,
    private readonly locks: ShardLocks,
    private readonly slow: SlowWatch,
  ) {}

  /** The nodes that have a line to this one. */
  get sources(): string[] {
    return [...this.#sources.keys()];
  }

  /** Adds an instance, or takes its new share and load. */
  put(instance: LocalInstance): void {
    const desk = this.#desks.get(instance.name);
    this.hasNews ||= desk?.instance.share !== instance.share;
    if (desk !== undefined) desk.instance = instance;
    else {
      this.#desks.set(instance.name, {
        instance,
        waiting: [],
        running: 0,
        runningByHandler: new Map(),
        hasSuspect: false,
      });
    }
  }

  /** An instance drains or has died. Its running events still get their outcomes. */
  remove(name: string): void {
    const desk = this.#desks.get(name);
    if (desk === undefined) return;
    this.#desks.delete(name);
    this.slow.forget(name);
    // The report goes first, or the publishers would send the returned events here again.
    this.report();
    for (const arrival of this.#takeWaiting(desk, () => true)) this.#answer(arrival, plainOutcome("returned"));
  }

  /** A node has opened a line, in the place of any earlier one. */
  onOpened(node: string): void {
    this.onClosed(node);
    this.#sources.set(node, { node });
    this.report([node]);
  }

  /** The node sends its unanswered events again, so the waiting ones must not run late. */
  onClosed(node: string): void {
    const source = this.#sources.get(node);
    this.#sources.delete(node);
    this.locks.forgetAsker(node);
    for (const desk of this.#desks.values()) this.#takeWaiting(desk, (arrival) => arrival.source === source);
  }

  onDelivery(node: string, delivery: Delivery): void {
    const source = this.#sources.get(node);
    if (source === undefined) return;
    const { handler, instance, key } = delivery;
    const desk = this.#desks.get(instance);
    if (!desk?.instance.handlers.has(handler)) return this.#answer({ delivery, source }, plainOutcome("returned"));
    if (desk.waiting.length >= WINDOW * this.#sources.size) {
      return this.#answer({ delivery, source }, plainOutcome("refused"));
    }
    const lock = key === null ? undefined : this.locks.of(handler, shardOf(key));
    if (lock !== undefined) lock.wanted++;
    desk.waiting.push({ delivery, source, arrivedMs: this.host.steadyMs(), lock });
  }

  /** Starts every waiting event that may run, the most urgent first. */
  start(): void {
    const nowMs = this.host.steadyMs();
    const rivals = new Map<string, readonly string[] | undefined>();
    for (const desk of this.#desks.values()) {
      if (desk.waiting.length === 0 || desk.running >= WINDOW) continue;
      const started = new Set<Arrival>();
      for (const arrival of desk.waiting.toSorted((a, b) => levelAt(b, nowMs) - levelAt(a, nowMs))) {
        if (!this.#admit(desk, arrival, rivals)) continue;
        started.add(arrival);
        this.#run(desk, arrival, nowMs);
      }
      if (started.size > 0) this.#takeWaiting(desk, (arrival) => started.has(arrival));
    }
  }

  /** Tells these nodes, or all that have a line, the instances of this one. */
  report(nodes?: readonly string[]): void {
    if (nodes === undefined) this.hasNews = false;
    if (this.#sources.size === 0) return;
    const instances = [...this.#desks.values()].map((desk) => this.#reportOf(desk));
    const room = this.host.room();
    for (const node of nodes ?? this.#sources.keys()) this.host.reply(node, { kind: "report", room, instances });
  }

  #reportOf(
    { instance: { name, share, handlers, cpuShare }, waiting, running, runningByHandler }: Desk,
  ): InstanceReport {
    const nowMs = this.host.steadyMs();
    const shares = [...runningByHandler].map(([handler, count]) => count / handlers.get(handler)!);
    return {
      name,
      share,
      busy: Math.min(1, Math.max(cpuShare, running / WINDOW, ...shares)),
      waiting: LEVELS.map((_, level) => waiting.filter((arrival) => levelAt(arrival, nowMs) === level).length),
      handlers: [...handlers.keys()].map((handler) => this.slow.reportOf(name, handler)),
    };
  }

  /** Takes the key of an event that may start now. `rivals` keeps `#rivalsOf` for one round. */
  #admit(desk: Desk, { delivery, lock }: Arrival, rivals: Map<string, readonly string[] | undefined>): boolean {
    const { handler, instance, key, isSuspect } = delivery;
    const { instance: { handlers }, running, runningByHandler } = desk;
    const own = runningByHandler.get(handler) ?? 0;
    if (own >= handlers.get(handler)! || (isSuspect && desk.hasSuspect)) return false;
    const countIdle = (): number => [...handlers.keys()].filter((id) => !runningByHandler.get(id)).length;
    if (!hasPlace(running, own, countIdle)) return false;
    if (lock === undefined) return true;
    if (!rivals.has(handler)) rivals.set(handler, this.#rivalsOf(handler));
    const nodes = rivals.get(handler);
    return nodes !== undefined && this.locks.enter(lock, key!, instance, nodes);
  }

  /** The other reachable nodes of a handler; undefined until that is known. */
  #rivalsOf(handler: string): readonly string[] | undefined {
    const others = this.book.handler(handler)?.nodes.filter((node) => node !== LOCAL) ?? [];
    return this.lines.need(others) ? others.filter((node) => this.lines.isOpen(node)) : undefined;
  }

  #run(desk: Desk, arrival: Arrival, startedMs: number): void {
    const { delivery, lock } = arrival;
    const { handler, instance, key, isSuspect } = delivery;
    const count = (change: number): void => {
      desk.running += change;
      desk.runningByHandler.set(handler, (desk.runningByHandler.get(handler) ?? 0) + change);
      if (isSuspect) desk.hasSuspect = change > 0;
    };
    count(1);
    this.host.run(delivery, (outcome) => {
      count(-1);
      lock?.keys.delete(key!);
      const hasRun = outcome.result !== "refused" && this.#desks.get(instance) === desk;
      if (hasRun) this.slow.onCall(instance, handler, this.host.steadyMs() - startedMs);
      this.#answer(arrival, outcome);
    });
  }

  #takeWaiting(desk: Desk, isTaken: (arrival: Arrival) => boolean): Arrival[] {
    const taken = desk.waiting.filter(isTaken);
    desk.waiting = desk.waiting.filter((arrival) => !isTaken(arrival));
    for (const { lock } of taken) if (lock !== undefined) lock.wanted--;
    return taken;
  }

  #answer({ delivery, source }: Pick<Arrival, "delivery" | "source">, outcome: Outcome): void {
    if (this.#sources.get(source.node) !== source) return;
    this.host.reply(source.node, { kind: "outcome", ticket: delivery.ticket, ...outcome });
  }
}

function levelAt({ delivery, arrivedMs }: Arrival, nowMs: number): number {
  return levelOf(delivery.urgency + (nowMs - arrivedMs) / AGING_MS);
}
