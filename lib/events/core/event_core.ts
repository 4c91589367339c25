import { type CellError, hashText } from "../../base/mod.ts";
import { eventKey, isForHandler, keyRuleOf } from "../../schema/mod.ts";
import { Dispatcher } from "./dispatcher.ts";
import type { EventHost, WaitingEvent } from "./event_host.ts";
import { KEY_LENGTH_MAX, REPORT_MS } from "./event_limits.ts";
import type { HandlerBook } from "./handler_book.ts";
import { Inlet, type LocalInstance } from "./inlet.ts";
import { JobLedger, type NewEvent } from "./job_ledger.ts";
import { type LineReply, type LineRequest, LOCAL } from "./line_messages.ts";
import { LineTable } from "./line_table.ts";
import { ShardLocks } from "./shard_locks.ts";
import { REVIEW_MS, SlowWatch } from "./slow_watch.ts";

/** The unfinished events of one handler on one node. */
export interface BacklogCounts {
  readonly handler: string;
  readonly waiting: number;
  readonly running: number;
  readonly oldestMs: number | null;
}

/** The jobs of an event: one for each handler that wants it in any release. `valueOf` is called only for handlers with `shardBy`. */
export function jobsFor(book: HandlerBook, event: string, valueOf: () => unknown): NewEvent["jobs"] {
  return book.handlersOf(event).flatMap(({ id, options, variants }) => {
    const value = variants.some((one) => one.options.shardBy !== undefined) ? valueOf() : undefined;
    const isWanted = variants.some((one) => isForHandler(one.options, value));
    return isWanted ? [{ handler: id, key: shortKey(eventKey(options, value)), keyRule: keyRuleOf(options) }] : [];
  });
}

function shortKey(key: string | undefined): string | null {
  if (key === undefined || key.length <= KEY_LENGTH_MAX) return key ?? null;
  return `${key.slice(0, KEY_LENGTH_MAX - 8).toWellFormed()}${hashText(key).toString(16)}`;
}

/** The events of one node. Its methods only take note; `advance` acts, and is to be called after them and at `nextDueMs`. */
export class EventCore {
  readonly #lines: LineTable;
  readonly #locks: ShardLocks;
  readonly #slow: SlowWatch;
  readonly #inlet: Inlet;
  readonly #ledger: JobLedger;
  readonly #dispatcher: Dispatcher;
  /** The messages of the line from this node to itself. */
  #loopback: (() => void)[] = [];
  #tickDueMs = 0;
  #ticks = 0;

  /** `stored` is in the order of `sequence`. */
  constructor(private readonly outer: EventHost, private readonly book: HandlerBook, stored: Iterable<WaitingEvent>) {
    const later = (message: () => void): void => void this.#loopback.push(message);
    const host: EventHost = {
      ...outer,
      dial: (node) => (node === LOCAL ? later(() => this.onLineOpened(node)) : outer.dial(node)),
      hangUp: (node) => (node === LOCAL ? later(() => this.onLineClosed(node)) : outer.hangUp(node)),
      request: (node, one) => (node === LOCAL ? later(() => this.onRequest(node, one)) : outer.request(node, one)),
      reply: (node, one) => (node === LOCAL ? later(() => this.onReply(node, one)) : outer.reply(node, one)),
    };
    this.#lines = new LineTable(host, (node) => {
      this.#dispatcher.onLineEnded(node);
      this.#locks.forgetGrants(node);
    });
    this.#locks = new ShardLocks(host);
    this.#slow = new SlowWatch(host, book, this.#lines);
    this.#inlet = new Inlet(host, book, this.#lines, this.#locks, this.#slow);
    this.#ledger = new JobLedger(host, stored);
    this.#dispatcher = new Dispatcher(host, book, this.#lines, this.#ledger);
  }

  /** By the steady clock; Infinity for a node on which no event has moved lately. */
  get nextDueMs(): number {
    const isQuiet = this.#lines.isEmpty && this.#ledger.backlogs.size === 0 && this.#inlet.sources.length === 0;
    return isQuiet && !this.#slow.isWatching ? Infinity : Math.min(this.#tickDueMs, this.#ledger.nextDueMs);
  }

  /** See `JobLedger.add`. */
  publish(event: NewEvent, then: (error?: CellError) => void): void {
    this.#ledger.add(event, then);
  }

  /** See `JobLedger.restore`. */
  restore(stored: Iterable<WaitingEvent>): void {
    this.#ledger.restore(stored);
  }

  /** See `JobLedger.drop`. */
  drop(id: string): string[] {
    return this.#ledger.drop(id);
  }

  counts(): BacklogCounts[] {
    return [...this.#ledger.backlogs.values()].map(({ handler, jobs }) => {
      let [waiting, running, oldestAtMs] = [0, 0, Infinity];
      for (const { state, event } of jobs) {
        if (state === "sent" || state === "over") running++;
        else waiting++;
        oldestAtMs = Math.min(oldestAtMs, event.publishedAtMs);
      }
      return {
        handler,
        waiting,
        running,
        oldestMs: jobs.size === 0 ? null : Math.max(0, this.outer.wallMs() - oldestAtMs),
      };
    });
  }

  /** An instance of this node takes events, or has a new share or load. */
  putInstance(instance: LocalInstance): void {
    this.#inlet.put(instance);
  }

  /** An instance drains or has died. To be called before the outcomes of the events that died with it. */
  removeInstance(name: string): void {
    this.#inlet.remove(name);
  }

  /** Another node has opened a line to this one. */
  onLineOpened(node: string): void {
    this.#lines.onHeardOf(node);
    this.#inlet.onOpened(node);
  }

  /** The line that another node had opened has ended. */
  onLineClosed(node: string): void {
    this.#inlet.onClosed(node);
  }

  /** The line that this node had opened has ended, or could not be opened. */
  onLineLost(node: string): void {
    this.#lines.onLost(node);
  }

  /** Another node has sent its news. */
  onHeardOf(node: string): void {
    this.#lines.onHeardOf(node);
  }

  onRequest(node: string, request: LineRequest): void {
    if (request.kind === "deliver") return this.#inlet.onDelivery(node, request);
    if (request.kind === "claim") return this.#locks.onClaim(node, request);
    const handler = this.book.handler(request.handler);
    if (handler?.nodes.includes(LOCAL)) this.outer.wake(handler.service);
  }

  onReply(node: string, reply: LineReply): void {
    if (reply.kind === "outcome") this.#dispatcher.onOutcome(node, reply.ticket, reply);
    else if (reply.kind === "grant") this.#locks.onGrant(node, reply);
    else this.#lines.onReport(node, reply);
  }

  /** Does everything that can be done now. */
  advance(): void {
    if (this.outer.steadyMs() >= this.#tickDueMs) this.#tick();
    this.#ledger.resumeDue();
    if (this.#inlet.hasNews) this.#inlet.report();
    do {
      this.#hearLoopback();
      this.#dispatcher.dispatch();
      const isAnswered = this.#hearLoopback();
      do this.#inlet.start(); while (this.#locks.grant());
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
    if (phase === 2) this.#slow.relieve();
    this.#dispatcher.tick();
    this.#lines.tick();
    this.#locks.prune((handler) => this.book.handler(handler)?.nodes.includes(LOCAL) === true);
    this.#inlet.report();
  }
}
