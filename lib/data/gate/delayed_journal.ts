import type { Database } from "bun:sqlite";
import { existsSync } from "node:fs";
import { CellError, SECOND, toCellError } from "../../base/mod.ts";
import type { EventsApi, OutgoingDelayedEvent, PublishOutcome } from "../../service/agent_api/mod.ts";
import { type JournalPorts, openJournal, PAGE_BYTES_MAX, PAGE_EVENTS_MAX } from "./event_journal.ts";
import { LateOutcomes } from "./late_outcomes.ts";

const SWEEP_MS = 2 * SECOND;
const SWEPT_EVENTS_MAX = 50_000;
/** Delayed events have their own table, because an older worker would publish the rows of `events` at once. */
const TABLE = `
  CREATE TABLE IF NOT EXISTS delayed (
    row INTEGER PRIMARY KEY AUTOINCREMENT, event, id UNIQUE, key, dueAtMs, publishedAtMs, payload
  );
  CREATE INDEX IF NOT EXISTS delayed_by_key ON delayed (event, key);
  CREATE INDEX IF NOT EXISTS delayed_by_time ON delayed (dueAtMs)`;
/**
 * SQL that deletes each delayed event that a newer event with the same name and key replaced before it was due. The
 * parameter is the first row to consider as a replacement.
 */
const DELETE_REPLACED = `DELETE FROM delayed WHERE row IN (
  SELECT earlier.row FROM delayed later CROSS JOIN delayed earlier USING (event, key)
  WHERE later.row >= ? AND earlier.row < later.row AND earlier.dueAtMs > later.publishedAtMs)`;

/** The dependencies of `DelayedJournal`. */
export type DelayedPorts =
  & Omit<JournalPorts, "publishEvents" | "queuedHandlers">
  & Pick<EventsApi, "delayEvents" | "droppedEvents">;

/**
 * Stores a service's delayed events in its replicated data folder until they are handled, as `EventJournal` does for
 * immediate events. It asks the agent whether an event was handled only once the event is due.
 */
export class DelayedJournal {
  #database: Database | undefined;
  /**
   * The rows after `#replayedRow`, up to `#unsentRow`, have not been accepted by the agent yet. Earlier workers left
   * them, or they were stored while the agent was late.
   */
  #replayedRow = 0;
  #unsentRow = 0;
  #replaying: Promise<void> | undefined;
  /** The last row that this journal has published. */
  #publishedRow = 0;
  readonly #lateOutcomes = new LateOutcomes();
  #timer: Timer | undefined;
  #warning = "";

  constructor(private readonly path: string, private readonly ports: DelayedPorts) {}

  /** Loads the events left by earlier workers. They are sent to the agent before any new event. */
  resume(): void {
    if (!existsSync(this.path)) return;
    this.#all(DELETE_REPLACED, 0);
    this.#publishedRow = this.#unsentRow = this.#lastRow();
    if (this.#unsentRow > 0) this.#sweepAfter(0);
  }

  /**
   * Stores the events, waits until the copies have them and all earlier writes, and then calls the agent's
   * `delayEvents`. A late agent gets them afterwards, in order. Calls must not overlap.
   */
  async publish(events: OutgoingDelayedEvent[]): Promise<PublishOutcome[]> {
    if (this.#hasUnsent) await this.ports.unlessLate(() => this.#replay());
    const journal = { publishedAtMs: Date.now(), isReplay: false };
    const insert = this.#open().query("INSERT INTO delayed VALUES (NULL, ?, ?, ?, ?, ?, ?)");
    const rows = this.#open().transaction(() =>
      events.map(({ event, id, key, dueAtMs, payload }) =>
        Number(insert.run(event, id, key, dueAtMs, journal.publishedAtMs, payload).lastInsertRowid)
      )
    )();
    let outcomes: PublishOutcome[] = [];
    try {
      await this.ports.durable();
      return outcomes = await this.#send(events.map((event) => ({ ...event, journal })), rows);
    } finally {
      const ids = events.map(({ id }) => id);
      // The order of these deletions matters. A refused event must not replace an earlier event with the same key, but
      // an accepted event must, even if it has no handlers.
      this.#delete(ids.filter((_, index) => outcomes[index]?.error !== null));
      this.#all(DELETE_REPLACED, rows[0]!);
      this.#delete(ids.filter((_, index) => outcomes[index]?.handlers.length === 0));
      this.#publishedRow = rows.at(-1)!;
      this.#sweepAfter(SWEEP_MS);
    }
  }

  /** See `EventJournal.flush`. */
  async flush(): Promise<void> {
    await this.#replay().catch((error: unknown) => this.#warn(error));
  }

  /** Deletes the events that are handled, dead, dropped or replaced. It writes nothing if there are none. */
  async sweep(): Promise<void> {
    if (this.#publishedRow === 0) return;
    await this.#replay();
    const sql = "SELECT id FROM delayed INDEXED BY delayed_by_time WHERE dueAtMs <= ? AND row <= ? LIMIT ?";
    const sentRow = this.#hasUnsent ? this.#replayedRow : this.#publishedRow;
    const due = this.#all<{ id: string }>(sql, Date.now(), sentRow, SWEPT_EVENTS_MAX).map(({ id }) => id);
    const waiting = new Set(due.length === 0 ? [] : await this.ports.waitingEvents(due));
    this.#delete([...due.filter((id) => !waiting.has(id)), ...await this.ports.droppedEvents()]);
  }

  get #hasUnsent(): boolean {
    return this.#replayedRow < this.#unsentRow;
  }

  /** Sends new events to the agent, or leaves their `rows` to the next replay if it is late. */
  async #send(events: OutgoingDelayedEvent[], rows: number[]): Promise<PublishOutcome[]> {
    if (!this.#hasUnsent) {
      let sending: Promise<PublishOutcome[]> | undefined;
      const outcomes = await this.ports.unlessLate(() => sending = this.ports.delayEvents(events));
      if (outcomes !== "late") {
        this.#lateOutcomes.learn(events, outcomes);
        return outcomes;
      }
      this.#replayedRow = rows[0]! - 1;
      // Use the late answer, so that the events are not sent twice. After a failure, the next replay sends them.
      this.#replaying = sending?.then((answer) => this.#onReplayed(rows.at(-1)!, answer))
        .catch((error: unknown) => this.#warn(error)).finally(() => this.#replaying = undefined);
    }
    this.#unsentRow = rows.at(-1)!;
    return this.#lateOutcomes.of(events);
  }

  async #replay(): Promise<void> {
    while (this.#hasUnsent) {
      await (this.#replaying ??= this.#replayPage().finally(() => this.#replaying = undefined));
    }
  }

  async #replayPage(): Promise<void> {
    const range = [this.#replayedRow, this.#unsentRow] as const;
    const from = "FROM delayed WHERE row > ? AND row <= ? ORDER BY row LIMIT ?";
    let pageBytes = 0;
    const page = this.#all<{ row: number; bytes: number }>(
      `SELECT row, length(payload) AS bytes ${from}`,
      ...range,
      PAGE_EVENTS_MAX,
    )
      .filter(({ bytes }, index) => (pageBytes += bytes) <= PAGE_BYTES_MAX || index === 0);
    const sql = `SELECT event, id, key, dueAtMs, publishedAtMs, payload ${from}`;
    const events = this.#all<OutgoingDelayedEvent & { publishedAtMs: number }>(sql, ...range, page.length)
      .map(({ publishedAtMs, ...event }) => ({ ...event, journal: { publishedAtMs, isReplay: true } }));
    await this.ports.durable();
    this.#onReplayed(page.at(-1)?.row ?? range[1], await this.ports.delayEvents(events));
  }

  #onReplayed(lastRow: number, outcomes: PublishOutcome[]): void {
    for (const { error } of outcomes) {
      // Skip an event that the agent rejects as invalid, so that it does not block the others. Its publisher was never
      // told that it was accepted.
      if (error !== null && error.code !== "INVALID_ARGUMENT") throw new CellError("UNAVAILABLE", error.message);
    }
    this.#replayedRow = lastRow;
  }

  #sweepAfter(waitMs: number): void {
    this.#timer ??= setTimeout(async () => {
      let isEmpty = false;
      try {
        await this.sweep();
        isEmpty = this.#lastRow() === 0;
      } catch (error) {
        this.#warn(error);
      }
      this.#timer = undefined;
      if (!isEmpty) this.#sweepAfter(SWEEP_MS);
    }, waitMs).unref();
  }

  #warn(error: unknown): void {
    const { code, message } = toCellError(error);
    if (code !== this.#warning) this.ports.log(`warn: delayed events stay in ${this.path} for now: ${message}`);
    this.#warning = code;
  }

  #lastRow(): number {
    return this.#all<{ row: number | null }>("SELECT max(row) AS row FROM delayed")[0]!.row ?? 0;
  }

  #delete(ids: readonly string[]): void {
    if (ids.length > 0) {
      this.#all("DELETE FROM delayed WHERE id IN (SELECT value FROM json_each(?))", JSON.stringify(ids));
    }
  }

  #all<Row>(sql: string, ...values: (string | number)[]): Row[] {
    return this.#open().query(sql).all(...values) as Row[];
  }

  #open(): Database {
    return this.#database ??= openJournal(this.path, TABLE);
  }
}
