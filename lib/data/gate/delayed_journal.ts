import type { Database } from "bun:sqlite";
import { existsSync } from "node:fs";
import { CellError, SECOND, toCellError } from "../../base/mod.ts";
import type { EventsApi, OutgoingDelayedEvent, PublishOutcome } from "../../service/agent_api/mod.ts";
import { type JournalPorts, openJournal, PAGE_BYTES_MAX, PAGE_EVENTS_MAX } from "./event_journal.ts";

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
export type DelayedPorts = Omit<JournalPorts, "publishEvents"> & Pick<EventsApi, "delayEvents" | "droppedEvents">;

/**
 * Stores a service's delayed events in its replicated data folder until they are handled, as `EventJournal` does for
 * immediate events. It asks the agent whether an event was handled only once the event is due.
 */
export class DelayedJournal {
  #database: Database | undefined;
  /**
   * The rows after `#replayedRow`, up to `#inheritedRow`, were left by earlier workers and have not been sent to the
   * agent yet.
   */
  #replayedRow = 0;
  #inheritedRow = 0;
  #replaying: Promise<void> | undefined;
  /** The last row that this journal has published. */
  #publishedRow = 0;
  #timer: Timer | undefined;
  #warning = "";

  constructor(private readonly path: string, private readonly ports: DelayedPorts) {}

  /** Loads the events left by earlier workers. They are sent to the agent before any new event. */
  resume(): void {
    if (!existsSync(this.path)) return;
    this.#all(DELETE_REPLACED, 0);
    this.#publishedRow = this.#inheritedRow = this.#lastRow();
    if (this.#inheritedRow > 0) this.#sweepAfter(0);
  }

  /**
   * Stores the events, waits until the copies have them and all earlier writes, and then calls the agent's
   * `delayEvents`. Calls must not overlap.
   */
  async publish(events: OutgoingDelayedEvent[]): Promise<PublishOutcome[]> {
    await this.#replay();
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
      return outcomes = await this.ports.delayEvents(events.map((event) => ({ ...event, journal })));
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

  /** Deletes the events that are handled, dead, dropped or replaced. It writes nothing if there are none. */
  async sweep(): Promise<void> {
    if (this.#publishedRow === 0) return;
    await this.#replay();
    const sql = "SELECT id FROM delayed INDEXED BY delayed_by_time WHERE dueAtMs <= ? AND row <= ? LIMIT ?";
    const due = this.#all<{ id: string }>(sql, Date.now(), this.#publishedRow, SWEPT_EVENTS_MAX).map(({ id }) => id);
    const waiting = new Set(due.length === 0 ? [] : await this.ports.waitingEvents(due));
    this.#delete([...due.filter((id) => !waiting.has(id)), ...await this.ports.droppedEvents()]);
  }

  async #replay(): Promise<void> {
    while (this.#replayedRow < this.#inheritedRow) {
      await (this.#replaying ??= this.#replayPage().finally(() => this.#replaying = undefined));
    }
  }

  async #replayPage(): Promise<void> {
    const from = "FROM delayed WHERE row > ? ORDER BY row LIMIT ?";
    let pageBytes = 0;
    const page = this.#all<{ row: number; bytes: number }>(
      `SELECT row, length(payload) AS bytes ${from}`,
      this.#replayedRow,
      PAGE_EVENTS_MAX,
    )
      .filter(({ bytes }, index) => (pageBytes += bytes) <= PAGE_BYTES_MAX || index === 0);
    const sql = `SELECT event, id, key, dueAtMs, publishedAtMs, payload ${from}`;
    const events = this.#all<OutgoingDelayedEvent & { publishedAtMs: number }>(sql, this.#replayedRow, page.length)
      .map(({ publishedAtMs, ...event }) => ({ ...event, journal: { publishedAtMs, isReplay: true } }));
    await this.ports.durable();
    for (const { error } of await this.ports.delayEvents(events)) {
      // Skip an event that the agent rejects as invalid, so that it does not block the others. Its publisher was never
      // told that it was accepted.
      if (error !== null && error.code !== "INVALID_ARGUMENT") throw new CellError("UNAVAILABLE", error.message);
    }
    this.#replayedRow = page.at(-1)?.row ?? this.#inheritedRow;
  }

  #sweepAfter(waitMs: number): void {
    this.#timer ??= setTimeout(async () => {
      let isEmpty = false;
      try {
        await this.sweep();
        isEmpty = this.#lastRow() === 0;
      } catch (error) {
        const { code, message } = toCellError(error);
        if (code !== this.#warning) this.ports.log(`warn: delayed events stay in ${this.path} for now: ${message}`);
        this.#warning = code;
      }
      this.#timer = undefined;
      if (!isEmpty) this.#sweepAfter(SWEEP_MS);
    }, waitMs).unref();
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
