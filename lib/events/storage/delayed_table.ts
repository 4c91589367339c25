import type { Database } from "bun:sqlite";
import { GIB, MIB } from "../../base/mod.ts";
import { PUBLISHER_SHARE_MAX } from "../core/mod.ts";

/** A node keeps at most this many delayed events, and bytes of them. */
export const DELAYED_EVENTS_MAX = 1_000_000;
const DELAYED_BYTES_MAX = 1 * GIB;
const PAGE_EVENTS_MAX = 1000;
const PAGE_BYTES_MAX = 2 * MIB;
/** The number of dropped or replaced events that are remembered for the journals of services with replicated data. */
const DROPPED_MAX = 1000;
/**
 * The number of delivered or cancelled delayed events whose ids a node remembers, so that it can ignore a copy from a
 * service's journal or from another node.
 */
export const ENDED_MAX = 100_000;
/** The maximum number of delayed events in one `Comparison`, the request that checks another node for duplicates. */
export const COMPARED_MAX = 1024;

/**
 * The SQL schema for delayed events. The trigger `delayed_released` deletes a delayed event in the transaction that
 * stores it as an ordinary event.
 */
export const DELAYED_TABLES = `
  CREATE TABLE delayed (
    id TEXT NOT NULL UNIQUE, event TEXT NOT NULL, key TEXT, dueAtMs REAL NOT NULL, publishedAtMs REAL NOT NULL,
    publisher TEXT NOT NULL, handlers TEXT NOT NULL, hasCopies INTEGER NOT NULL, payload BLOB NOT NULL,
    UNIQUE (event, key)
  );
  CREATE INDEX delayed_by_time ON delayed (dueAtMs);
  CREATE INDEX delayed_by_publisher ON delayed (publisher, dueAtMs);
  CREATE TABLE ended (id TEXT NOT NULL UNIQUE);
  CREATE TRIGGER ended_added AFTER INSERT ON ended BEGIN DELETE FROM ended WHERE rowid <= new.rowid - ${ENDED_MAX}; END;
  CREATE TABLE dropped (id TEXT NOT NULL UNIQUE);
  CREATE TABLE delayed_totals (publisher TEXT PRIMARY KEY, events INTEGER NOT NULL, bytes INTEGER NOT NULL);
  CREATE TRIGGER delayed_added AFTER INSERT ON delayed BEGIN
    INSERT INTO delayed_totals VALUES (new.publisher, 1, length(new.payload))
    ON CONFLICT (publisher) DO UPDATE SET events = events + 1, bytes = bytes + excluded.bytes;
  END;
  CREATE TRIGGER delayed_removed AFTER DELETE ON delayed BEGIN
    UPDATE delayed_totals SET events = events - 1, bytes = bytes - length(old.payload) WHERE publisher = old.publisher;
  END;
  CREATE TRIGGER delayed_released AFTER INSERT ON events BEGIN
    INSERT OR IGNORE INTO ended SELECT id FROM delayed WHERE id = new.id AND hasCopies;
    DELETE FROM delayed WHERE id = new.id;
  END;
`;

/** A delayed event without its value. */
export interface DelayedHead {
  readonly id: string;
  readonly event: string;
  /** The deduplication key: a newer event with the same name and key replaces this event. */
  readonly key: string | null;
  readonly dueAtMs: number;
  readonly publishedAtMs: number;
}

/** An event that is not due yet. */
export interface DelayedRow extends DelayedHead {
  /** The publishing service; empty if a user published the event directly. */
  readonly publisher: string;
  /** The ids of the handlers that the event had when it was published, separated by commas. */
  readonly handlers: string;
  /** Whether another node, or the publishing service's replicated journal, may have a copy of this event. */
  readonly hasCopies: boolean;
  readonly payload: Uint8Array;
}

/** An event to store. */
export interface ArrivingRow extends DelayedRow {
  /** Whether the event was just published; false if a journal replays it or another node hands it over. */
  readonly isNew: boolean;
}

/**
 * A delayed event that the requesting node must not release, because the responding node has a copy or a replacement.
 */
export interface Superseded {
  readonly id: string;
  /**
   * The publication time of the event that replaces this event. Null if the responding node keeps its own copy of this
   * event, or has already delivered or cancelled it.
   */
  readonly replacedAtMs: number | null;
}

/** The delayed events of one name on one node. */
export interface DelayedCount {
  readonly event: string;
  readonly count: number;
  readonly nextAtMs: number;
}

/** A node's delayed events, sent to another node to find duplicates and replacements. */
export interface Comparison {
  readonly heads: readonly DelayedHead[];
  /** The node that keeps an event if both nodes have it. */
  readonly keeper: "asker" | "answerer" | "both";
}

const HEAD = "id, event, key, dueAtMs, publishedAtMs";
const OTHER_PUBLISHERS = "FROM delayed_totals WHERE publisher NOT IN (SELECT value FROM json_each(?))";

/** The delayed events in the database of a node. They take no memory while they wait. */
export class DelayedTable {
  constructor(private readonly database: Database) {}

  /**
   * Stores events in order, and returns the ids of those refused by the limits. Ignores events that were already
   * released or cancelled.
   */
  put(rows: readonly ArrivingRow[]): string[] {
    return this.database.transaction(() => rows.filter((row) => !this.#put(row)).map(({ id }) => id)).immediate();
  }

  /** Returns the earliest due time, ignoring the `skipped` publishers. Infinity if there are no events. */
  nextDueMs(skipped: readonly string[]): number {
    const first = "SELECT min(dueAtMs) FROM delayed WHERE publisher = delayed_totals.publisher";
    const sql = `SELECT min((${first})) AS atMs ${OTHER_PUBLISHERS}`;
    return this.#all<{ atMs: number | null }>(sql, JSON.stringify(skipped))[0]!.atMs ?? Infinity;
  }

  /** The first page of the events that are due at `wallMs`, without those of the `skipped` publishers. */
  due(wallMs: number, skipped: readonly string[]): DelayedRow[] {
    if (skipped.length === 0) return this.#page("dueAtMs <= ?", wallMs);
    return this.#page(
      `dueAtMs <= ? AND publisher IN (SELECT publisher ${OTHER_PUBLISHERS})`,
      wallMs,
      JSON.stringify(skipped),
    );
  }

  /** The distinct values of `DelayedRow.handlers`. */
  handlerLists(): string[] {
    return this.#all<{ handlers: string }>("SELECT DISTINCT handlers FROM delayed").map(({ handlers }) => handlers);
  }

  /** Returns the first page of the delayed events whose `handlers` column equals one of `lists`. */
  ofHandlers(lists: readonly string[]): DelayedRow[] {
    return this.#page("handlers IN (SELECT value FROM json_each(?))", JSON.stringify(lists));
  }

  #page(condition: string, ...values: (string | number)[]): DelayedRow[] {
    const from = `FROM delayed WHERE ${condition} ORDER BY dueAtMs, rowid LIMIT ?`;
    let total = 0;
    const fitting = this.#all<{ bytes: number }>(`SELECT length(payload) AS bytes ${from}`, ...values, PAGE_EVENTS_MAX)
      .filter(({ bytes }) => (total += bytes) <= PAGE_BYTES_MAX);
    return this.#all<DelayedRow>(`SELECT * ${from}`, ...values, fitting.length)
      .map((row) => ({ ...row, hasCopies: Boolean(row.hasCopies) }));
  }

  /** The ids among `ids` whose events this table has. */
  among(ids: readonly string[]): string[] {
    return ids.filter((id) => this.#all("SELECT 1 FROM delayed WHERE id = ?", id).length > 0);
  }

  remove(ids: readonly string[]): void {
    this.#all("DELETE FROM delayed WHERE id IN (SELECT value FROM json_each(?))", JSON.stringify(ids));
  }

  /** Records that another node may also have these events. */
  markCopied(ids: readonly string[]): void {
    this.#all("UPDATE delayed SET hasCopies = 1 WHERE id IN (SELECT value FROM json_each(?))", JSON.stringify(ids));
  }

  /** Cancels an event, and returns its handlers. */
  drop(id: string): string[] {
    return this.database.transaction(() => {
      const [row] = this.#all<{ handlers: string }>("DELETE FROM delayed WHERE id = ? RETURNING handlers", id);
      if (row === undefined) return [];
      this.#noteCancelled(id);
      return row.handlers.split(",");
    }).immediate();
  }

  dropNamed(events: string[]): number {
    return this.database.transaction(() => {
      const rows = events.flatMap((event) =>
        this.#all<{ id: string }>("DELETE FROM delayed WHERE event = ? RETURNING id", event)
      );
      for (const { id } of rows) this.#noteCancelled(id);
      return rows.length;
    }).immediate();
  }

  dropped(): string[] {
    return this.#all<{ id: string }>("SELECT id FROM dropped").map(({ id }) => id);
  }

  /**
   * Compares with another node's events. Deletes the local events that they supersede, and returns the remote events
   * that local ones supersede.
   */
  compare({ heads, keeper }: Comparison): Superseded[] {
    return this.database.transaction(() => heads.flatMap((head) => this.#compare(head, keeper) ?? [])).immediate();
  }

  /** Deletes delayed events and remembers their ids, so that copies that arrive later are ignored. */
  cancel(ids: readonly string[]): void {
    this.database.transaction(() => ids.forEach((id) => this.#cancel(id))).immediate();
  }

  /**
   * Moves each event's publication time to just after that of the event that would replace it, to compensate for
   * another node's clock being ahead. Returns the events that were updated.
   */
  postdate(events: readonly Superseded[]): DelayedHead[] {
    const sql =
      `UPDATE delayed SET publishedAtMs = ?2 + 1 WHERE id = ?1 AND publishedAtMs <= ?2 AND ?2 < dueAtMs RETURNING ${HEAD}`;
    return this.database.transaction(() =>
      events.flatMap(({ id, replacedAtMs }) => this.#all<DelayedHead>(sql, id, replacedAtMs))
    ).immediate();
  }

  counts(): DelayedCount[] {
    return this.#all("SELECT event, count(*) AS count, min(dueAtMs) AS nextAtMs FROM delayed GROUP BY event");
  }

  /** The next 1,000 events of one name, or of all. */
  list(event: string | null): DelayedHead[] {
    const sql = `SELECT ${HEAD} FROM delayed WHERE ?1 IS NULL OR event = ?1 ORDER BY dueAtMs, rowid LIMIT ?2`;
    return this.#all(sql, event, PAGE_EVENTS_MAX);
  }

  #put(row: ArrivingRow): boolean {
    const { id, event, dueAtMs, publishedAtMs, publisher, handlers, hasCopies, payload } = row;
    const stored = this.#counterpartOf(row);
    if (stored?.id === id || this.#hasEnded(id)) return true;
    const isOlder = !row.isNew && stored !== undefined && stored.publishedAtMs > publishedAtMs;
    if (isOlder && replaces(stored, row)) {
      this.#noteCancelled(id);
      return true;
    }
    if (!this.#hasHeadroom(row)) return false;
    // The new event replaces the stored event with the same deduplication key. If the stored event was already due when
    // the new one was published, it stays and only loses its key.
    if (stored !== undefined && !isOlder) {
      if (stored.dueAtMs > publishedAtMs) this.#cancel(stored.id);
      else this.#all("UPDATE delayed SET key = NULL WHERE id = ?", stored.id);
    }
    const key = isOlder ? null : row.key;
    const values = [id, event, key, dueAtMs, publishedAtMs, publisher, handlers, Number(hasCopies), payload];
    if (handlers !== "") this.#all("INSERT INTO delayed VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)", ...values);
    return true;
  }

  #compare(head: DelayedHead, keeper: Comparison["keeper"]): Superseded | undefined {
    const { id } = head;
    if (this.#hasEnded(id)) return { id, replacedAtMs: null };
    const own = this.#counterpartOf(head);
    if (own === undefined) return undefined;
    if (own.id === id) {
      if (keeper === "answerer") return { id, replacedAtMs: null };
      if (keeper === "asker") this.remove([id]);
    } else if (replaces(own, head)) return { id, replacedAtMs: own.publishedAtMs };
    else if (replaces(head, own)) this.#cancel(own.id);
    return undefined;
  }

  #cancel(id: string): void {
    const [row] = this.#all<{ hasCopies: number }>("DELETE FROM delayed WHERE id = ? RETURNING hasCopies", id);
    if (row?.hasCopies) this.#noteCancelled(id);
  }

  #noteCancelled(id: string): void {
    this.#all("INSERT INTO ended VALUES (?)", id);
    this.#all("INSERT OR REPLACE INTO dropped VALUES (?)", id);
    this.#all("DELETE FROM dropped WHERE rowid <= last_insert_rowid() - ?", DROPPED_MAX);
  }

  #hasEnded(id: string): boolean {
    return this.#all("SELECT 1 FROM ended WHERE id = ?", id).length > 0;
  }

  /** The stored event of the same id, or else of the same key. */
  #counterpartOf({ id, event, key }: DelayedHead): DelayedHead | undefined {
    return this.#all<DelayedHead>(`SELECT ${HEAD} FROM delayed WHERE id = ?`, id)[0] ??
      this.#all<DelayedHead>(`SELECT ${HEAD} FROM delayed WHERE event = ? AND key = ?`, event, key)[0];
  }

  /**
   * Whether a delayed event fits within the node's limits. One publisher may use `PUBLISHER_SHARE_MAX` of the capacity
   * that other publishers do not use.
   */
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

/**
 * Whether the delayed event `later` replaces `earlier`: it was published after `earlier`, and before `earlier` was due.
 */
function replaces(later: DelayedHead, earlier: DelayedHead): boolean {
  const isLater = later.publishedAtMs === earlier.publishedAtMs
    ? later.id > earlier.id
    : later.publishedAtMs > earlier.publishedAtMs;
  return isLater && later.publishedAtMs < earlier.dueAtMs;
}
