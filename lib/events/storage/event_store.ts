import { Database } from "bun:sqlite";
import { existsSync, statSync } from "node:fs";
import { CellError, MIB, MINUTE, MS, Notifier, SECOND, toCellError } from "../../base/mod.ts";
import type { EventJournal, StoreChange, WaitingEvent } from "../core/mod.ts";
import type { BundledTable, StreamCounts } from "./bundled_table.ts";
import type { DelayedTable } from "./delayed_table.ts";
import type { DeadPage, DeadRow, DeadSize } from "./event_database.ts";
import { DatabaseThreadClient } from "./database_thread_client.ts";
import type { EventTotals } from "../../service/agent_api/mod.ts";

/** The delay before a non-urgent change is written, unless the write of a new event flushes it sooner. */
const BATCH_DELAY_MS = 2 * MS;
/** After a failed write or load, the next is tried after this time. */
const AGAIN_MS = 1 * SECOND;
/** One transaction has at most this many bytes of events: copying them to the thread stalls the agent. */
const BATCH_BYTES_MAX = 2 * MIB;
/** The size limit of the payload cache. The oldest payloads are evicted, and read from disk when needed. */
const CACHED_BYTES_MAX = 16 * MIB;
/** Publishing fails while this many bytes of events wait to be written. */
export const UNWRITTEN_BYTES_MAX = 64 * MIB;
/** Publishing fails while the node has this many dead letters, or this many bytes of them. */
export const DEAD_SIZE_MAX: DeadSize = { letters: 1_000_000, bytes: 1024 * MIB };
/** The interval at which the database's free pages go back to the file system. */
const SHRINK_MS = 60 * MINUTE;

interface Write {
  readonly change: StoreChange;
  readonly then: ((error?: CellError) => void) | undefined;
}

/**
 * Stores this node's events on disk with group commit: all changes that arrive during one flush share the next. The
 * first event creates the file.
 */
export class EventStore implements EventJournal {
  readonly #database: DatabaseThreadClient;
  #reader: Database | undefined;
  #queue: Write[] = [];
  #isUrgent = false;
  #isWriting = false;
  #timer: ReturnType<typeof setTimeout> | undefined;
  readonly #written = new Notifier();
  /** The payload cache by sequence number, oldest first, with each event's number of unfinished jobs. */
  readonly #cache = new Map<number, { readonly payload: Uint8Array; jobs: number; isWritten?: true }>();
  #cachedBytes = 0;
  #unwrittenBytes = 0;
  /**
   * The error from loading the stored events. While it is set, new events are refused, because they could overwrite
   * stored ones.
   */
  #unusable: CellError | undefined;
  #lastProblem = "";
  #shrinker: ReturnType<typeof setInterval> | undefined;
  #dead: DeadSize = { letters: 0, bytes: 0 };
  #isClosed = false;

  /** `onWritten` is called after each transaction, following the `then` callbacks of its changes. */
  constructor(path: string, private readonly log: (line: string) => void, private readonly onWritten: () => void) {
    this.#database = new DatabaseThreadClient(path);
  }

  /**
   * Loads the waiting events. If that fails, the error is logged and `assertLoaded` throws it. Unless the file is
   * damaged, the store keeps retrying, and passes the events to `onLate` before it accepts a new event.
   */
  async load(onLate: (events: WaitingEvent[]) => void = () => {}): Promise<WaitingEvent[]> {
    if (!this.#exists) return [];
    try {
      const { path } = this.#database;
      if (statSync(path).size === 0) this.log(`warn: ${path} is empty: any events and dead letters in it are lost`);
      const events = await this.#readWaiting();
      await this.#startShrinking();
      return events;
    } catch (error) {
      this.#onLoadFailed(error, onLate);
      return [];
    }
  }

  /** Throws the load error for as long as the stored events could not be loaded. */
  assertLoaded(): void {
    if (this.#unusable !== undefined) throw this.#unusable;
  }

  /** Throws unless an event can be written now. */
  assertHeadroom(): void {
    this.assertLoaded();
    if (this.#unwrittenBytes < UNWRITTEN_BYTES_MAX) return;
    const message = `${Math.round(this.#unwrittenBytes / MIB)} MiB of events wait for the disk of this node`;
    throw new CellError("RESOURCE_EXHAUSTED", message, { retryable: true });
  }

  /**
   * Throws RESOURCE_EXHAUSTED while the dead letters are at their bound. Cell deletes none by itself, so only refusing new
   * events keeps them from filling the disk.
   */
  assertRoomForDead({ letters: lettersMax, bytes: bytesMax }: DeadSize = DEAD_SIZE_MAX): void {
    const { letters, bytes } = this.#dead;
    if (letters < lettersMax && bytes < bytesMax) return;
    throw new CellError(
      "RESOURCE_EXHAUSTED",
      `this node has ${letters} dead letters of ${Math.round(bytes / MIB)} MiB, and keeps at most ${lettersMax} or ` +
        `${Math.round(bytesMax / MIB)} MiB. Retry or drop them: see cell events dead`,
      { retryable: true },
    );
  }

  write(change: StoreChange, then?: (error?: CellError) => void): void {
    this.#queue.push({ change, then });
    if (change.kind === "add") {
      this.#cache.set(change.event.sequence, { payload: change.payload, jobs: change.event.jobs.length });
      this.#cachedBytes += change.payload.length;
      this.#unwrittenBytes += change.payload.length;
      return this.flushSoon();
    }
    const cached = this.#cache.get(change.sequence);
    if (change.kind !== "retry" && cached !== undefined && --cached.jobs === 0) this.#uncache(change.sequence);
    this.#writeAfter(BATCH_DELAY_MS);
  }

  flushSoon(): void {
    if (this.#isUrgent) return;
    this.#isUrgent = true;
    // Flush at the end of this event-loop tick, after its deliveries are sent and with all its events in one batch.
    setImmediate(() => void this.#flush());
  }

  payloadOf(sequence: number): Uint8Array | undefined {
    try {
      return this.#cache.get(sequence)?.payload ?? this.#read(sequence);
    } catch (error) {
      this.#logOnce(error);
      return undefined;
    }
  }

  async deadCounts(): Promise<{ handler: string; dead: number }[]> {
    return this.#exists ? await this.#database.ask("deadCounts") : [];
  }

  /** See `EventDatabase.dead`. */
  async dead(id: string | null): Promise<DeadRow[]> {
    return this.#exists ? await this.#database.ask("dead", id) : [];
  }

  async totals(): Promise<EventTotals> {
    return this.#exists ? await this.#database.ask("totals") : { waiting: 0, delayed: 0, dead: 0 };
  }

  /** See `EventDatabase.deadPage`. */
  async deadPage(after: number): Promise<DeadPage> {
    return this.#exists ? await this.#database.ask("deadPage", after) : { letters: [], next: null };
  }

  /** See `EventDatabase.earliestDead`. */
  async earliestDead(handlers: readonly string[], sinceMs: number | null, fromMs: number): Promise<DeadRow[]> {
    return this.#exists ? await this.#database.ask("earliestDead", handlers, sinceMs, fromMs) : [];
  }

  /** See `EventDatabase.putDead`. */
  async putDead(letters: readonly DeadRow[]): Promise<void> {
    await this.#thenMeasureDead(this.#database.ask("putDead", letters));
    this.onWritten();
  }

  async deleteDead(letters: readonly DeadRow[]): Promise<void> {
    await this.#thenMeasureDead(this.#database.ask("deleteDead", letters.map(({ id, handler }) => ({ id, handler }))));
  }

  /** See `EventDatabase.drop`. */
  async drop(id: string): Promise<string[]> {
    return this.#exists ? await this.#thenMeasureDead(this.#database.ask("drop", id)) : [];
  }

  async dropDeadOf(handler: string): Promise<number> {
    return this.#exists ? await this.#thenMeasureDead(this.#database.ask("dropDeadOf", handler)) : 0;
  }

  /**
   * Calls a method of `DelayedTable`. Only `put` creates the database file; without the file, other methods return
   * undefined.
   */
  async delayed<Method extends keyof DelayedTable>(
    method: Method,
    ...args: Parameters<DelayedTable[Method]>
  ): Promise<ReturnType<DelayedTable[Method]> | undefined> {
    this.assertLoaded();
    if (this.#isClosed) throw new CellError("UNAVAILABLE", "the nucleus is going down");
    if (method !== "put" && !this.#exists) return undefined;
    return await this.#database.ask("delayed", method, args) as ReturnType<DelayedTable[Method]>;
  }

  /** Calls a method of `BundledTable`. */
  async bundled<Method extends keyof BundledTable>(
    method: Method,
    ...args: Parameters<BundledTable[Method]>
  ): Promise<ReturnType<BundledTable[Method]>> {
    this.assertLoaded();
    if (this.#isClosed) throw new CellError("UNAVAILABLE", "the nucleus is going down");
    return await this.#database.ask("bundled", method, args) as ReturnType<BundledTable[Method]>;
  }

  async bundledCounts(): Promise<StreamCounts[]> {
    return this.#exists && this.#unusable === undefined ? await this.bundled("counts") : [];
  }

  /** Resolves when the changes so far are written, or a write has failed. */
  async flushed(): Promise<void> {
    do {
      if (this.#queue.length === 0 && !this.#isWriting) return;
      this.flushSoon();
      await this.#written.after(this.#written.count);
    } while (this.#lastProblem === "");
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.flushed();
    this.#queue = [];
    clearTimeout(this.#timer);
    clearInterval(this.#shrinker);
    this.#reader?.close();
    await this.#database.close();
  }

  get #exists(): boolean {
    return existsSync(this.#database.path);
  }

  #readWaiting(): Promise<WaitingEvent[]> {
    return this.#thenMeasureDead(this.#database.ask("waiting"));
  }

  async #thenMeasureDead<Result>(request: Promise<Result>): Promise<Result> {
    const result = await request;
    this.#dead = await this.#database.ask("deadSize");
    return result;
  }

  #onLoadFailed(error: unknown, onLate: (events: WaitingEvent[]) => void): void {
    this.#unusable = toCellError(error);
    this.#logOnce(error);
    if (this.#unusable.code !== "DATA_LOSS") setTimeout(() => void this.#loadAgain(onLate), AGAIN_MS).unref();
  }

  async #loadAgain(onLate: (events: WaitingEvent[]) => void): Promise<void> {
    if (this.#isClosed) return;
    const events = await this.#readWaiting().catch((error) => this.#onLoadFailed(error, onLate));
    if (events === undefined || this.#isClosed) return;
    this.#unusable = undefined;
    this.#lastProblem = "";
    this.log(`events: ${this.#database.path} can be read again, and ${events.length} wait in it`);
    onLate(events);
    await this.#startShrinking();
  }

  /** Reads a payload on the main thread. In WAL mode, a reader does not wait for the writer. */
  #read(sequence: number): Uint8Array | undefined {
    this.#reader ??= new Database(this.#database.path, { readonly: true });
    const row = this.#reader.query("SELECT payload FROM events WHERE sequence = ?").get(sequence);
    return (row as { payload: Uint8Array } | null)?.payload;
  }

  #writeAfter(delayMs: number): void {
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      this.flushSoon();
    }, delayMs);
  }

  async #flush(): Promise<void> {
    if (this.#isWriting) return;
    this.#isUrgent = false;
    if (this.#queue.length === 0) return;
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#isWriting = true;
    const batch = this.#takeBatch();
    const error = await this.#database.ask("commit", batch.map(({ change }) => change))
      .then((dead) => void (this.#dead = dead), toCellError);
    this.#isWriting = false;
    this.#settle(batch, error);
    this.onWritten();
    this.#written.notify();
    if (this.#isUrgent) void this.#flush();
    else if (this.#queue.length > 0) this.#writeAfter(error === undefined ? BATCH_DELAY_MS : AGAIN_MS);
  }

  #takeBatch(): Write[] {
    let bytes = 0;
    const last = this.#queue.findIndex(({ change }) =>
      (bytes += change.kind === "add" ? change.payload.length : 0) >= BATCH_BYTES_MAX
    );
    const batch = this.#queue.splice(0, last === -1 ? Infinity : last + 1);
    this.#isUrgent = this.#queue.length > 0;
    return batch;
  }

  #settle(batch: readonly Write[], error: CellError | undefined): void {
    if (error === undefined) this.#lastProblem = "";
    else {
      this.#logOnce(error);
      this.#queue = [...batch.filter(({ change }) => change.kind !== "add"), ...this.#queue];
    }
    for (const { change, then } of batch) {
      if (change.kind === "add") {
        this.#unwrittenBytes -= change.payload.length;
        const cached = this.#cache.get(change.event.sequence);
        if (cached !== undefined) cached.isWritten = true;
        if (error !== undefined) this.#uncache(change.event.sequence);
      }
      if (error === undefined || change.kind === "add") then?.(error);
    }
    for (const [sequence, { isWritten }] of this.#cache) {
      if (this.#cachedBytes <= CACHED_BYTES_MAX || !isWritten) break;
      this.#uncache(sequence);
    }
    if (error === undefined) void this.#startShrinking();
  }

  #uncache(sequence: number): void {
    this.#cachedBytes -= this.#cache.get(sequence)?.payload.length ?? 0;
    this.#cache.delete(sequence);
  }

  async #startShrinking(): Promise<void> {
    if (this.#shrinker !== undefined) return;
    const shrink = (): Promise<void> => this.#database.ask("shrink").catch((error) => this.#logOnce(error));
    this.#shrinker = setInterval(shrink, SHRINK_MS).unref();
    await shrink();
  }

  #logOnce(error: unknown): void {
    const { message } = toCellError(error);
    if (message !== this.#lastProblem) this.log(`error: events: ${message}`);
    this.#lastProblem = message;
  }
}
