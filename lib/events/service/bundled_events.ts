import { CellError, MINUTE, SECOND, sum, toCellError } from "../../base/mod.ts";
import { LEVELS } from "../../schema/mod.ts";
import { type Job, LOCAL, type SyncMessage, WAITING_BYTES_MAX, WAITING_EVENTS_MAX } from "../core/mod.ts";
import { type EventCluster, type Questions, requireAnswer } from "../peers/mod.ts";
import {
  type Acknowledgement,
  type NumberedEvent,
  type OutgoingHead,
  PAGE_BYTES_MAX,
  PAGE_ROWS_MAX,
  type StreamCounts,
} from "../storage/mod.ts";
import type { HubParts } from "./hub_parts.ts";

/** The bytes of an encoded event beside its payload and its texts. */
const EVENT_OVERHEAD_BYTES = 110;
/** The pause before work that has failed, or that waits for a peer's handlers, is tried again. */
const AGAIN_MS = { link: 1 * SECOND, disk: 1 * MINUTE };

/**
 * Carries events to nodes that no link reaches. An export moves the waiting jobs of such a node's handlers into one
 * numbered stream for each handler, where they stay until the node has acknowledged them from its disk. The receiver
 * ignores repetitions, holds events at a gap, and delivers the others as if they had been handed over to it.
 *
 * If a link returns, the streams go on over it, and the handlers' newer events wait until the peer has run the numbered
 * ones. Otherwise a bundle that is still under way would bring earlier events after later ones.
 */
export class BundledEvents {
  #streams: readonly StreamCounts[] = [];
  #working: Promise<void> = Promise.resolve();
  #isScheduled = false;
  #timer: Timer | undefined;
  #isClosed = false;
  #lastProblem = "";

  constructor(
    private readonly hub: HubParts,
    private readonly cluster: EventCluster,
    private readonly log: (line: string) => void,
  ) {}

  /** The streams as of their last change. */
  get streams(): readonly StreamCounts[] {
    return this.#streams;
  }

  /** Reads the streams. Call it before the first delivery, which may have to wait for them. */
  async load(): Promise<void> {
    await this.#count().catch((error: unknown) => this.#onFailure(error, AGAIN_MS.disk));
  }

  /** Continues the streams after a change of the members. */
  refresh(): void {
    if (this.#streams.length === 0 || this.#isClosed) return;
    this.#pauseLinked();
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    void this.#inTurn(async () => {
      this.#isScheduled = false;
      await this.#queueDue();
      await this.#continueOverLinks().catch((error: unknown) => this.#onFailure(error, AGAIN_MS.link));
    }).catch((error: unknown) => this.#onFailure(error, AGAIN_MS.disk));
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }

  /** Returns the declarations of handlers that a peer lacks, given the versions that it had last. */
  handlersFor(versions: SyncMessage["versions"]): SyncMessage {
    return this.hub.syncer.registry.syncMessage(this.#link.selfId, { versions, declarations: [] });
  }

  learnHandlers(peer: string, handlers: SyncMessage): void {
    this.hub.syncer.registry.learn(this.#link.selfId, peer, handlers);
    this.hub.syncer.refresh();
  }

  async acknowledgementsFor(peer: string): Promise<Acknowledgement[]> {
    const hasAny = this.#streams.some((stream) => stream.peer === peer);
    return hasAny ? await this.hub.store.bundled("acknowledgements", peer) : [];
  }

  /** See `BundledTable.acknowledge`. */
  acknowledge(peer: string, acknowledgements: readonly Acknowledgement[], seen: number): Promise<number> {
    return this.#inTurn(() => this.#acknowledge(peer, acknowledgements, seen));
  }

  /**
   * Numbers the waiting events whose handlers run only on `peer`, or on the nodes that it `reaches`. Returns all events
   * that the peer has not acknowledged, the most urgent first: those that are not under way, and then by priority.
   */
  outgoing(peer: string, reaches: readonly string[]): Promise<OutgoingHead[]> {
    return this.#inTurn(async () => {
      const { hub } = this;
      if (this.#jobsFor([peer, ...reaches]).length > 0) {
        await hub.store.bundled("create");
        hub.tell((core) => this.#jobsFor([peer, ...reaches]).forEach((job) => core.moveToBundles(job, peer)));
        await hub.store.flushed();
        await this.#count();
      }
      if (!this.#streams.some((stream) => stream.peer === peer)) return [];
      const levelOf = ({ handler }: OutgoingHead): number =>
        LEVELS.indexOf(hub.syncer.registry.handler(handler)?.options.priority ?? "medium");
      return (await hub.store.bundled("outgoing", peer))
        .map((head) => ({ ...head, bytes: head.bytes + EVENT_OVERHEAD_BYTES }))
        .sort((a, b) => Math.sign(a.sentIn) - Math.sign(b.sentIn) || levelOf(b) - levelOf(a) || a.sentIn - b.sentIn);
    });
  }

  /** See `BundledTable.send`. */
  async send(peer: string, heads: readonly OutgoingHead[], bundle: number): Promise<NumberedEvent[]> {
    const events = await this.hub.store.bundled("send", peer, heads.map(({ row }) => row), bundle);
    return events.sort((a, b) => a.number - b.number);
  }

  /** Stores a peer's events, and starts those that no gap holds back. Returns how many were new. */
  async receive(peer: string, events: readonly NumberedEvent[]): Promise<number> {
    // This does not wait for its turn: two nodes that send to each other over a link would wait forever.
    await this.hub.store.bundled("create");
    const count = await this.hub.store.bundled("receive", peer, events);
    await this.#count();
    this.refresh();
    return count;
  }

  /** Takes numbered events over a link. */
  async answer(peer: string, events: readonly NumberedEvent[]): Promise<Questions["numbered"][1]> {
    await this.receive(peer, events);
    const acknowledgements = await this.acknowledgementsFor(peer);
    const unqueued = (await this.hub.store.bundled("counts")).filter((one) => one.direction === "in" && one.events > 0);
    const adopted = this.hub.core.jobs().filter(({ event }) => event.sequence < 0).map(({ backlog }) => backlog);
    return { acknowledgements, unfinished: [...new Set([...unqueued, ...adopted].map(({ handler }) => handler))] };
  }

  /** The number of events that a gap holds back, of all peers. */
  async heldCount(): Promise<number> {
    await this.#working;
    return sum(this.#streams.filter(({ direction }) => direction === "in").map(({ events }) => events));
  }

  get #link(): NonNullable<HubParts["syncer"]["link"]> {
    const { link } = this.hub.syncer;
    if (link === undefined) throw new CellError("UNAVAILABLE", "the network of this node is off");
    return link;
  }

  /** Returns the jobs to number, oldest first, within the limits of waiting events. */
  #jobsFor(targets: readonly string[]): Job[] {
    const reachable = new Set([LOCAL, ...this.#link.liveMembers().map(({ id }) => id)]);
    const outgoing = this.#streams.filter(({ direction }) => direction === "out");
    let count = sum(outgoing.map(({ events }) => events));
    let bytes = sum(outgoing.map((stream) => stream.bytes));
    // Once a job of a handler has to stay, its later ones stay too, or they would overtake it.
    const blocked = new Set<string>();
    return this.hub.core.jobs().sort((a, b) => a.event.sequence - b.event.sequence).filter(
      ({ backlog, event, state }) => {
        const nodes = this.hub.syncer.registry.handler(backlog.handler)?.nodes ?? [];
        if (nodes.some((node) => reachable.has(node)) || !nodes.some((node) => targets.includes(node))) return false;
        const isFull = ++count > WAITING_EVENTS_MAX || (bytes += event.bytes) > WAITING_BYTES_MAX;
        if (isFull || state === "sent" || state === "new") blocked.add(backlog.handler);
        return !blocked.has(backlog.handler);
      },
    );
  }

  async #acknowledge(peer: string, acknowledgements: readonly Acknowledgement[], seen: number): Promise<number> {
    if (!this.#streams.some((stream) => stream.peer === peer)) return 0;
    const count = await this.hub.store.bundled("acknowledge", peer, acknowledgements, seen);
    await this.#count();
    return count;
  }

  /** Moves the events that have arrived into the queues of their handlers, and takes back those for removed nodes. */
  async #queueDue(): Promise<void> {
    const { hub } = this;
    const link = this.cluster.link();
    const members = typeof link === "string" ? undefined : link.memberIds();
    const gone = link === "away" ? [] : this.#streams.map(({ peer }) => peer).filter((peer) => !members?.has(peer));
    if (
      !this.#streams.some(({ direction, peer, events }) => events > 0 && (direction === "in" || gone.includes(peer)))
    ) {
      return;
    }
    try {
      for (let due; (due = await hub.store.bundled("due", gone, PAGE_ROWS_MAX, PAGE_BYTES_MAX)).length > 0;) {
        const ids = new Set<string>();
        await hub.addAll(due.map(({ row, handler, id, key, keyRule, publishedAtMs, payload }) => {
          // An event has one row for each handler. The core would take the second for a repetition.
          const isRevived = ids.has(id) || hub.core.has(id);
          ids.add(id);
          const jobs = [{ handler, key, keyRule }];
          return { id, publishedAtMs, payload, jobs, isRevived, isAdopted: true, bundledRow: row };
        }));
      }
    } finally {
      await hub.store.flushed();
      await this.#count();
    }
  }

  /** The outgoing streams whose peer is reachable, and may not have run all of their events. */
  #linked(): StreamCounts[] {
    const live = new Set(this.hub.syncer.link?.liveMembers().map(({ id }) => id));
    return this.#streams.filter(({ direction, peer, isOpen }) => direction === "out" && isOpen && live.has(peer));
  }

  #pauseLinked(): void {
    const handlers = new Set(this.#linked().map(({ handler }) => handler));
    this.hub.tell((core) => core.setPaused(handlers, "bundles"));
  }

  async #continueOverLinks(): Promise<void> {
    const { store } = this.hub;
    for (const [peer, streams] of Map.groupBy(this.#linked(), ({ peer }) => peer)) {
      const heads = await store.bundled("outgoing", peer);
      let unfinished: readonly string[];
      do {
        const events = await this.send(peer, takePage(heads, PAGE_BYTES_MAX), 0);
        const answer = await requireAnswer(this.hub.syncer.link, peer, "numbered", events);
        await this.#acknowledge(peer, answer.acknowledgements, 0);
        unfinished = answer.unfinished;
      } while (heads.length > 0);
      for (const { handler } of streams) if (!unfinished.includes(handler)) await store.bundled("close", peer, handler);
      await this.#count();
    }
    if (this.#linked().length > 0) this.#refreshAfter(AGAIN_MS.link);
  }

  async #count(): Promise<void> {
    this.#streams = await this.hub.store.bundledCounts();
    if (this.#streams.length > 0) this.#pauseLinked();
  }

  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#working.then(work);
    // The caller gets the error. The next turn only waits for the end.
    this.#working = Promise.allSettled([result]).then(() => {});
    return result;
  }

  #onFailure(error: unknown, againMs: number): void {
    const { message } = toCellError(error);
    if (message !== this.#lastProblem && !this.#isClosed) this.log(`warn: events of bundles: ${message}`);
    this.#lastProblem = message;
    this.#refreshAfter(againMs);
  }

  #refreshAfter(delayMs: number): void {
    clearTimeout(this.#timer);
    if (!this.#isClosed) this.#timer = setTimeout(() => this.refresh(), delayMs).unref();
  }
}

/** Removes the first events from `heads` that fit into a page of `bytesMax`, and returns them. */
export function takePage(heads: OutgoingHead[], bytesMax: number): OutgoingHead[] {
  let bytes = 0;
  const limit = Math.min(bytesMax, PAGE_BYTES_MAX);
  return heads.splice(0, heads.slice(0, PAGE_ROWS_MAX).filter((head) => (bytes += head.bytes) <= limit).length);
}
