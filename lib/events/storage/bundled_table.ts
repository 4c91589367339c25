import type { Database } from "bun:sqlite";
import { shardOf, WAITING_BYTES_MAX, WAITING_EVENTS_MAX } from "../core/mod.ts";

/**
 * `bundled` has the events that wait for a peer's acknowledgement ("out"), and those that have arrived and are not queued
 * yet ("in"). A row of `bundled_streams` has the last number that was given out, or that has arrived without a gap.
 * `bundled_keys` has the keys whose events a peer may not have run yet, each with the number of its last event.
 */
const TABLES = `
  CREATE TABLE IF NOT EXISTS bundled (
    direction TEXT NOT NULL, peer TEXT NOT NULL, handler TEXT NOT NULL, number INTEGER NOT NULL, previous INTEGER NOT NULL,
    sentIn INTEGER NOT NULL DEFAULT 0, id TEXT NOT NULL, key TEXT, keyRule TEXT NOT NULL, publishedAtMs REAL NOT NULL,
    isForwarded INTEGER NOT NULL DEFAULT 0, payload BLOB NOT NULL
  );
  CREATE INDEX IF NOT EXISTS bundled_by_stream ON bundled (direction, peer, handler, number);
  CREATE TABLE IF NOT EXISTS bundled_streams (
    direction TEXT NOT NULL, peer TEXT NOT NULL, handler TEXT NOT NULL, last INTEGER NOT NULL, usedAtMs REAL NOT NULL,
    PRIMARY KEY (direction, peer, handler)
  ) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS bundled_keys (
    peer TEXT NOT NULL, handler TEXT NOT NULL, keyRule TEXT NOT NULL, key TEXT NOT NULL, shard INTEGER NOT NULL,
    number INTEGER NOT NULL, PRIMARY KEY (peer, handler, keyRule, key)
  ) WITHOUT ROWID;
`;
const STREAM = "direction = ? AND peer = ? AND handler = ?";
const EVENT_COLUMNS = "handler, number, previous, id, key, keyRule, publishedAtMs, payload";
/** Numbers follow the clock, so that a node which was restored from a backup gives out none twice. */
const NUMBERS_PER_MS = 1000;
/** The maximum number of handlers for which one peer may send events. */
const INCOMING_STREAMS_MAX = 1000;

/** An event for one handler, in the stream of that handler from one node to another. */
export interface NumberedEvent {
  readonly handler: string;
  /** Grows with each event of the stream, by any amount. */
  readonly number: number;
  /** The number of the event before it; 0 if the receiver has acknowledged all earlier ones. */
  readonly previous: number;
  readonly id: string;
  readonly key: string | null;
  readonly keyRule: string;
  readonly publishedAtMs: number;
  readonly payload: Uint8Array;
}

/** The part of a stream that the receiver has on its disk. */
export interface Acknowledgement {
  readonly handler: string;
  /** The receiver has all events up to this number. */
  readonly last: number;
  /** The first event that it holds behind a gap; null if there is no gap. */
  readonly firstHeld: number | null;
  /** The shards of the keys whose events it has not run yet. Shards keep the list short, however many keys wait. */
  readonly unfinished: readonly number[];
}

/** A key whose events `peer` may not have run yet. */
export interface FarKey {
  readonly peer: string;
  readonly handler: string;
  readonly keyRule: string;
  readonly key: string;
}

/** An event that waits for an acknowledgement, without its content. */
export interface OutgoingHead {
  readonly row: number;
  readonly handler: string;
  readonly number: number;
  /** The number of the last bundle that had it; 0 if none had, or if that bundle is known to be lost. */
  readonly sentIn: number;
  /** The size of its payload and its texts. */
  readonly bytes: number;
}

/** The size of one stream. */
export interface StreamCounts {
  readonly direction: "in" | "out";
  readonly peer: string;
  readonly handler: string;
  readonly last: number;
  readonly usedAtMs: number;
  /** The number of its `FarKey`s. */
  readonly keys: number;
  readonly events: number;
  readonly bytes: number;
  readonly oldestAtMs: number | null;
}

/** The numbered events between this node and the nodes that it reaches by bundles. Every method blocks. */
export class BundledTable {
  constructor(private readonly database: Database) {}

  /** Creates the tables, which a node without bundles never has. */
  create(): void {
    this.database.transaction(() => this.database.run(TABLES)).immediate();
  }

  /** The number of events in both directions. */
  size(): number {
    return this.#exists ? Number(this.database.query("SELECT count(*) FROM bundled").values()[0]![0]) : 0;
  }

  counts(): StreamCounts[] {
    if (!this.#exists) return [];
    return this.database.query(
      `SELECT direction, peer, handler, last, usedAtMs, count(number) AS events,
        total(length(payload) + length(keyRule)) AS bytes, min(publishedAtMs) AS oldestAtMs,
        (SELECT count(*) FROM bundled_keys
          WHERE stream.direction = 'out' AND peer = stream.peer AND handler = stream.handler) AS keys
      FROM bundled_streams AS stream LEFT JOIN bundled USING (direction, peer, handler) GROUP BY direction, peer, handler`,
    ).all() as StreamCounts[];
  }

  /** The ids of the events that wait for an acknowledgement, and the keys that peers may not have finished. */
  pending(): { ids: string[]; keys: FarKey[] } {
    return {
      ids: this.database.query("SELECT id FROM bundled WHERE direction = 'out'").values().flat() as string[],
      keys: this.database.query("SELECT peer, handler, keyRule, key FROM bundled_keys").all() as FarKey[],
    };
  }

  /** Copies a waiting job to the end of its stream to `peer`. The caller deletes the job in the same transaction. */
  append(peer: string, sequence: number, handler: string, nowMs: number): void {
    const number = Math.max(this.#last("out", peer, handler) + 1, Math.floor(nowMs) * NUMBERS_PER_MS);
    const [job] = this.database.query(
      `INSERT INTO bundled (direction, peer, isForwarded, ${EVENT_COLUMNS})
      SELECT 'out', ?1, sequence < 0, handler, ?2,
        coalesce((SELECT max(number) FROM bundled WHERE direction = 'out' AND peer = ?1 AND handler = ?4), 0),
        id, key, keyRule, publishedAtMs, payload
      FROM jobs JOIN events USING (sequence) WHERE sequence = ?3 AND handler = ?4 RETURNING key, keyRule`,
    ).all(peer, number, sequence, handler) as Pick<NumberedEvent, "key" | "keyRule">[];
    this.#setLast("out", peer, handler, number);
    if (job === undefined || job.key === null) return;
    this.database.query("INSERT OR REPLACE INTO bundled_keys VALUES (?, ?, ?, ?, ?, ?)")
      .run(peer, handler, job.keyRule, job.key, shardOf(job.key), number);
  }

  outgoing(peer: string): OutgoingHead[] {
    return this.database.query(
      `SELECT rowid AS row, handler, number, sentIn,
        length(payload) + length(CAST(handler || id || coalesce(key, '') || keyRule AS BLOB)) AS bytes
      FROM bundled WHERE direction = 'out' AND peer = ? ORDER BY number`,
    ).all(peer) as OutgoingHead[];
  }

  /** Returns the outgoing events of `rows` that are still there, and records that the bundle `sentIn` has them. */
  send(peer: string, rows: readonly number[], sentIn: number): NumberedEvent[] {
    return this.database.query(
      `UPDATE bundled SET sentIn = ? WHERE direction = 'out' AND peer = ? AND rowid IN (SELECT value FROM json_each(?))
      RETURNING ${EVENT_COLUMNS}`,
    ).all(sentIn, peer, JSON.stringify(rows)) as NumberedEvent[];
  }

  /**
   * Deletes the acknowledged events, and returns their count. The peer has seen the bundle `seen`, so an event of that
   * bundle or an earlier one is lost unless the peer holds it.
   */
  acknowledge(peer: string, acknowledgements: readonly Acknowledgement[], seen: number): number {
    return this.database.transaction(() => {
      let count = 0;
      for (const { handler } of this.counts().filter((one) => one.direction === "out" && one.peer === peer)) {
        const { last = 0, firstHeld = null, unfinished = [] } = acknowledgements.find((one) =>
          one.handler === handler
        ) ?? {};
        if (last > this.#last("out", peer, handler)) this.#renumberAbove(peer, handler, last);
        const run = (sql: string, ...values: (number | null)[]): number =>
          this.database.query(sql).run("out", peer, handler, ...values).changes;
        count += run(`DELETE FROM bundled WHERE ${STREAM} AND number <= ?`, last);
        run(`UPDATE bundled SET previous = 0 WHERE ${STREAM} AND previous BETWEEN 1 AND ?`, last);
        run(
          `UPDATE bundled SET sentIn = 0 WHERE ${STREAM} AND sentIn BETWEEN 1 AND ? AND number < coalesce(?, number + 1)`,
          seen,
          firstHeld,
        );
        this.database.query(
          `DELETE FROM bundled_keys WHERE peer = ? AND handler = ? AND number <= ?
          AND shard NOT IN (SELECT value FROM json_each(?))`,
        ).run(peer, handler, last, JSON.stringify(unfinished));
      }
      return count;
    }).immediate();
  }

  /** Deletes an event, and returns its handlers. An event behind a gap stays, since its sender would repeat it. */
  drop(id: string): string[] {
    const { database } = this;
    return database.transaction(() => {
      const dropped = database.query(
        `DELETE FROM bundled WHERE rowid IN (
          SELECT bundled.rowid FROM bundled JOIN bundled_streams USING (direction, peer, handler)
          WHERE id = ? AND number <= last
        ) RETURNING direction, peer, handler, number, previous, keyRule, key`,
      ).all(id) as (Pick<StreamCounts, "direction" | "peer"> & NumberedEvent)[];
      const outgoing = dropped.filter(({ direction }) => direction === "out").sort((a, b) => b.number - a.number);
      for (const { peer, handler, number, previous, keyRule, key } of outgoing) {
        // The receiver would hold the next event forever, behind the gap.
        database.query(`UPDATE bundled SET previous = ?, sentIn = 0 WHERE ${STREAM} AND previous = ?`)
          .run(previous, "out", peer, handler, number);
        if (key !== null) this.#recountKey({ peer, handler, keyRule, key });
      }
      return dropped.map(({ handler }) => handler);
    }).immediate();
  }

  /** Deletes all events of a handler, and returns their count. */
  purge(handler: string): number {
    return this.database.transaction(() => {
      this.database.query("DELETE FROM bundled_keys WHERE handler = ?").run(handler);
      return this.database.query("DELETE FROM bundled WHERE handler = ?").run(handler).changes;
    }).immediate();
  }

  /** Deletes the keys of the empty streams to the nodes `gone`, and the empty streams that are unused since `beforeMs`. */
  prune(gone: readonly string[], beforeMs: number): void {
    this.database.transaction(() => {
      for (const { direction, peer, handler, events, keys, usedAtMs } of this.counts()) {
        if (events > 0) continue;
        if (keys > 0 && gone.includes(peer)) {
          this.database.query("DELETE FROM bundled_keys WHERE peer = ? AND handler = ?").run(peer, handler);
        } else if (keys === 0 && usedAtMs < beforeMs) {
          this.database.query(`DELETE FROM bundled_streams WHERE ${STREAM}`).run(direction, peer, handler);
        }
      }
    }).immediate();
  }

  /** Stores the events that are new, as far as the peer's quota allows. Returns their count. */
  receive(peer: string, events: readonly NumberedEvent[]): number {
    const { database } = this;
    return database.transaction(() => {
      const held = this.counts().filter((one) => one.direction === "in" && one.peer === peer);
      let count = held.reduce((sum, one) => sum + one.events, 0);
      let bytes = held.reduce((sum, one) => sum + one.bytes, 0);
      let added = 0;
      const streams = new Set(held.map(({ handler }) => handler));
      for (const { handler, number, previous, id, key, keyRule, publishedAtMs, payload } of events) {
        if (!streams.has(handler) && streams.size >= INCOMING_STREAMS_MAX) continue;
        if (number <= this.#last("in", peer, handler)) continue;
        const repeated = database.query(
          `UPDATE bundled SET previous = min(previous, ?) WHERE ${STREAM} AND number = ?`,
        );
        if (repeated.run(previous, "in", peer, handler, number).changes > 0) continue;
        if (++count > WAITING_EVENTS_MAX || (bytes += payload.length + keyRule.length) > WAITING_BYTES_MAX) break;
        database.query(
          `INSERT INTO bundled (direction, peer, ${EVENT_COLUMNS}) VALUES ('in', ?, ?, ?, ?, ?, ?, ?, ?, ?)`,
        )
          .run(peer, handler, number, previous, id, key, keyRule, publishedAtMs, payload);
        streams.add(handler);
        added++;
      }
      for (const handler of streams.intersection(new Set(events.map(({ handler }) => handler)))) {
        this.#advance(peer, handler);
      }
      return added;
    }).immediate();
  }

  acknowledgements(peer: string): Acknowledgement[] {
    const streams = this.database.query(
      `SELECT handler, last, (
        SELECT min(number) FROM bundled
        WHERE direction = 'in' AND peer = stream.peer AND handler = stream.handler AND number > stream.last
      ) AS firstHeld FROM bundled_streams AS stream WHERE direction = 'in' AND peer = ?`,
    ).all(peer) as Omit<Acknowledgement, "unfinished">[];
    // An event that has arrived is an adopted job, is not queued yet, or is on its way to the handler's next node.
    const keys = this.database.query(
      `SELECT handler, key FROM jobs WHERE sequence < 0 AND key IS NOT NULL UNION
      SELECT handler, key FROM bundled WHERE (isForwarded OR (direction = 'in' AND peer = ?)) AND key IS NOT NULL`,
    ).all(peer) as Pick<FarKey, "handler" | "key">[];
    const byHandler = Map.groupBy(keys, ({ handler }) => handler);
    return streams.map((stream) => (
      { ...stream, unfinished: [...new Set(byHandler.get(stream.handler)?.map(({ key }) => shardOf(key)))] }
    ));
  }

  /**
   * Returns the next events between this node and `peer` that this node has to deliver itself: those that have arrived
   * without a gap, or all if the peer `isGone`.
   */
  due(peer: string, isGone: boolean, rowsMax: number, bytesMax: number): (NumberedEvent & { row: number })[] {
    const rows = this.database.query(
      `SELECT bundled.rowid FROM bundled JOIN bundled_streams USING (direction, peer, handler)
      WHERE peer = ? AND (? OR (direction = 'in' AND number <= last)) ORDER BY number LIMIT ?`,
    ).values(peer, Number(isGone), rowsMax);
    const read = this.database.query(`SELECT rowid AS row, ${EVENT_COLUMNS} FROM bundled WHERE rowid = ?`);
    const events: (NumberedEvent & { row: number })[] = [];
    let bytes = 0;
    for (const [row] of rows) {
      events.push(read.get(row!) as NumberedEvent & { row: number });
      if ((bytes += events.at(-1)!.payload.length) >= bytesMax) break;
    }
    return events;
  }

  /** Deletes an event that `due` has returned. The caller adds it to the waiting events in the same transaction. */
  remove(row: number): void {
    this.database.query("DELETE FROM bundled WHERE rowid = ?").run(row);
  }

  get #exists(): boolean {
    return this.database.query("SELECT 1 FROM sqlite_schema WHERE name = 'bundled_streams'").get() !== null;
  }

  /** Lets a key wait only for the events that are left of it. */
  #recountKey({ peer, handler, keyRule, key }: FarKey): void {
    const ofKey = "peer = ?1 AND handler = ?2 AND keyRule = ?3 AND key = ?4";
    this.database.query(`DELETE FROM bundled_keys WHERE ${ofKey}`).run(peer, handler, keyRule, key);
    this.database.query(
      `INSERT INTO bundled_keys SELECT peer, handler, keyRule, key, ?5, number FROM bundled
      WHERE direction = 'out' AND ${ofKey} ORDER BY number DESC LIMIT 1`,
    ).run(peer, handler, keyRule, key, shardOf(key));
  }

  /** Moves the end of an incoming stream over the events that follow it without a gap. */
  #advance(peer: string, handler: string): void {
    let last = this.#last("in", peer, handler);
    const held = this.database.query(
      `SELECT number, previous FROM bundled WHERE ${STREAM} AND number > ? ORDER BY number`,
    );
    for (const { number, previous } of held.all("in", peer, handler, last) as NumberedEvent[]) {
      // A later event can close the gap before an earlier one, if the sender has dropped the missing events.
      if (previous <= last) last = number;
    }
    this.#setLast("in", peer, handler, last);
  }

  /**
   * The peer knows numbers that this node has not given out, so this node was restored from a backup. The peer would
   * take its waiting events for repetitions, and drop them.
   */
  #renumberAbove(peer: string, handler: string, known: number): void {
    const first = this.database.query(`SELECT min(number) FROM bundled WHERE ${STREAM}`).values("out", peer, handler);
    const last = this.#last("out", peer, handler);
    const shift = known + 1 - Number(first[0]![0] ?? last + 1);
    this.database.query(
      `UPDATE bundled SET number = number + ?, previous = iif(previous = 0, 0, previous + ?), sentIn = 0 WHERE ${STREAM}`,
    ).run(shift, shift, "out", peer, handler);
    this.database.query("UPDATE bundled_keys SET number = number + ? WHERE peer = ? AND handler = ?")
      .run(shift, peer, handler);
    this.#setLast("out", peer, handler, last + shift);
  }

  #last(direction: StreamCounts["direction"], peer: string, handler: string): number {
    const query = this.database.query(`SELECT last FROM bundled_streams WHERE ${STREAM}`);
    return Number(query.values(direction, peer, handler)[0]?.[0] ?? 0);
  }

  #setLast(direction: StreamCounts["direction"], peer: string, handler: string, last: number): void {
    const sql = "INSERT OR REPLACE INTO bundled_streams VALUES (?, ?, ?, ?, ?)";
    this.database.query(sql).run(direction, peer, handler, last, Date.now());
  }
}
