import { Database } from "bun:sqlite";
import { closeSync, existsSync, openSync } from "node:fs";
import { MIB } from "../../base/mod.ts";
import type { StoreChange, StoredJob, WaitingEvent } from "../core/mod.ts";
import { DELAYED_TABLES, DelayedTable } from "./delayed_table.ts";
import { BundledTable } from "./bundled_table.ts";
import type { EventTotals } from "../../service/agent_api/mod.ts";

/** One page has at most this many dead letters or events, and ends after this many bytes of payloads. */
export const PAGE_ROWS_MAX = 1000;
export const PAGE_BYTES_MAX = 2 * MIB;

const TABLES = `
  CREATE TABLE events (sequence INTEGER PRIMARY KEY, id TEXT NOT NULL, publishedAtMs REAL NOT NULL, payload BLOB NOT NULL);
  CREATE TABLE jobs (
    sequence INTEGER NOT NULL, handler TEXT NOT NULL, key TEXT,
    attempts INTEGER NOT NULL, failures INTEGER NOT NULL, dueAtMs REAL NOT NULL, keyRule TEXT NOT NULL DEFAULT '',
    PRIMARY KEY (sequence, handler)
  ) WITHOUT ROWID;
  CREATE TABLE dead (
    id TEXT NOT NULL, handler TEXT NOT NULL, key TEXT, publishedAtMs REAL NOT NULL, diedAtMs REAL NOT NULL,
    attempts INTEGER NOT NULL, code TEXT NOT NULL, message TEXT NOT NULL, payload BLOB NOT NULL,
    UNIQUE (id, handler)
  );
  CREATE INDEX dead_by_handler ON dead (handler);
`;
/** The index by which dead letters are retried in the order of their publication. */
export const DEAD_BY_TIME = "CREATE INDEX dead_by_time ON dead (publishedAtMs);";
const FORMAT = 2;

/** Keeps the size of the dead letters in memory, so that checking their bound reads none of them. */
const DEAD_SIZE = `
  PRAGMA temp_store = MEMORY;
  PRAGMA recursive_triggers = ON; -- Otherwise a row that INSERT OR REPLACE deletes fires no trigger.
  CREATE TEMP TABLE dead_size AS SELECT count(*) AS letters, total(length(payload)) AS bytes FROM dead;
  CREATE TEMP TRIGGER dead_added AFTER INSERT ON main.dead
    BEGIN UPDATE dead_size SET letters = letters + 1, bytes = bytes + length(NEW.payload); END;
  CREATE TEMP TRIGGER dead_removed AFTER DELETE ON main.dead
    BEGIN UPDATE dead_size SET letters = letters - 1, bytes = bytes - length(OLD.payload); END;
`;

/** The number of a node's dead letters, and the bytes of their payloads. */
export interface DeadSize {
  readonly letters: number;
  readonly bytes: number;
}

/** A dead letter: an event whose delivery to one handler has failed permanently. */
export interface DeadRow {
  readonly id: string;
  readonly handler: string;
  readonly key: string | null;
  readonly publishedAtMs: number;
  readonly diedAtMs: number;
  readonly attempts: number;
  readonly code: string;
  readonly message: string;
  readonly payload: Uint8Array | null;
}

/** A page of dead letters, without payloads. */
export interface DeadPage {
  readonly letters: DeadRow[];
  /** The value to pass to `deadPage` to get the next page; null on the last page. */
  readonly next: number | null;
}

const DEAD_COLUMNS = "id, handler, key, publishedAtMs, diedAtMs, attempts, code, message";

/** The database of a node's events. Every method blocks, and throws what SQLite throws. */
export class EventDatabase {
  readonly #database: Database;

  /** Opens the database, and creates the file if it is missing. */
  constructor(path: string) {
    // Closing an existing file would drop the locks of this process's other connections, such as a snapshot's.
    if (!existsSync(path)) closeSync(openSync(path, "a", 0o600));
    const database = this.#database = new Database(path, { strict: true });
    try {
      const { user_version: format } = database.query("PRAGMA user_version").get() as { user_version: number };
      if (format !== 0 && format !== FORMAT) {
        throw new Error(`its format is ${format}, and this version of cell reads ${FORMAT}`);
      }
      if (format === 0) database.run("PRAGMA auto_vacuum = INCREMENTAL");
      database.run("PRAGMA busy_timeout = 2000; PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL");
      // On macOS only F_FULLFSYNC waits for the disk itself.
      database.run("PRAGMA fullfsync = ON; PRAGMA checkpoint_fullfsync = ON");
      database.run(`PRAGMA journal_size_limit = ${16 * MIB}`);
      const create = `${TABLES} ${DEAD_BY_TIME} ${DELAYED_TABLES} PRAGMA user_version = ${FORMAT}`;
      if (format === 0) database.transaction(() => database.run(create))();
      database.run(DEAD_SIZE);
    } catch (error) {
      database.close();
      throw error;
    }
  }

  /** Returns the waiting events with their jobs, in sequence order. */
  waiting(): WaitingEvent[] {
    const rows = this.#database.query("SELECT * FROM jobs").all() as (StoredJob & { sequence: number })[];
    const jobs = Map.groupBy(rows, ({ sequence }) => sequence);
    const sql = "SELECT sequence, id, publishedAtMs, length(payload) AS bytes FROM events ORDER BY sequence";
    const events = this.#database.query(sql).all() as Omit<WaitingEvent, "jobs">[];
    return events.map((event) => ({ ...event, jobs: jobs.get(event.sequence) ?? [] }));
  }

  /** Writes all changes or none, with one flush of the disk. Returns the size of the dead letters afterwards. */
  commit(changes: readonly StoreChange[]): DeadSize {
    this.#database.transaction(() => changes.forEach((change) => this.#apply(change))).immediate();
    return this.deadSize();
  }

  deadSize(): DeadSize {
    return this.#database.query("SELECT letters, bytes FROM dead_size").get() as DeadSize;
  }

  deadCounts(): { handler: string; dead: number }[] {
    return this.#database.query("SELECT handler, count(*) AS dead FROM dead GROUP BY handler").all() as never;
  }

  /**
   * Returns the dead letters of one event, with payloads. With a null `id`, returns the newest letters of all events,
   * without payloads.
   */
  dead(id: string | null): DeadRow[] {
    if (id !== null) {
      return this.#database.query(`SELECT ${DEAD_COLUMNS}, payload FROM dead WHERE id = ?`).all(id) as DeadRow[];
    }
    const sql = `SELECT ${DEAD_COLUMNS}, NULL AS payload FROM dead ORDER BY rowid DESC LIMIT ${PAGE_ROWS_MAX}`;
    return this.#database.query(sql).all() as DeadRow[];
  }

  totals(): EventTotals {
    const sql = `SELECT (SELECT count(DISTINCT sequence) FROM jobs) AS waiting, (SELECT count(*) FROM dead) AS dead,
      (SELECT total(events) FROM delayed_totals) AS delayed`;
    const totals = this.#database.query(sql).get() as EventTotals;
    return { ...totals, waiting: totals.waiting + new BundledTable(this.#database).size() };
  }

  /** Returns a page of dead letters in order of arrival. Pass 0 for the first page. */
  deadPage(after: number): DeadPage {
    const sql = `SELECT rowid, ${DEAD_COLUMNS}, NULL AS payload FROM dead WHERE rowid > ? ORDER BY rowid LIMIT ?`;
    const rows = this.#database.query(sql).all(after, PAGE_ROWS_MAX) as (DeadRow & { rowid: number })[];
    return { letters: rows.map(({ rowid: _, ...letter }) => letter), next: rows[PAGE_ROWS_MAX - 1]?.rowid ?? null };
  }

  /**
   * Returns a page of these handlers' dead letters with payloads, ordered by publication time from `fromMs`. Skips
   * letters created since `sinceMs`.
   */
  earliestDead(handlers: readonly string[], sinceMs: number | null, fromMs: number): DeadRow[] {
    // Include letters dated in the future: they were created before the clock was set back.
    const sql = `SELECT rowid FROM dead INDEXED BY dead_by_time
      WHERE publishedAtMs >= ?4 AND handler IN (SELECT value FROM json_each(?1))
      AND (?2 IS NULL OR diedAtMs NOT BETWEEN ?2 AND ?3) ORDER BY publishedAtMs, rowid LIMIT ${PAGE_ROWS_MAX}`;
    const read = this.#database.query(`SELECT ${DEAD_COLUMNS}, payload FROM dead WHERE rowid = ?`);
    const letters: DeadRow[] = [];
    let bytes = 0;
    for (const [rowid] of this.#database.query(sql).values(JSON.stringify(handlers), sinceMs, Date.now(), fromMs)) {
      letters.push(read.get(rowid!) as DeadRow);
      if ((bytes += letters.at(-1)!.payload!.length) >= PAGE_BYTES_MAX) break;
    }
    return letters;
  }

  /** Stores dead letters from another node. They must include their payloads. */
  putDead(letters: readonly DeadRow[]): void {
    this.#database.transaction(() => {
      for (const { id, handler, key, publishedAtMs, diedAtMs, attempts, code, message, payload } of letters) {
        const sql = `INSERT OR REPLACE INTO dead (${DEAD_COLUMNS}, payload) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)`;
        this.#run(sql, id, handler, key, publishedAtMs, diedAtMs, attempts, code, message, payload);
      }
    }).immediate();
  }

  deleteDead(letters: readonly Pick<DeadRow, "id" | "handler">[]): void {
    this.#database.transaction(() => {
      for (const { id, handler } of letters) this.#run("DELETE FROM dead WHERE id = ? AND handler = ?", id, handler);
    }).immediate();
  }

  /** Deletes the letters of one event, and returns their handlers. */
  drop(id: string): string[] {
    return this.#database.query("DELETE FROM dead WHERE id = ? RETURNING handler").values(id).flat() as string[];
  }

  /** Deletes the dead letters of a handler, and returns their number. */
  dropDeadOf(handler: string): number {
    const before = this.deadSize().letters;
    this.#run("DELETE FROM dead WHERE handler = ?", handler);
    return before - this.deadSize().letters;
  }

  /** Gives the database's free pages back to the file system. */
  shrink(): void {
    this.#database.run("PRAGMA incremental_vacuum");
  }

  /** Calls a method of `DelayedTable`. */
  delayed(method: keyof DelayedTable, args: unknown[]): unknown {
    return (new DelayedTable(this.#database)[method] as (...args: unknown[]) => unknown)(...args);
  }

  /** Calls a method of `BundledTable`. */
  bundled(method: keyof BundledTable, args: unknown[]): unknown {
    return (new BundledTable(this.#database)[method] as (...args: unknown[]) => unknown)(...args);
  }

  close(): void {
    this.#database.close();
  }

  #apply(change: StoreChange): void {
    if (change.kind === "add") return this.#add(change);
    const { sequence, handler } = change;
    const job = "sequence = ? AND handler = ?";
    if (change.kind === "retry") {
      const { attempts, failures, dueAtMs } = change;
      const sql = `UPDATE jobs SET attempts = ?, failures = ?, dueAtMs = ? WHERE ${job}`;
      return void this.#run(sql, attempts, failures, dueAtMs, sequence, handler);
    }
    if (change.kind === "bundled") new BundledTable(this.#database).append(change.peer, sequence, handler, Date.now());
    if (change.kind === "dead") {
      const sql = `INSERT OR REPLACE INTO dead SELECT id, handler, key, publishedAtMs, ?, ?, ?, ?, payload
        FROM jobs JOIN events USING (sequence) WHERE ${job}`;
      this.#run(sql, change.diedAtMs, change.attempts, change.code, change.message, sequence, handler);
    }
    this.#run(`DELETE FROM jobs WHERE ${job}`, sequence, handler);
    this.#run(
      "DELETE FROM events WHERE sequence = ?1 AND NOT EXISTS (SELECT 1 FROM jobs WHERE sequence = ?1)",
      sequence,
    );
  }

  #add(
    { event: { sequence, id, publishedAtMs, jobs }, payload, isRevived, bundledRow }: StoreChange & { kind: "add" },
  ): void {
    if (bundledRow !== undefined) new BundledTable(this.#database).remove(bundledRow);
    this.#run("INSERT INTO events VALUES (?, ?, ?, ?)", sequence, id, publishedAtMs, payload);
    for (const { handler, key, attempts, failures, keyRule } of jobs) {
      this.#run("INSERT INTO jobs VALUES (?, ?, ?, ?, ?, 0, ?)", sequence, handler, key, attempts, failures, keyRule);
      if (isRevived) this.#run("DELETE FROM dead WHERE id = ? AND handler = ?", id, handler);
    }
  }

  #run(sql: string, ...values: (string | number | Uint8Array | null)[]): void {
    this.#database.query(sql).run(...values);
  }
}
