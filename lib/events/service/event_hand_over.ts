import { CellError, MS, nameList, NOT_REACHABLE, SECOND, toCellError } from "../../base/mod.ts";
import { DEFAULT_TIMEOUT_MS } from "../../rpc/mod.ts";
import type { EventTotals, HandOverResult } from "../../service/agent_api/mod.ts";
import { type Job, LOCAL } from "../core/mod.ts";
import { type MovedEvent, type Questions, requireAnswer } from "../peers/mod.ts";
import { PAGE_BYTES_MAX, PAGE_ROWS_MAX } from "../storage/mod.ts";
import type { BacklogReporter } from "./backlog_reporter.ts";
import type { BundledEvents } from "./bundled_events.ts";
import type { DelayedEvents } from "./delayed_events.ts";
import type { HubParts } from "./hub_parts.ts";

/**
 * A hand-over waits for a running event until its handler's timeout plus this margin. Then the event moves anyway, and
 * runs a second time.
 */
const OUTCOME_MS_MAX = 10 * SECOND;
const POLL_MS = 250 * MS;
/** The maximum number of rounds of a hand-over. Each round moves the events published during the previous one. */
const ROUNDS_MAX = 10;
/** The maximum number of attempts to send a page to a node that does not answer. */
const ATTEMPTS_MAX = 3;

/** The cluster functions that `EventHandOver` depends on. */
export interface HandOverPorts {
  /**
   * Returns the live members that may take over this node's events: the nodes that its `managers` setting allows,
   * unless they are drained.
   */
  successors(): Promise<string[]>;
  /** Whether a service has a placement, so that the cluster can start it on another node. */
  isKept(service: string): boolean;
}

type HandOverHub = HubParts & {
  readonly reporter: BacklogReporter;
  readonly delayed: DelayedEvents;
  readonly bundled: BundledEvents;
};

/**
 * Moves this node's waiting events, delayed events and dead letters to the `EventAdopter` of one other node.
 *
 * The sender pauses the affected handlers and sends their events in order. Events wait while an event with the same key
 * is running. The sender deletes a page only after the receiver has written it to disk, so a crash can duplicate events
 * but not lose them. The receiver ignores jobs that it already has. A node adopts nothing while it is sending:
 * otherwise two nodes could each delete a job because the other has it.
 */
export class EventHandOver {
  #running: Promise<HandOverResult> | undefined;
  /** The receiver of the last hand-over. A retry prefers it, to keep the events of each key on one node. */
  #receiver: string | undefined;
  /**
   * The handlers for which only some events have moved to the receiver. They stay paused after a failed hand-over, or
   * the remaining events could run before the moved ones.
   */
  readonly #split = new Set<string>();
  /**
   * A random part of the id of each page of events sent. It keeps ids unique, because a restarted agent reuses sequence
   * numbers.
   */
  #epoch = crypto.randomUUID();

  constructor(private readonly hub: HandOverHub, private readonly ports: HandOverPorts) {}

  /** Starts a hand-over, or joins the one in progress. Throws if this node's events cannot be read. */
  run(): Promise<HandOverResult> {
    return this.#running ??= this.#run().finally(() => this.#running = undefined);
  }

  get isRunning(): boolean {
    return this.#running !== undefined;
  }

  /** Abandons a failed hand-over, and resumes delivering the remaining events from this node. */
  giveUp(): void {
    if (this.isRunning) return;
    this.#split.clear();
    this.#pause([]);
  }

  /**
   * Gives future pages of events new ids. Call it when events are handed back to this node: their earlier receiver
   * would otherwise ignore them as duplicates in the next hand-over.
   */
  forgetSentPages(): void {
    this.#epoch = crypto.randomUUID();
  }

  async #run(): Promise<HandOverResult> {
    const { hub } = this;
    hub.store.assertLoaded();
    const moved = { waiting: 0, delayed: 0, dead: 0 };
    let to: string | null = null;
    let problem: string | null = null;
    try {
      if (await this.#hasMovable()) {
        const node = this.#receiver = await this.#chooseReceiver();
        to = this.#nameOf(node);
        if (!await this.#moveAll(node, moved)) problem = "a process there still publishes events";
      }
      this.#split.clear();
      problem ??= this.#bundleProblem();
    } catch (error) {
      problem = toCellError(error).message;
    } finally {
      this.#pause([]);
    }
    await hub.store.flushed();
    const left = await hub.store.totals();
    await hub.reporter.flush();
    return { to, moved, left, problem };
  }

  /**
   * Names the far nodes that events wait for. Such events cannot move: another node would send them again under new
   * numbers, so that they could run twice and out of order.
   */
  #bundleProblem(): string | null {
    const { bundled, core } = this.hub;
    const peers = new Set([
      ...bundled.streams.filter(({ events }) => events > 0).map(({ peer }) => peer),
      ...core.jobs().flatMap((job) => bundled.peersAheadOf(job)),
    ]);
    const names = [...peers].map((peer) => this.#nameOf(peer));
    if (names.length === 0) return null;
    return `they wait for a bundle of ${nameList(names)}. Run cell bundle export --for ${names[0]} FILE on the node ` +
      "that keeps them, and import a bundle back";
  }

  /** Moves all events to `node`, and adds their counts to `moved`. Returns false if new events keep arriving. */
  async #moveAll(node: string, moved: EventTotals): Promise<boolean> {
    const startMs = performance.now();
    const counted = new WeakSet<Job["event"]>();
    for (let round = 0; round < ROUNDS_MAX;) {
      let isWaiting = false;
      await this.hub.delayed.whilePaused(async () => {
        const jobs = this.#jobs();
        this.#pause(jobs);
        const free = freeJobs(jobs, performance.now() - startMs, (id) => this.#timeoutMsOf(id));
        isWaiting = free.length < jobs.length;
        for await (const { event } of this.#moveWaiting(node, free)) {
          if (!counted.has(event)) moved.waiting++;
          counted.add(event);
        }
        for await (const count of this.#moveDelayed(node)) moved.delayed += count;
      });
      if (isWaiting) {
        await Bun.sleep(POLL_MS);
        continue;
      }
      for await (const count of this.#moveDead(node)) moved.dead += count;
      if (!await this.#hasMovable()) return true;
      round++;
    }
    return false;
  }

  #pause(jobs: readonly Job[]): void {
    this.hub.tell((core) => core.setPaused(this.#split.union(new Set(jobs.map(({ backlog }) => backlog.handler)))));
  }

  async #hasMovable(): Promise<boolean> {
    await this.hub.store.flushed();
    return (await this.#deadHandlers()).length + (await this.#delayedLists()).length + this.#jobs().length > 0;
  }

  /** Whether a handler's events may move. They stay if the handler can run only on this node. */
  #isMovable(id: string): boolean {
    const handler = this.hub.syncer.registry.handler(id);
    return handler === undefined || handler.nodes.some((node) => node !== LOCAL) || this.ports.isKept(handler.service);
  }

  #jobs(): Job[] {
    return [...Map.groupBy(this.hub.core.jobs(), ({ backlog }) => backlog.handler)]
      .flatMap(([handler, jobs]) => this.#isMovable(handler) ? jobs : [])
      .filter((job) => this.hub.bundled.peersAheadOf(job).length === 0);
  }

  async #deadHandlers(): Promise<string[]> {
    return (await this.hub.store.deadCounts()).map(({ handler }) => handler).filter((id) => this.#isMovable(id));
  }

  async #delayedLists(): Promise<string[]> {
    const lists = await this.hub.store.delayed("handlerLists") ?? [];
    return lists.filter((list) => list.split(",").some((id) => this.#isMovable(id)));
  }

  /** Chooses the receiving node, preferring the one that runs the most handlers. */
  async #chooseReceiver(): Promise<string> {
    const handlers = this.hub.syncer.registry.handlers();
    const rank = (node: string): number =>
      node === this.#receiver ? Infinity : handlers.filter(({ nodes }) => nodes.includes(node)).length;
    const remaining = new Set(this.#jobs().map(({ event }) => event)).size;
    const refusals: string[] = [];
    for (const node of (await this.ports.successors()).sort((a, b) => rank(b) - rank(a))) {
      try {
        await this.#send(node, "adopt", { id: null, events: [], remaining });
        return node;
      } catch (error) {
        refusals.push(toCellError(error).message);
      }
    }
    const message = refusals.join("; ") ||
      `no other node can take them: each is ${NOT_REACHABLE}, is drained, or does not manage this node`;
    throw new CellError("FAILED_PRECONDITION", message);
  }

  #timeoutMsOf(id: string): number {
    const variants = this.hub.syncer.registry.handler(id)?.variants ?? [];
    return Math.max(0, ...variants.map(({ options }) => options.timeoutMs ?? DEFAULT_TIMEOUT_MS));
  }

  /** Sends waiting jobs to `node` in pages, oldest first, and yields each job that has moved. */
  async *#moveWaiting(node: string, jobs: Job[]): AsyncGenerator<Job, void, void> {
    jobs.sort((a, b) => a.event.sequence - b.event.sequence);
    const queue = [...Map.groupBy(jobs, ({ event }) => event).values()];
    while (queue.length > 0) {
      let bytes = 0;
      const fitting = queue.slice(0, PAGE_ROWS_MAX).filter(([job]) => (bytes += job!.event.bytes) <= PAGE_BYTES_MAX);
      const page = queue.splice(0, fitting.length).map((jobs) => jobs.filter(({ state }) => state !== "over"));
      const events = page.filter((jobs) => jobs.length > 0).map((jobs) => this.#movedEvent(jobs));
      const sent = page.flat();
      const names = sent.map(({ event, backlog }) => `${event.sequence} ${backlog.handler}`);
      const id = Bun.SHA256.hash([this.#epoch, ...names].join(), "hex");
      for (const { backlog } of sent) this.#split.add(backlog.handler);
      await this.#send(node, "adopt", { id, events, remaining: events.length });
      this.hub.tell((core) => sent.forEach((job) => core.tracker.release(job)));
      yield* sent;
    }
  }

  async *#moveDelayed(node: string): AsyncGenerator<number, void, void> {
    const lists = await this.#delayedLists();
    // Stop after the initial number of events, so that the loop ends even if services keep publishing.
    for (let left = (await this.hub.store.totals()).delayed; left > 0;) {
      const rows = await this.hub.store.delayed("ofHandlers", lists) ?? [];
      if (rows.length === 0) return;
      // Mark the events as copied first: if the receiver's reply is lost, both nodes keep them.
      await this.hub.store.delayed("markCopied", rows.map(({ id }) => id));
      await this.#send(node, "adoptDelayed", rows);
      await this.hub.store.delayed("remove", rows.map(({ id }) => id));
      left -= rows.length;
      yield rows.length;
    }
  }

  async *#moveDead(node: string): AsyncGenerator<number, void, void> {
    await this.hub.store.flushed();
    const handlers = await this.#deadHandlers();
    for (let fromMs = 0; handlers.length > 0;) {
      const letters = await this.hub.store.earliestDead(handlers, null, fromMs);
      if (letters.length === 0) return;
      await this.#send(node, "adoptDead", letters);
      await this.hub.store.deleteDead(letters);
      fromMs = letters.at(-1)!.publishedAtMs;
      yield letters.length;
    }
  }

  #movedEvent(jobs: readonly Job[]): MovedEvent {
    const { sequence, id, publishedAtMs } = jobs[0]!.event;
    const payload = this.hub.store.payloadOf(sequence);
    if (payload === undefined) throw new CellError("DATA_LOSS", `the event ${id} cannot be read from the disk`);
    const moved = jobs.map(({ backlog: { handler }, key, keyRule, attempts, failures, state }) => (
      { handler, key, keyRule, attempts: attempts + Number(state === "sent"), failures }
    ));
    return { id, publishedAtMs, payload, jobs: moved };
  }

  async #send<Name extends keyof Questions>(node: string, question: Name, page: Questions[Name][0]): Promise<void> {
    for (let attempt = 1;; attempt++) {
      try {
        return void await requireAnswer(this.hub.syncer.link, node, question, page);
      } catch (error) {
        const { code, message, retryable } = toCellError(error);
        const isFinal = attempt === ATTEMPTS_MAX || !(retryable || code === "DEADLINE_EXCEEDED");
        if (isFinal) throw new CellError(code, `${this.#nameOf(node)} does not take them: ${message}`);
        await Bun.sleep(SECOND);
      }
    }
  }

  #nameOf(node: string): string {
    return this.hub.syncer.link?.nameOf(node) ?? node;
  }
}

/**
 * Returns the jobs that can move after a hand-over has waited for `waitedMs`: those that are neither running nor queued
 * behind a running job.
 */
function freeJobs(jobs: readonly Job[], waitedMs: number, timeoutMsOf: (handler: string) => number): Job[] {
  return [...Map.groupBy(jobs, ({ backlog }) => backlog.handler)].flatMap(([handler, own]) => {
    const running = own.filter(({ state }) => state === "sent");
    if (running.length === 0 || waitedMs > timeoutMsOf(handler) + OUTCOME_MS_MAX) return own;
    // Move nothing if the jobs' keys were derived by different rules, because it is then unknown which jobs must wait
    // for the running ones.
    if (own.some(({ keyRule }) => keyRule !== running[0]!.keyRule)) return [];
    const keys = new Set(running.map(({ key }) => key));
    return own.filter(({ key, state }) => key === null ? state !== "sent" : !keys.has(key));
  });
}
