import { CellError, DeadlineTimer, KeyedMutex, MS, SECOND, toCellError } from "../../base/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import { unknownCodec } from "../../schema/mod.ts";
import type { OutgoingDelayedEvent, PublishOutcome } from "../../service/agent_api/mod.ts";
import { assertPublishable, handlerParts, jobsFor, KEY_LENGTH_MAX, type NewEvent } from "../core/mod.ts";
import { askPeer } from "../peers/mod.ts";
import { type Comparison, DELAYED_EVENTS_MAX, type DelayedRow } from "../storage/mod.ts";
import type { EventHub } from "./event_hub.ts";

/** Due events that the node cannot take are tried again after this time. */
const AGAIN_MS = 1 * SECOND;
/** A member that takes longer to compare its delayed events holds up none of this node. */
const COMPARE_MS_MAX = 500 * MS;
const ANY_VALUE = unknownCodec("event");

/**
 * Keeps delayed events on the disk, with one timer for the first. A due event becomes an ordinary one, and only then gets its
 * handlers and its place in the order of its key.
 *
 * Another node may hold an event of the same key, or after a failover the same event. So nodes compare an event with a key
 * when it is published, and every event when it is due.
 */
export class DelayedEvents {
  readonly #timer = new DeadlineTimer(() => performance.now(), () => this.#onTimer());
  /** An event must not be dropped while it is being released. */
  readonly #mutex = new KeyedMutex();
  /** By the wall clock. No stored event is due before it. */
  #nextDueMs = 0;
  #informed: Promise<void> | undefined;
  #isReleasing = false;
  #isPaused = false;
  #lastProblem = "";

  constructor(private readonly hub: EventHub, private readonly log: (line: string) => void) {}

  begin(): void {
    this.#expect(0);
  }

  close(): void {
    this.#timer.stop();
  }

  /** See `EventsApi.delayEvents`. */
  async publish(events: readonly OutgoingDelayedEvent[], publisher: string): Promise<PublishOutcome[]> {
    const rows: DelayedRow[] = [];
    const outcomes = events.map((one): PublishOutcome => {
      try {
        assertDelayable(one);
        const handlers = this.#jobsOf(one).map(({ handler }) => handler);
        const row = { ...one, publishedAtMs: Date.now(), publisher, handlers: handlers.join() };
        if (!this.hub.core.has(one.id)) rows.push(row);
        return { handlers: handlers.map((id) => handlerParts(id).handler), error: null };
      } catch (error) {
        return refusal(one, toCellError(error));
      }
    });
    const refused = new Set(await this.hub.store.delayed("put", rows, false));
    this.hub.reporter.schedule();
    this.#expect(rows.reduce((first, { dueAtMs }) => Math.min(first, dueAtMs), Infinity));
    await this.#compare(rows.filter(({ id, key }) => key !== null && !refused.has(id)), () => "both");
    return events.map((one, index) => refused.has(one.id) ? refusal(one, fullError()) : outcomes[index]!);
  }

  /** Cancels an event, and returns its handlers. */
  async drop(id: string): Promise<string[]> {
    return await this.#mutex.run("", () => this.hub.store.delayed("drop", id)) ?? [];
  }

  /** Releases no event while `move` runs, and claims none against another node, which may have just got it. */
  whilePaused(move: () => Promise<void>): Promise<void> {
    return this.#mutex.run("", () => {
      this.#isPaused = true;
      return move().finally(() => this.#isPaused = false);
    });
  }

  /** See `DelayedTable.compare`. */
  async answer(comparison: Comparison): Promise<string[]> {
    if (this.#isPaused) return [];
    return await this.hub.store.delayed("compare", comparison) ?? [];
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
      const { code, message } = toCellError(error);
      if (code !== this.#lastProblem) this.log(`warn: delayed events have to wait: ${message}`);
      this.#lastProblem = code;
      return Date.now() + AGAIN_MS;
    }).then((nextDueMs) => {
      this.#isReleasing = false;
      this.#expect(nextDueMs);
    });
  }

  /** Releases one page, and returns when the next event is due. */
  async #releaseDue(): Promise<number> {
    const { store, syncer } = this.hub;
    const rows = await store.delayed("due", Date.now()) ?? [];
    if (rows.length > 0) {
      // After a start, the members and their handlers are not known yet.
      await (this.#informed ??= syncer.spread());
      const replaced = await this.#compare(rows, (self, other) => self < other ? "asker" : "answerer");
      await Promise.all(rows.filter(({ id }) => !replaced.has(id)).map((row) => this.#release(row)));
      await store.delayed("remove", rows.map(({ id }) => id));
    }
    this.#lastProblem = "";
    return await store.delayed("nextDueMs") ?? Infinity;
  }

  async #release(row: DelayedRow): Promise<void> {
    const { id, dueAtMs, payload, handlers } = row;
    const current = this.#jobsOf(row);
    // An event that has lost all its handlers becomes their dead letter.
    const jobs = current.length > 0 ? current : handlers.split(",")
      .filter((handler) => this.hub.syncer.registry.handler(handler) === undefined)
      .map((handler) => ({ handler, key: null, keyRule: "" }));
    const publishedAtMs = Math.max(dueAtMs, row.publishedAtMs);
    if (jobs.length > 0) await this.hub.add({ id, publishedAtMs, payload, jobs, isRevived: false });
  }

  #jobsOf({ event, payload }: OutgoingDelayedEvent): NewEvent["jobs"] {
    // Always decoded, so that a malformed value is refused when it is published, and cannot fail when it is due.
    const value = ANY_VALUE.decode(payload, 0, payload.length);
    return jobsFor(this.hub.syncer.registry, event, () => value);
  }

  /** Has the live members delete the events that `rows` replace. Returns the ids of the rows that theirs replace. */
  async #compare(
    rows: readonly DelayedRow[],
    keeperOf: (self: string, other: string) => Comparison["keeper"],
  ): Promise<Set<string>> {
    const { link } = this.hub.syncer;
    if (link === undefined || rows.length === 0) return new Set();
    const heads = rows.map(({ id, event, key, dueAtMs, publishedAtMs }) => ({
      id,
      event,
      key,
      dueAtMs,
      publishedAtMs,
    }));
    const answers = await Promise.all(
      link.liveMembers().map(({ id }) =>
        askPeer(link, id, "compareDelayed", { heads, keeper: keeperOf(link.selfId, id) }, COMPARE_MS_MAX)
      ),
    );
    return new Set(answers.flatMap((ids) => ids ?? []));
  }
}

function assertDelayable({ id, payload, key, dueAtMs }: OutgoingDelayedEvent): void {
  assertPublishable(id, payload);
  if (key !== null && key.length > KEY_LENGTH_MAX) {
    throw new CellError("INVALID_ARGUMENT", `its key has ${key.length} characters, and may have ${KEY_LENGTH_MAX}`);
  }
  // Not measured by this node's clock: the event may come from the journal of a node with a better one.
  if (!(dueAtMs >= 0) || Number.isNaN(new Date(dueAtMs).getTime())) {
    throw new CellError("INVALID_ARGUMENT", `its time must be in epoch milliseconds, and is ${dueAtMs}`);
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
