import { CellError, DeadlineTimer, KeyedMutex, MS, SECOND, toCellError } from "../../base/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import { unknownCodec } from "../../schema/mod.ts";
import type { OutgoingDelayedEvent, PublishOutcome } from "../../service/agent_api/mod.ts";
import { assertPublishable, handlerParts, jobsFor, type NewEvent } from "../core/mod.ts";
import { askPeer, type EventCluster } from "../peers/mod.ts";
import { CLOCK_SET_MS } from "../schedule_core/mod.ts";
import {
  type ArrivingRow,
  COMPARED_MAX,
  type Comparison,
  DELAYED_EVENTS_MAX,
  type DelayedHead,
  type DelayedRow,
  type Superseded,
} from "../storage/mod.ts";
import type { BacklogReporter } from "./backlog_reporter.ts";
import type { HubParts } from "./hub_parts.ts";
import { permittedJobs } from "./event_audience.ts";

/** The retry delay for due events that the node could not accept. */
const AGAIN_MS = 1 * SECOND;
/**
 * The timeout for a member's comparison of delayed events, so that a slow member does not hold up this node's events.
 */
const COMPARE_MS_MAX = 500 * MS;
/**
 * How long a newly started node waits for absent members before it delivers delayed events that they may also have.
 * They may have delivered those events while this node was down.
 */
const REJOIN_MS = 15 * SECOND;
const ANY_VALUE = unknownCodec("event");

/**
 * Keeps delayed events on disk, with one timer for the earliest. A due event is released as an ordinary event; only
 * then are its handlers and its position in the order of its key determined.
 *
 * Another node may store an event with the same key or, after a failover, the same event. So nodes compare an event
 * that has a key when it is published, and an event that has a key or copies when it is due.
 */
export class DelayedEvents {
  readonly #timer = new DeadlineTimer(() => performance.now(), () => this.#onTimer());
  /** Keeps a delayed event from being dropped while it is being turned into an ordinary event. */
  readonly #mutex = new KeyedMutex();
  /** A wall-clock time before which no stored event is due. */
  #nextDueMs = 0;
  readonly #startMs = performance.now();
  /** Maps each publisher whose due events must wait to the end of that wait, on the monotonic clock. */
  readonly #heldUntilMs = new Map<string, number>();
  #informed: Promise<void> | undefined;
  #isReleasing = false;
  #isPaused = false;
  #lastProblem = "";

  constructor(
    private readonly hub: HubParts & { readonly reporter: BacklogReporter },
    private readonly cluster: EventCluster,
    private readonly log: (line: string) => void,
  ) {}

  begin(): void {
    this.#expect(0);
  }

  close(): void {
    this.#timer.stop();
  }

  /** See `EventsApi.delayEvents`. */
  async publish(events: readonly OutgoingDelayedEvent[], publisher: string): Promise<PublishOutcome[]> {
    const rows: ArrivingRow[] = [];
    const outcomes = events.map((one): PublishOutcome => {
      try {
        assertDelayable(one);
        const handlers = this.#jobsOf(one, publisher).map(({ handler }) => handler);
        const { journal, ...event } = one;
        const { publishedAtMs = Date.now(), isReplay = false } = journal ?? {};
        if (!isReplay) assertClockSet(publishedAtMs);
        this.hub.store.assertRoomForDead();
        const origin = { publishedAtMs, publisher, hasCopies: journal !== undefined, isNew: !isReplay };
        const row = { ...event, ...origin, handlers: handlers.join() };
        if (!this.hub.core.tracker.has(one.id)) rows.push(row);
        return { handlers: handlers.map((id) => handlerParts(id).handler), error: null };
      } catch (error) {
        return refusal(one, toCellError(error));
      }
    });
    const refused = new Set(await this.hub.store.delayed("put", rows));
    this.hub.reporter.schedule();
    this.#expect(rows.reduce((first, { dueAtMs }) => Math.min(first, dueAtMs), Infinity));
    await this.#announce(rows.filter(({ id, key }) => key !== null && !refused.has(id)));
    return events.map((one, index) => refused.has(one.id) ? refusal(one, fullError()) : outcomes[index]!);
  }

  /** Cancels a delayed event, and returns its handlers. */
  async drop(id: string): Promise<string[]> {
    return await this.#mutex.run("", () => this.hub.store.delayed("drop", id)) ?? [];
  }

  /** Drops all events of these names, and returns their number. */
  async dropNamed(events: string[]): Promise<number> {
    return await this.#mutex.run("", () => this.hub.store.delayed("dropNamed", events)) ?? 0;
  }

  /**
   * Runs `move`, which hands events over to another node. Meanwhile no delayed event is delivered, and other nodes'
   * checks for duplicates get an empty reply, because the requester may have just received the same events.
   */
  whilePaused(move: () => Promise<void>): Promise<void> {
    return this.#mutex.run("", () => {
      this.#isPaused = true;
      return move().finally(() => this.#isPaused = false);
    });
  }

  /** See `DelayedTable.compare`. */
  async answer(comparison: Comparison): Promise<Superseded[]> {
    if (this.#isPaused) return [];
    return await this.hub.store.delayed("compare", comparison) ?? [];
  }

  /**
   * Sends newly stored delayed events to the other nodes, which delete their older events with the same keys. An event
   * replayed from a journal may turn out to be the older one, and is then cancelled here.
   */
  async #announce(rows: readonly ArrivingRow[]): Promise<void> {
    const { store } = this.hub;
    const { superseded } = await this.#compare(rows, () => "both");
    if (superseded.length === 0) return;
    const newIds = new Set(rows.filter(({ isNew }) => isNew).map(({ id }) => id));
    await store.delayed("cancel", superseded.map(({ id }) => id).filter((id) => !newIds.has(id)));
    // Another node's event can supersede a newly published one only if that node's clock is ahead, so date the new
    // event just after it and compare again. If new events simply won, two simultaneous ones would delete each other.
    await this.#compare(
      await store.delayed("postdate", superseded.filter(({ id }) => newIds.has(id))) ?? [],
      () => "both",
    );
  }

  #expect(dueAtMs: number): void {
    this.#nextDueMs = Math.min(this.#nextDueMs, dueAtMs);
    if (this.#nextDueMs === Infinity) return;
    outsideCalls(() => this.#timer.setFor(performance.now() + this.#nextDueMs - Date.now()));
  }

  #onTimer(): void {
    if (this.#isReleasing) return;
    if (Date.now() < this.#nextDueMs) return this.#expect(Infinity);
    this.#isReleasing = true;
    this.#nextDueMs = Infinity;
    void this.#mutex.run("", () => this.#releaseDue()).catch((error) => {
      this.#warn(error);
      return Date.now() + AGAIN_MS;
    }).then((nextDueMs) => {
      this.#isReleasing = false;
      this.#expect(nextDueMs);
    });
  }

  /** Turns one page of due delayed events into ordinary events, and returns when the next one is due. */
  async #releaseDue(): Promise<number> {
    const { store, syncer } = this.hub;
    const held = this.#heldUntilMs;
    for (const [publisher, untilMs] of held) if (untilMs <= performance.now()) held.delete(publisher);
    const rows = await store.delayed("due", Date.now(), [...held.keys()]) ?? [];
    if (rows.length > 0) {
      // Sync with the members once first: a newly started agent does not know them or their handlers yet.
      await (this.#informed ??= syncer.spread());
      await this.#releaseAll(await this.#claim(rows));
    }
    if (held.size === 0) this.#lastProblem = "";
    const nextDueMs = await store.delayed("nextDueMs", [...held.keys()]) ?? Infinity;
    return Math.min(nextDueMs, Date.now() + Math.min(...held.values()) - performance.now());
  }

  /** Deletes the due events that other nodes supersede, and returns the rest. */
  async #claim(rows: DelayedRow[]): Promise<DelayedRow[]> {
    const shared = rows.filter(({ key, hasCopies }) => key !== null || hasCopies);
    if (shared.length === 0) return rows;
    const { superseded, isComplete } = await this.#compare(
      shared,
      (self, other) => self < other ? "asker" : "answerer",
    );
    if (!isComplete && performance.now() < this.#startMs + REJOIN_MS) {
      for (const { publisher, hasCopies } of shared) if (hasCopies) this.#hold(publisher);
    }
    await this.hub.store.delayed("remove", superseded.map(({ id }) => id));
    // Another node may have claimed some events meanwhile.
    const left = new Set(await this.hub.store.delayed("among", rows.map(({ id }) => id)));
    return rows.filter(({ id }) => left.has(id));
  }

  /**
   * Releases due events. If one is refused, the later events of the same publisher wait; other publishers are
   * unaffected.
   */
  async #releaseAll(rows: readonly DelayedRow[]): Promise<void> {
    const released: string[] = [];
    await Promise.all(rows.map(async (row) => {
      if (this.#heldUntilMs.has(row.publisher)) return;
      const write = this.#release(row);
      if (Bun.peek.status(write) === "rejected") this.#hold(row.publisher);
      try {
        await write;
        released.push(row.id);
      } catch (error) {
        this.#hold(row.publisher);
        this.#warn(error);
      }
    }));
    await this.hub.store.delayed("remove", released);
  }

  #hold(publisher: string): void {
    this.#heldUntilMs.set(publisher, performance.now() + AGAIN_MS);
  }

  #warn(error: unknown): void {
    const { code, message } = toCellError(error);
    if (code !== this.#lastProblem) this.log(`warn: delayed events have to wait: ${message}`);
    this.#lastProblem = code;
  }

  #release(row: DelayedRow): Promise<void> {
    const { id, dueAtMs, payload, handlers, publisher } = row;
    const current = [...this.#jobsOf(row, publisher), ...this.#formerJobsOf(row)];
    // If all its handlers are gone, the event gets jobs for its original handlers, which end as dead letters.
    const jobs = current.length > 0 ? current : handlers.split(",")
      .filter((handler) => this.hub.syncer.registry.handler(handler) === undefined)
      .map((handler) => ({ handler, key: null, keyRule: "" }));
    const publishedAtMs = Math.max(dueAtMs, row.publishedAtMs);
    if (jobs.length === 0) return Promise.resolve();
    return this.hub.add({ id, publishedAtMs, payload, jobs, isRevived: false, publisher });
  }

  /** The jobs for those of an event's original handlers that only the cluster has which this node has left. */
  #formerJobsOf({ event, payload, handlers }: DelayedRow): NewEvent["jobs"] {
    const { registry } = this.hub.syncer;
    if (registry.former === undefined) return [];
    return jobsFor(registry.former, event, () => ANY_VALUE.decode(payload, 0, payload.length))
      .filter(({ handler }) => handlers.split(",").includes(handler) && registry.handler(handler) === undefined);
  }

  #jobsOf({ event, payload }: OutgoingDelayedEvent, publisher: string): NewEvent["jobs"] {
    // Always decoded, so that a malformed value is refused when it is published, and cannot fail when it is due.
    const value = ANY_VALUE.decode(payload, 0, payload.length);
    const { registry } = this.hub.syncer;
    return permittedJobs(registry, publisher, jobsFor(registry, event, () => value));
  }

  /**
   * Asks the live members whether they have duplicates or replacements of these delayed events (see
   * `DelayedTable.compare`). `isComplete` is true if all members answered.
   */
  async #compare(
    rows: readonly DelayedHead[],
    keeperOf: (self: string, other: string) => Comparison["keeper"],
  ): Promise<{ superseded: Superseded[]; isComplete: boolean }> {
    const { link } = this.hub.syncer;
    if (link === undefined) return { superseded: [], isComplete: this.cluster.link() === "alone" };
    const live = new Set(link.liveMembers().map(({ id }) => id));
    const answers: (Superseded[] | undefined)[] = [];
    for (let from = 0; from < rows.length; from += COMPARED_MAX) {
      const heads = rows.slice(from, from + COMPARED_MAX)
        .map(({ id, event, key, dueAtMs, publishedAtMs }) => ({ id, event, key, dueAtMs, publishedAtMs }));
      const ask = (id: string) =>
        askPeer(link, id, "compareDelayed", { heads, keeper: keeperOf(link.selfId, id) }, COMPARE_MS_MAX);
      answers.push(...await Promise.all([...live].map(ask)));
    }
    const areAllLive = [...link.memberIds()].every((id) => id === link.selfId || live.has(id));
    return {
      superseded: answers.flatMap((some) => some ?? []),
      isComplete: areAllLive && !answers.includes(undefined),
    };
  }
}

/** Throws UNAVAILABLE if the clock is not set. A due time computed from it would pass as soon as the clock is set. */
function assertClockSet(wallMs: number): void {
  if (wallMs >= CLOCK_SET_MS) return;
  const message = `this node's clock shows ${new Date(wallMs).toISOString()}: set it, or wait for NTP`;
  throw new CellError("UNAVAILABLE", message, { retryable: true });
}

function assertDelayable({ event, id, payload, key, dueAtMs, journal }: OutgoingDelayedEvent): void {
  assertPublishable(event, id, payload, key);
  // Do not validate against this node's clock: the event may come from the journal of a node with a more accurate
  // clock.
  for (const timeMs of [dueAtMs, journal?.publishedAtMs ?? 0]) {
    if (timeMs >= 0 && !Number.isNaN(new Date(timeMs).getTime())) continue;
    throw new CellError("INVALID_ARGUMENT", `its time must be in epoch milliseconds, and is ${timeMs}`);
  }
}

function fullError(): CellError {
  const message =
    `a node keeps at most ${DELAYED_EVENTS_MAX} delayed events or 1 GiB, and this publisher has used its share: ` +
    "see cell events";
  return new CellError("RESOURCE_EXHAUSTED", message, { retryable: true });
}

function refusal({ event }: OutgoingDelayedEvent, { code, message, retryable }: CellError): PublishOutcome {
  return { handlers: [], error: { code, message: `publishing ${event.slice(0, 128)}: ${message}`, retryable } };
}
