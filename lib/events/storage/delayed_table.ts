import type { Database } from "bun:sqlite";
import { GIB, MIB } from "../../base/mod.ts";
import { PUBLISHER_SHARE_MAX } from "../core/mod.ts";

/** A node keeps at most this many delayed events, and bytes of them. */
export const DELAYED_EVENTS_MAX = 1_000_000;
const DELAYED_BYTES_MAX = 1 * GIB;
const PAGE_EVENTS_MAX = 1000;
const PAGE_BYTES_MAX = 2 * MIB;
/** The ids of this many dropped events are kept, because the journal of a service with copies may publish them again. */
const DROPPED_MAX = 1000;

/** The statements of format 3. `delayed_released` moves a due event from one table to the other in one transaction. */
export const DELAYED_TABLES = `
  CREATE TABLE delayed (
    id TEXT NOT NULL UNIQUE, event TEXT NOT NULL, key TEXT, dueAtMs REAL NOT NULL, publishedAtMs REAL NOT NULL,
    publisher TEXT NOT NULL, handlers TEXT NOT NULL, payload BLOB NOT NULL, UNIQUE (event, key)
  );
  CREATE INDEX delayed_by_time ON delayed (dueAtMs);
  CREATE TABLE dropped (id TEXT NOT NULL UNIQUE);
  CREATE TABLE delayed_totals (publisher TEXT PRIMARY KEY, events INTEGER NOT NULL, bytes INTEGER NOT NULL);
  CREATE TRIGGER delayed_added AFTER INSERT ON delayed BEGIN
    INSERT INTO delayed_totals VALUES (new.publisher, 1, length(new.payload))
    ON CONFLICT (publisher) DO UPDATE SET events = events + 1, bytes = bytes + excluded.bytes;
  END;
  CREATE TRIGGER delayed_removed AFTER DELETE ON delayed BEGIN
    UPDATE delayed_totals SET events = events - 1, bytes = bytes - length(old.payload) WHERE publisher = old.publisher;
  END;
  CREATE TRIGGER delayed_released AFTER INSERT ON events BEGIN DELETE FROM delayed WHERE id = new.id; END;
`;

/** A delayed event without its value. */
export interface DelayedHead {
  readonly id: string;
  readonly event: string;
  /** Of the events with one name and key, only the last one waits. */
  readonly key: string | null;
  readonly dueAtMs: number;
  readonly publishedAtMs: number;
}

/** An event that is not due yet. */
export interface DelayedRow extends DelayedHead {
  /** The publishing service; empty for a person. */
  readonly publisher: string;
  /** The ids of its handlers when it was published, separated by commas. */
  readonly handlers: string;
  readonly payload: Uint8Array;
}

/** The delayed events of one name on one node. */
export interface DelayedCount {
  readonly event: string;
  readonly count: number;
  readonly nextAtMs: number;
}

/** One node's events, for comparison with those of another. */
export interface Comparison {
  readonly heads: readonly DelayedHead[];
  /** Which node keeps an event that both have. */
  readonly keeper: "asker" | "answerer" | "both";
}

const HEAD = "id, event, key, dueAtMs, publishedAtMs";

/** The delayed events in the database of a node. They take no memory while they wait. */
export class DelayedTable {
  constructor(private readonly database: Database) {}

  /**
   * Stores events in their order, and returns the ids of those beyond the limits. A new event replaces the one of its key. With
   * `isMoved` the events come from another node, and the one that was published later stays.
   */
  put(rows: readonly DelayedRow[], isMoved: boolean): string[] {
    return this.database.transaction(() => rows.filter((row) => !this.#put(row, isMoved)).map(({ id }) => id))
      .immediate();
  }

  /** Infinity without events. */
  nextDueMs(): number {
    return this.#all<{ atMs: number | null }>("SELECT min(dueAtMs) AS atMs FROM delayed")[0]!.atMs ?? Infinity;
  }

  /** The first page of the events that are due at `wallMs`. */
  due(wallMs: number): DelayedRow[] {
    return this.#page("dueAtMs <= ?", wallMs);
  }

  /** The distinct values of `DelayedRow.handlers`. */
  handlerLists(): string[] {
    return this.#all<{ handlers: string }>("SELECT DISTINCT handlers FROM delayed").map(({ handlers }) => handlers);
  }

  /** The first page of the events that have one of these `handlerLists`. */
  ofHandlers(lists: readonly string[]): DelayedRow[] {
    return this.#page("handlers IN (SELECT value FROM json_each(?))", JSON.stringify(lists));
  }

  #page(condition: string, value: string | number): DelayedRow[] {
    const from = `FROM delayed WHERE ${condition} ORDER BY dueAtMs, rowid LIMIT ?`;
    let total = 0;
    const fitting = this.#all<{ bytes: number }>(`SELECT length(payload) AS bytes ${from}`, value, PAGE_EVENTS_MAX)
      .filter(({ bytes }) => (total += bytes) <= PAGE_BYTES_MAX);
    return this.#all(`SELECT * ${from}`, value, fitting.length);
  }

  /** Those of `ids` that are stored. */
  among(ids: readonly string[]): string[] {
    return ids.filter((id) => this.#all("SELECT 1 FROM delayed WHERE id = ?", id).length > 0);
  }

  remove(ids: readonly string[]): void {
    this.#all("DELETE FROM delayed WHERE id IN (SELECT value FROM json_each(?))", JSON.stringify(ids));
  }

  /** Cancels an event, and returns its handlers. */
  drop(id: string): string[] {
    return this.database.transaction(() => {
      const [row] = this.#all<{ handlers: string }>("DELETE FROM delayed WHERE id = ? RETURNING handlers", id);
      if (row === undefined) return [];
      this.#all("INSERT INTO dropped VALUES (?)", id);
      this.#all("DELETE FROM dropped WHERE rowid <= last_insert_rowid() - ?", DROPPED_MAX);
      return row.handlers.split(",");
    }).immediate();
  }

  dropped(): string[] {
    return this.#all<{ id: string }>("SELECT id FROM dropped").map(({ id }) => id);
  }

  /** Deletes the events that another node's replace, and returns the ids of that node's events that these replace. */
  compare({ heads, keeper }: Comparison): string[] {
    const [theirs, ours]: [string[], string[]] = [[], []];
    for (const head of heads) {
      const own = this.#counterpartOf(head);
      if (own === undefined || (own.id === head.id && keeper === "both")) continue;
      if (own.id === head.id ? keeper === "answerer" : replaces(own, head)) theirs.push(head.id);
      else if (own.id === head.id || replaces(head, own)) ours.push(own.id);
    }
    this.remove(ours);
    return theirs;
  }

  counts(): DelayedCount[] {
    return this.#all("SELECT event, count(*) AS count, min(dueAtMs) AS nextAtMs FROM delayed GROUP BY event");
  }

  /** The next 1,000 events of one name, or of all. */
  list(event: string | null): DelayedHead[] {
    const sql = `SELECT ${HEAD} FROM delayed WHERE ?1 IS NULL OR event = ?1 ORDER BY dueAtMs, rowid LIMIT ?2`;
    return this.#all(sql, event, PAGE_EVENTS_MAX);
  }

  #put(row: DelayedRow, isMoved: boolean): boolean {
    const { id, event, key, dueAtMs, publishedAtMs, publisher, handlers, payload } = row;
    const before = this.#counterpartOf(row);
    if (before?.id === id || this.#all("SELECT 1 FROM dropped WHERE id = ?", id).length > 0) return true;
    if (isMoved && before !== undefined && before.publishedAtMs > publishedAtMs) return true;
    if (!this.#hasHeadroom(row)) return false;
    if (before !== undefined) this.remove([before.id]);
    const values = [id, event, key, dueAtMs, publishedAtMs, publisher, handlers, payload];
    if (handlers !== "") this.#all("INSERT INTO delayed VALUES (?, ?, ?, ?, ?, ?, ?, ?)", ...values);
    return true;
  }

  /** The stored event of the same id, or else of the same key. */
  #counterpartOf({ id, event, key }: DelayedHead): DelayedHead | undefined {
    return this.#all<DelayedHead>(`SELECT ${HEAD} FROM delayed WHERE id = ?`, id)[0] ??
      this.#all<DelayedHead>(`SELECT ${HEAD} FROM delayed WHERE event = ? AND key = ?`, event, key)[0];
  }

  /** A publisher may fill its share of the capacity that the others leave. */
  #hasHeadroom({ publisher, payload }: DelayedRow): boolean {
    const sql = `SELECT total(events / share) AS events, total(bytes / share) AS bytes
      FROM (SELECT *, iif(publisher = ?, ?, 1) AS share FROM delayed_totals)`;
    const { events, bytes } = this.#all<{ events: number; bytes: number }>(sql, publisher, PUBLISHER_SHARE_MAX)[0]!;
    return events < DELAYED_EVENTS_MAX && bytes + payload.length <= DELAYED_BYTES_MAX;
  }

  #all<Row>(sql: string, ...values: (string | number | Uint8Array | null)[]): Row[] {
    return this.database.query(sql).all(...values) as Row[];
  }
}

/** Whether `later` was published while `earlier` waited. */
function replaces(later: DelayedHead, earlier: DelayedHead): boolean {
  const isLater = later.publishedAtMs === earlier.publishedAtMs
    ? later.id > earlier.id
    : later.publishedAtMs > earlier.publishedAtMs;
  return isLater && later.publishedAtMs < earlier.dueAtMs;
}
