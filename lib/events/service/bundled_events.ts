import { CellError, MINUTE, SECOND, sum, toCellError, withoutRepeats } from "../../base/mod.ts";
import { NODE_LIFETIME_MS } from "../../net/identity/mod.ts";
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
import { FarKeys } from "./far_keys.ts";
import type { HubParts } from "./hub_parts.ts";

/** The bytes of an encoded event beside its payload and its texts. */
const EVENT_OVERHEAD_BYTES = 110;
/** The pause before work that has failed, or that waits for a peer's handlers, is tried again. */
const AGAIN_MS = { link: 1 * SECOND, queue: 5 * SECOND, disk: 1 * MINUTE };

/**
 * Carries events to nodes that no link reaches. An export moves the waiting jobs of such a node's handlers into one
 * numbered stream for each handler, where they stay until the node has acknowledged them from its disk. The receiver
 * ignores repetitions, holds events at a gap, and delivers the others as if they had been handed over to it.
 *
 * Later events of a key go to no other node, and over no link, until the peer reports that it has run the numbered ones.
 * Otherwise a bundle that is still under way would bring earlier events after later ones. Other keys are not held. If a
 * link returns, the unacknowledged events are sent over it.
 */
export class BundledEvents {
  #streams: readonly StreamCounts[] = [];
  #isLoaded = false;
  /** The ids of the events that wait for an acknowledgement. */
  #ids = new Set<string>();
  #farKeys = new FarKeys([]);
  /** The sizes of the outgoing streams when `#ids` and `#farKeys` were read. */
  #pendingStamp = "[]";
  /** The jobs that have been numbered, and whose move may not be on disk yet. */
  #moving: { readonly job: Job; readonly peer: string }[] = [];
  /** The peers to which events are being sent over a link. */
  readonly #sending = new Set<string>();
  #working: Promise<void> = Promise.resolve();
  #isScheduled = false;
  #timer: Timer | undefined;
  #isClosed = false;
  readonly #logOnce = withoutRepeats((line) => this.log(line));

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
    this.#isLoaded = false;
    await this.#inTurn(() => this.#count()).catch((error: unknown) => this.#onFailure(error, AGAIN_MS.disk));
  }

  /** Whether an event may wait for an acknowledgement. Until the streams are read, every event may. */
  has(id: string): boolean {
    return !this.#isLoaded || this.#ids.has(id);
  }

  /** See `FarKeys.peersAheadOf`. */
  peersAheadOf(job: Job): string[] {
    return this.#farKeys.peersAheadOf(job);
  }

  /** Continues the streams after a change of the members. */
  refresh(): void {
    if ((this.#isLoaded && this.#streams.length === 0) || this.#isClosed || this.#isScheduled) return;
    this.#isScheduled = true;
    void this.#inTurn(async () => {
      this.#isScheduled = false;
      if (!this.#isLoaded || this.#moving.length > 0) await this.#count();
      for (const peer of this.#linkedPeers()) void this.#sendOverLink(peer);
      await this.#queueDue();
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
    this.hub.syncer.learnFromBundle(this.#link.selfId, peer, handlers);
  }

  async acknowledgementsFor(peer: string): Promise<Acknowledgement[]> {
    const hasAny = this.#streams.some((stream) => stream.peer === peer);
    return hasAny ? await this.hub.store.bundled("acknowledgements", peer) : [];
  }

  /** See `BundledTable.acknowledge`. */
  acknowledge(peer: string, acknowledgements: readonly Acknowledgement[], seen: number): Promise<number> {
    return this.#inTurn(async () => {
      if (!this.#streams.some((stream) => stream.peer === peer)) return 0;
      const count = await this.hub.store.bundled("acknowledge", peer, acknowledgements, seen);
      await this.#count();
      return count;
    });
  }

  /** See `BundledTable.drop`. */
  drop(id: string): Promise<string[]> {
    return this.#inTurn(async () => {
      if (this.#streams.length === 0) return [];
      const handlers = await this.hub.store.bundled("drop", id);
      await this.#count();
      return handlers;
    });
  }

  /** Deletes the events of the handlers that are meant, and returns their count. */
  purge(isMeant: (handler: string) => boolean): Promise<number> {
    return this.#inTurn(async () => {
      let count = 0;
      for (const handler of new Set(this.#streams.map(({ handler }) => handler).filter(isMeant))) {
        count += await this.hub.store.bundled("purge", handler);
      }
      await this.#count();
      return count;
    });
  }

  /**
   * Numbers the waiting events whose handlers run only on `peer`, or on the nodes that it `reaches`. Returns all events
   * that the peer has not acknowledged, the most urgent first: those that are not under way, and then by priority.
   */
  outgoing(peer: string, reaches: readonly string[]): Promise<OutgoingHead[]> {
    return this.#inTurn(async () => {
      const { hub } = this;
      if (!this.#isLoaded) await this.#count();
      if (this.#jobsFor(peer, reaches).length > 0) {
        await hub.store.bundled("create");
        for (const job of this.#jobsFor(peer, reaches)) {
          this.#moving.push({ job, peer });
          this.#remember(job, peer);
          hub.tell((core) => core.tracker.moveToBundles(job, peer));
        }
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
    await this.hub.store.bundled("create");
    const count = await this.hub.store.bundled("receive", peer, events);
    await this.#inTurn(() => this.#count());
    this.refresh();
    return count;
  }

  /** Takes numbered events over a link. */
  async answer(peer: string, events: readonly NumberedEvent[]): Promise<Questions["numbered"][1]> {
    await this.receive(peer, events);
    return await this.acknowledgementsFor(peer);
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
  #jobsFor(peer: string, reaches: readonly string[]): Job[] {
    const targets = [peer, ...reaches];
    const reachable = new Set([LOCAL, ...this.#link.liveMembers().map(({ id }) => id)]);
    const outgoing = this.#streams.filter(({ direction }) => direction === "out");
    let count = sum(outgoing.map(({ events }) => events));
    let bytes = sum(outgoing.map((stream) => stream.bytes));
    // Once a job of a handler has to stay, its later ones stay too, or they would overtake it.
    const blocked = new Set<string>();
    return this.hub.core.jobs().sort((a, b) => a.event.sequence - b.event.sequence).filter(
      (job) => {
        const { backlog, event, state } = job;
        if (this.peersAheadOf(job).some((other) => other !== peer)) return false;
        const nodes = this.hub.syncer.registry.handler(backlog.handler)?.nodes ?? [];
        if (nodes.some((node) => reachable.has(node)) || !nodes.some((node) => targets.includes(node))) return false;
        const isFull = ++count > WAITING_EVENTS_MAX || (bytes += event.bytes) > WAITING_BYTES_MAX;
        if (isFull || state === "sent" || state === "new") blocked.add(backlog.handler);
        return !blocked.has(backlog.handler);
      },
    );
  }

  /**
   * Moves the events that have arrived into the queues of their handlers, takes back those for removed nodes, and forgets
   * unused streams.
   */
  async #queueDue(): Promise<void> {
    const link = this.cluster.link();
    const members = typeof link === "string" ? undefined : link.memberIds();
    const mayReturn = link === "away" || this.cluster.hasLeft?.();
    const gone = mayReturn ? [] : this.#streams.map(({ peer }) => peer).filter((peer) => !members?.has(peer));
    // A stream detects repeated bundles, and those are refused once the certificate in them has expired.
    const unusedBeforeMs = Date.now() - NODE_LIFETIME_MS;
    const affected = this.#streams.filter(({ direction, peer, events, keys, usedAtMs }) =>
      events + keys === 0 ? usedAtMs < unusedBeforeMs : direction === "in" || gone.includes(peer)
    );
    if (affected.length === 0) return;
    for (const peer of new Set(affected.map(({ peer }) => peer))) {
      await this.#queueDueOf(peer, gone.includes(peer)).catch((error: unknown) =>
        this.#onFailure(error, AGAIN_MS.queue)
      );
    }
    await this.hub.store.flushed();
    await this.hub.store.bundled("prune", gone, unusedBeforeMs);
    await this.#count();
  }

  async #queueDueOf(peer: string, isGone: boolean): Promise<void> {
    const { hub } = this;
    const publisher = `the node ${hub.syncer.link?.nameOf(peer) ?? peer}`;
    for (let due; (due = await hub.store.bundled("due", peer, isGone, PAGE_ROWS_MAX, PAGE_BYTES_MAX)).length > 0;) {
      await hub.addAll(due.map(({ row, handler, id, key, keyRule, publishedAtMs, payload }) => {
        const jobs = [{ handler, key, keyRule }];
        return { id, publishedAtMs, payload, jobs, publisher, isRevived: false, isAdopted: true, bundledRow: row };
      }));
    }
  }

  /** The reachable peers that have not acknowledged, or not run, all numbered events. */
  #linkedPeers(): Set<string> {
    const live = new Set(this.hub.syncer.link?.liveMembers().map(({ id }) => id));
    const open = this.#streams.filter(({ direction, events, keys }) => direction === "out" && events + keys > 0);
    return live.intersection(new Set(open.map(({ peer }) => peer)));
  }

  /** Sends a peer its events. This takes no turn while it waits, so that a silent peer delays nothing else. */
  async #sendOverLink(peer: string): Promise<void> {
    if (this.#sending.has(peer)) return;
    this.#sending.add(peer);
    try {
      const heads = await this.hub.store.bundled("outgoing", peer);
      let acknowledgements: Acknowledgement[];
      do {
        const events = await this.send(peer, takePage(heads, PAGE_BYTES_MAX), 0);
        acknowledgements = await requireAnswer(this.hub.syncer.link, peer, "numbered", events);
      } while (heads.length > 0);
      await this.acknowledge(peer, acknowledgements, 0);
      if (this.#linkedPeers().has(peer)) this.#refreshAfter(AGAIN_MS.link);
    } catch (error) {
      this.#onFailure(error, AGAIN_MS.link);
    } finally {
      this.#sending.delete(peer);
    }
  }

  /** Reads the streams, and their ids and keys if those have changed. Call it in turn. */
  async #count(): Promise<void> {
    const { hub } = this;
    const wasMoving = this.#moving.length > 0;
    this.#moving = this.#moving.filter(({ job }) => job.backlog.jobs.has(job));
    if (this.#moving.length > 0) this.#refreshAfter(AGAIN_MS.queue);
    this.#streams = await hub.store.bundledCounts();
    const outgoing = this.#streams.filter(({ direction }) => direction === "out");
    const stamp = JSON.stringify(outgoing.map(({ last, events, keys }) => [last, events, keys]));
    if (wasMoving || stamp !== this.#pendingStamp) {
      const { ids, keys } = await hub.store.bundled("pending");
      this.#pendingStamp = stamp;
      this.#ids = new Set(ids);
      this.#farKeys = new FarKeys(keys);
      for (const { job, peer } of this.#moving) this.#remember(job, peer);
      hub.tell((core) => core.tracker.holdBehindFarNodes((job) => this.peersAheadOf(job).length > 0));
    }
    this.#isLoaded = true;
  }

  #remember({ event, backlog: { handler }, key, keyRule }: Job, peer: string): void {
    this.#ids.add(event.id);
    if (key !== null) this.#farKeys.add({ peer, handler, keyRule, key });
  }

  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#working.then(work);
    // The caller gets the error. The next turn only waits for the end.
    this.#working = Promise.allSettled([result]).then(() => {});
    return result;
  }

  #onFailure(error: unknown, againMs: number): void {
    if (!this.#isClosed) this.#logOnce(`warn: events of bundles: ${toCellError(error).message}`);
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
