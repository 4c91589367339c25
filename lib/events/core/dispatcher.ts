import { SECOND } from "../../base/mod.ts";
import { keyRuleOf } from "../../schema/mod.ts";
import type { Backlog, Job } from "./backlog.ts";
import type { EventHost } from "./event_host.ts";
import { ORPHAN_MS, SUSPECT_CRASHES, WINDOW } from "./event_limits.ts";
import { type HandlerBook, handlerParts, type KnownHandler } from "./handler_book.ts";
import type { JobLedger } from "./job_ledger.ts";
import { hasPlace } from "./kept_places.ts";
import { LOCAL, type Outcome, plainOutcome } from "./line_messages.ts";
import type { LineTable, Seat } from "./line_table.ts";
import { betterOfTwo, fittingSeats, levelOf, urgencyOf } from "./seat_score.ts";
import { ShardMap } from "./shard_map.ts";

/** A service that was woken has this long to bring an instance. Then the next node that has it is asked. */
const WAKE_MS = 3 * SECOND;

/** A ready job with the instance that has room for it. */
interface Match {
  readonly job: Job;
  readonly place: string;
  readonly seat: Seat;
  readonly urgency: number;
}

/** Sends the ready jobs of this node to instances: the most urgent first, and no more than each has room for. */
export class Dispatcher {
  /** By ticket. */
  readonly #sent = new Map<number, { job: Job; seat: Seat }>();
  /** By `Seat.id`, over all handlers. */
  readonly #ahead = new Map<string, number>();
  #ticket = 0;

  constructor(
    private readonly host: EventHost,
    private readonly book: HandlerBook,
    private readonly lines: LineTable,
    private readonly ledger: JobLedger,
  ) {}

  dispatch(): void {
    const open: Backlog[] = [];
    for (const backlog of this.ledger.backlogs.values()) {
      if (backlog.jobs.size > 0 && this.#prepare(backlog)) open.push(backlog);
    }
    const wallMs = this.host.wallMs();
    for (let match = this.#best(open, wallMs); match !== undefined; match = this.#best(open, wallMs)) this.#send(match);
  }

  onOutcome(node: string, ticket: number, outcome: Outcome): void {
    const sent = this.#sent.get(ticket);
    if (sent?.seat.node === node) this.ledger.onOutcome(this.#takeBack(ticket), outcome);
  }

  onLineEnded(node: string): void {
    for (const [ticket, { seat }] of this.#sent) if (seat.node === node) this.ledger.onLost(this.#takeBack(ticket));
  }

  /** Forgets empty backlogs, and gives up the jobs of handlers that have been gone for long. */
  tick(): void {
    for (const { seat } of this.#sent.values()) this.lines.keep(seat.node);
    for (const [id, backlog] of this.ledger.backlogs) {
      if (backlog.jobs.size === 0) this.ledger.backlogs.delete(id);
      if (this.book.handler(id) !== undefined) backlog.orphanedMs = undefined;
      else if (this.host.steadyMs() - (backlog.orphanedMs ??= this.host.steadyMs()) >= ORPHAN_MS) this.#bury(backlog);
    }
  }

  #bury({ handler: id, jobs }: Backlog): void {
    const { event, handler } = handlerParts(id);
    for (const job of jobs) {
      if (job.state === "sent" || job.state === "over") continue;
      this.ledger.giveUp(job, "NOT_FOUND", `${handler} was removed, or handles ${event} no more`);
    }
  }

  /** Brings a backlog's map up to date. False if its jobs have nowhere to go now. */
  #prepare(backlog: Backlog): boolean {
    const handler = this.book.handler(backlog.handler);
    if (handler !== undefined && backlog.options !== handler.options) this.#warnOfNewKeys(backlog, handler);
    backlog.options = handler?.options;
    if (handler === undefined || !this.lines.need(handler.nodes)) return false;
    const stamp = `${this.book.revision} ${this.lines.revision}`;
    if (backlog.mapStamp !== stamp) {
      backlog.remap(new ShardMap(this.lines.seatsOf(handler), handler.options.needs, handler.variants));
    }
    backlog.mapStamp = stamp;
    if (backlog.map.seats.length === 0) this.#wake(backlog, handler);
    else backlog.wakes = backlog.wakeDueMs = 0;
    return backlog.map.seats.length > 0;
  }

  #warnOfNewKeys({ options }: Backlog, handler: KnownHandler): void {
    if (options === undefined || keyRuleOf(options) === keyRuleOf(handler.options)) return;
    this.host.log(`warn: shardBy or ranges of ${handler.id} has changed: new events wait for all earlier ones`);
  }

  #wake(backlog: Backlog, handler: KnownHandler): void {
    const nowMs = this.host.steadyMs();
    const nodes = handler.nodes.filter((node) => this.lines.isOpen(node));
    if (nowMs < backlog.wakeDueMs || nodes.length === 0 || backlog.firsts().next().done) return;
    if (backlog.wakes === nodes.length && this.lines.seatsOf(handler).length > 0) {
      this.host.log(`warn: events wait for ${handler.id}: it runs only on nodes that are smaller than its needs`);
    }
    backlog.wakeDueMs = nowMs + WAKE_MS;
    this.host.request(nodes[backlog.wakes++ % nodes.length]!, { kind: "wake", handler: handler.id });
  }

  /** The match of the highest level. Within a level the handler with the fewest places goes first, and then the oldest job. */
  #best(backlogs: readonly Backlog[], wallMs: number): Match | undefined {
    let best: Match | undefined;
    for (const backlog of backlogs) {
      for (const [place, job] of backlog.firsts()) {
        const urgency = urgencyOf(backlog.options!.priority, wallMs - job.event.publishedAtMs);
        if (best !== undefined) {
          const lead = levelOf(urgency) - levelOf(best.urgency) ||
            (best.job.backlog === backlog ? 0 : placesOf(best.job.backlog) - placesOf(backlog)) ||
            best.job.event.sequence - job.event.sequence;
          if (lead <= 0) continue;
        }
        const seat = this.#seatFor(backlog, place, levelOf(urgency));
        if (seat !== undefined) best = { job, place, seat, urgency };
      }
    }
    return best;
  }

  #seatFor({ map, options, sent }: Backlog, place: string, level: number): Seat | undefined {
    const { needs, maxConcurrency = WINDOW } = options!;
    const busyOf = ({ id }: Seat): number =>
      Math.max((this.#ahead.get(id) ?? 0) / WINDOW, (sent.get(id) ?? 0) / maxConcurrency);
    const isFree = (seat: Seat): boolean =>
      busyOf(seat) < 1 &&
      hasPlace(this.#ahead.get(seat.id) ?? 0, sent.get(seat.id) ?? 0, () => this.#countIdleHandlers(seat));
    if (place === "trial" || place === "usual") {
      const free = fittingSeats(map.seatsOn(place), needs).filter(isFree);
      return betterOfTwo(free, { needs, level, node: LOCAL, busyOf }, this.host.random);
    }
    const holder = map.seat(place);
    return holder !== undefined && isFree(holder) ? holder : undefined;
  }

  /** The handlers of an instance that have no event of this node there. */
  #countIdleHandlers({ id, instance }: Seat): number {
    return instance.handlers.filter(({ handler }) => !this.ledger.backlogs.get(handler)?.sent.has(id)).length;
  }

  #send({ job, place, seat, urgency }: Match): void {
    const { backlog, event: { sequence, id, publishedAtMs }, key } = job;
    backlog.take(place);
    job.state = "sent";
    const payload = this.host.journal.payloadOf(sequence);
    if (payload === undefined) {
      const message = "the event cannot be read from the disk of the publisher's node";
      return this.ledger.onOutcome(job, { ...plainOutcome("failed"), code: "DATA_LOSS", message });
    }
    const ticket = ++this.#ticket;
    this.#sent.set(ticket, { job, seat });
    count(this.#ahead, seat.id, 1);
    count(backlog.sent, seat.id, 1);
    this.host.request(seat.node, {
      kind: "deliver",
      ticket,
      handler: backlog.handler,
      instance: seat.instance.name,
      id,
      key,
      attempt: job.attempts + 1,
      publishedAtMs,
      urgency,
      isSuspect: job.crashes >= SUSPECT_CRASHES,
      payload,
    });
  }

  #takeBack(ticket: number): Job {
    const { job, seat } = this.#sent.get(ticket)!;
    this.#sent.delete(ticket);
    count(this.#ahead, seat.id, -1);
    count(job.backlog.sent, seat.id, -1);
    return job;
  }
}

function placesOf({ sent }: Backlog): number {
  return sent.values().reduce((sum, places) => sum + places, 0);
}

function count(counts: Map<string, number>, name: string, change: number): void {
  const next = (counts.get(name) ?? 0) + change;
  if (next === 0) counts.delete(name);
  else counts.set(name, next);
}
