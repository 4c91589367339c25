import { CellError, MS, SECOND, toCellError } from "../../base/mod.ts";
import type { HandOverResult } from "../../service/agent_api/mod.ts";
import { type Job, LOCAL } from "../core/mod.ts";
import { type MovedEvent, type Questions, requireAnswer } from "../peers/mod.ts";
import { PAGE_BYTES_MAX, PAGE_ROWS_MAX } from "../storage/mod.ts";
import type { EventHub } from "./event_hub.ts";

/** Running events have this long to end. Then they move too, and run a second time. */
const RUNNING_MS_MAX = 10 * SECOND;
const POLL_MS = 100 * MS;
/** Each further round moves the events that were published during the one before. */
const ROUNDS_MAX = 10;
/** A page is sent this often while the other node does not answer. */
const ATTEMPTS_MAX = 3;

/** The cluster, as a hand-over needs it. */
export interface HandOverPorts {
  /** The live members that may get this node's events: they are its managers, and are not drained. */
  successors(): Promise<string[]>;
  /** Whether the cluster keeps a service, so that it can start on another node. */
  isKept(service: string): boolean;
}

/**
 * Moves this node's waiting events, delayed events and dead letters to one other node, whose `EventAdopter` takes them.
 *
 * The sender delivers nothing meanwhile, and sends its events in their order. It deletes a page only after the receiver has it on
 * disk, so a crash can repeat events and loses none. The receiver ignores a job that it has already. A node takes nothing while
 * it sends: otherwise two nodes could each delete a job because the other has it.
 */
export class EventHandOver {
  #running: Promise<HandOverResult> | undefined;
  /** The receiver of the last hand-over. One that goes on after a failure prefers it, to keep each key on one node. */
  #receiver: string | undefined;

  constructor(private readonly hub: EventHub, private readonly ports: HandOverPorts) {}

  /** Joins a hand-over that is running. Throws if this node's events cannot be read. */
  run(): Promise<HandOverResult> {
    return this.#running ??= this.#run().finally(() => this.#running = undefined);
  }

  get isRunning(): boolean {
    return this.#running !== undefined;
  }

  async #run(): Promise<HandOverResult> {
    const { hub } = this;
    hub.store.assertLoaded();
    const moved = { waiting: 0, delayed: 0, dead: 0 };
    let to: string | null = null;
    let problem: string | null = null;
    try {
      await hub.store.flushed();
      if (this.#jobs().length + (await this.#deadHandlers()).length + (await this.#delayedLists()).length > 0) {
        const node = this.#receiver = await this.#chooseReceiver();
        to = this.#nameOf(node);
        hub.tell((core) => core.setPaused(true));
        await this.#untilNoneRuns();
        await hub.delayed.whilePaused(async () => {
          for await (const count of this.#moveWaiting(node)) moved.waiting += count;
          for await (const count of this.#moveDelayed(node)) moved.delayed += count;
        });
        for await (const count of this.#moveDead(node)) moved.dead += count;
      }
    } catch (error) {
      problem = toCellError(error).message;
    } finally {
      hub.tell((core) => core.setPaused(false));
    }
    await hub.store.flushed();
    await hub.reporter.flush();
    return { to, moved, left: await hub.store.totals(), problem };
  }

  /** The events of a handler that can run only on this node stay with it. */
  #isMovable(id: string): boolean {
    const handler = this.hub.syncer.registry.handler(id);
    return handler === undefined || handler.nodes.some((node) => node !== LOCAL) || this.ports.isKept(handler.service);
  }

  #jobs(): Job[] {
    return [...Map.groupBy(this.hub.core.jobs(), ({ backlog }) => backlog.handler)]
      .flatMap(([handler, jobs]) => this.#isMovable(handler) ? jobs : []);
  }

  async #deadHandlers(): Promise<string[]> {
    return (await this.hub.store.deadCounts()).map(({ handler }) => handler).filter((id) => this.#isMovable(id));
  }

  async #delayedLists(): Promise<string[]> {
    const lists = await this.hub.store.delayed("handlerLists") ?? [];
    return lists.filter((list) => list.split(",").some((id) => this.#isMovable(id)));
  }

  /** Prefers the node that runs the most handlers. */
  async #chooseReceiver(): Promise<string> {
    const handlers = this.hub.syncer.registry.handlers();
    const rank = (node: string): number =>
      node === this.#receiver ? Infinity : handlers.filter(({ nodes }) => nodes.includes(node)).length;
    const remaining = new Set(this.#jobs().map(({ event }) => event)).size;
    const refusals: string[] = [];
    for (const node of (await this.ports.successors()).sort((a, b) => rank(b) - rank(a))) {
      try {
        await this.#send(node, "adopt", { events: [], remaining });
        return node;
      } catch (error) {
        refusals.push(toCellError(error).message);
      }
    }
    const message = refusals.join("; ") || "all other nodes are off, drained, or no managers of this one";
    throw new CellError("FAILED_PRECONDITION", message);
  }

  async #untilNoneRuns(): Promise<void> {
    const running = this.#jobs().filter(({ state }) => state === "sent");
    const endMs = performance.now() + RUNNING_MS_MAX;
    while (running.some(({ state }) => state === "sent") && performance.now() < endMs) await Bun.sleep(POLL_MS);
  }

  /** Yields the number of events in each page that has moved. */
  async *#moveWaiting(node: string): AsyncGenerator<number, void, void> {
    for (let round = 0; round < ROUNDS_MAX; round++) {
      const jobs = this.#jobs().sort((a, b) => a.event.sequence - b.event.sequence);
      const queue = [...Map.groupBy(jobs, ({ event }) => event).values()];
      if (queue.length === 0) return;
      while (queue.length > 0) {
        let bytes = 0;
        const fitting = queue.slice(0, PAGE_ROWS_MAX).filter(([job]) => (bytes += job!.event.bytes) <= PAGE_BYTES_MAX);
        const page = queue.splice(0, fitting.length).map((jobs) => jobs.filter(({ state }) => state !== "over"));
        const events = page.filter((jobs) => jobs.length > 0).map((jobs) => this.#movedEvent(jobs));
        await this.#send(node, "adopt", { events, remaining: events.length });
        this.hub.tell((core) => page.flat().forEach((job) => core.release(job)));
        yield events.length;
      }
    }
  }

  async *#moveDelayed(node: string): AsyncGenerator<number, void, void> {
    const lists = await this.#delayedLists();
    // The bound ends the loop on a node that keeps publishing.
    for (let left = (await this.hub.store.totals()).delayed; left > 0;) {
      const rows = await this.hub.store.delayed("ofHandlers", lists) ?? [];
      if (rows.length === 0) return;
      await this.#send(node, "adoptDelayed", rows);
      await this.hub.store.delayed("remove", rows.map(({ id }) => id));
      left -= rows.length;
      yield rows.length;
    }
  }

  async *#moveDead(node: string): AsyncGenerator<number, void, void> {
    await this.hub.store.flushed();
    const handlers = await this.#deadHandlers();
    for (;;) {
      const letters = await this.hub.store.earliestDead(handlers, null);
      if (letters.length === 0) return;
      await this.#send(node, "adoptDead", letters);
      await this.hub.store.deleteDead(letters);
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
