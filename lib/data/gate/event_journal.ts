import type { Database } from "bun:sqlite";
import { existsSync } from "node:fs";
import { CellError, MIB, MS, SECOND, toCellError } from "../../base/mod.ts";
import type { EventsApi, OutgoingEvent, PublishOutcome } from "../../service/agent_api/mod.ts";
import { publishError } from "../../service/publishing/mod.ts";
import { LateOutcomes } from "./late_outcomes.ts";
import type { WriteConfirmer } from "./write_confirmer.ts";

/** The interval for deleting handled events. It grows with the number of waiting events. */
const SWEEP_MS = 250 * MS;
const SWEEP_MS_PER_EVENT = 0.1 * MS;
/**
 * The maximum number and total size of events in one call to the agent, when republishing the events that earlier
 * workers left.
 */
export const PAGE_EVENTS_MAX = 1024;
export const PAGE_BYTES_MAX = 4 * MIB;
/** SQLite's busy timeout. Other threads of the worker may be writing. */
const BUSY_MS_MAX = 5 * SECOND;

/** The dependencies of `EventJournal`. */
export interface JournalPorts
  extends Pick<EventsApi, "publishEvents" | "queuedHandlers" | "waitingEvents">, Pick<WriteConfirmer, "unlessLate"> {
  durable(): Promise<void>;
  log(line: string): void;
}

/** The agent's first answer to new events. */
interface Answer {
  readonly outcomes: PublishOutcome[];
  /** Whether the accepted events are on the agent's disk. */
  readonly isStored: boolean;
}

/**
 * Stores the events that a service publishes in a database in its replicated folder, until they are handled. The agent
 * delivers them like any event. The next worker republishes the remaining events with the same ids, and the agent
 * ignores those that it still has.
 *
 * The copies make an event durable, so a publisher waits only until the agent has queued it. Until the agent has stored
 * it too, the event counts as unsent: no sweep deletes it, no later event passes it, and a failure sends it again.
 */
export class EventJournal {
  #database: Database | undefined;
  /** The row of each event that was sent to the agent, by event id. */
  readonly #published = new Map<string, number>();
  readonly #lateOutcomes = new LateOutcomes();
  /** The rows that the agent has not stored yet, including those of earlier workers. */
  #unsent: { readonly row: number; readonly bytes: number }[] = [];
  #replaying: Promise<void> | undefined;
  #timer: Timer | undefined;
  #warning = "";

  constructor(private readonly path: string, private readonly ports: JournalPorts) {}

  /** Loads the events left by earlier workers. They are sent to the agent before any new event. */
  resume(): void {
    if (!existsSync(this.path)) return;
    const sql = "SELECT row, length(payload) AS bytes FROM events ORDER BY row";
    this.#unsent = this.#open().query<{ row: number; bytes: number }, []>(sql).all();
    this.#schedule();
  }

  /**
   * Stores the events, waits until the copies have them and all earlier writes, and then calls the agent's
   * `publishEvents`. A late agent gets them afterwards, in order. Calls must not overlap.
   */
  async publish(events: OutgoingEvent[]): Promise<PublishOutcome[]> {
    const insert = this.#open().query("INSERT INTO events (event, id, payload) VALUES (?, ?, ?)");
    const rows = this.#open().transaction(() =>
      events.map(({ event, id, payload }) => Number(insert.run(event, id, payload).lastInsertRowid))
    )();
    let answer: Answer | "late";
    let sending: Promise<PublishOutcome[]> | undefined;
    try {
      await this.ports.durable();
      if (this.#unsent.length > 0) await this.ports.unlessLate(() => this.#replay());
      answer = this.#unsent.length > 0
        ? "late"
        : await this.ports.unlessLate(() => this.#firstAnswer(events, sending = this.ports.publishEvents(events)));
    } catch (error) {
      this.#delete(rows);
      throw error;
    }
    if (answer !== "late" && answer.isStored) this.#keepAccepted(events, rows, answer.outcomes);
    else this.#keepUnsent(events, rows, sending);
    if (answer === "late") return this.#lateOutcomes.of(events);
    this.#lateOutcomes.learn(events, answer.outcomes);
    return answer.outcomes;
  }

  /** Waits until the agent has stored all events, unless it refuses. A removed service has no next worker. */
  async flush(): Promise<void> {
    await this.#replay().catch((error: unknown) => this.#warn(error));
  }

  /** Deletes the events that are handled, dead or dropped. It writes nothing if there are none. */
  async sweep(): Promise<void> {
    if (this.#published.size === 0) return;
    const asked = [...this.#published];
    const waiting = new Set(await this.ports.waitingEvents(asked.map(([id]) => id)));
    const done = asked.filter(([id]) => !waiting.has(id));
    this.#delete(done.map(([, row]) => row));
    for (const [id] of done) this.#published.delete(id);
  }

  /** Resolves when the agent has queued all events, or else with the outcome of `sending`. */
  #firstAnswer(events: OutgoingEvent[], sending: Promise<PublishOutcome[]>): Promise<Answer> {
    const stored = sending.then((outcomes): Answer => ({ outcomes, isStored: true }));
    const queued = this.ports.queuedHandlers(events.map(({ id }) => id)).then(
      (lists): Answer | Promise<Answer> =>
        events.every((_, index) => lists[index]?.length)
          ? { outcomes: lists.map((handlers) => ({ handlers, error: null })), isStored: false }
          : stored,
      // The outcome of `sending` reports an agent that has failed.
      () => stored,
    );
    return Promise.race([stored, queued]);
  }

  #keepUnsent(events: OutgoingEvent[], rows: number[], sending: Promise<PublishOutcome[]> | undefined): void {
    this.#unsent.push(...rows.map((row, index) => ({ row, bytes: events[index]!.payload.length })));
    // Use the pending answer, so that the events are not sent twice. After a failure, the next replay sends them.
    this.#replaying ??= sending?.then((outcomes) => this.#onReplayed(events, outcomes))
      .catch((error: unknown) => this.#warn(error)).finally(() => this.#replaying = undefined);
    this.#schedule();
  }

  #keepAccepted(events: OutgoingEvent[], rows: number[], outcomes: PublishOutcome[]): void {
    const isStored = (index: number): boolean => (outcomes[index]?.handlers.length ?? 0) > 0;
    for (const [index, { id }] of events.entries()) if (isStored(index)) this.#published.set(id, rows[index]!);
    this.#schedule();
    this.#delete(rows.filter((_, index) => !isStored(index)));
  }

  async #replay(): Promise<void> {
    while (this.#unsent.length > 0) {
      await (this.#replaying ??= this.#replayPage().finally(() => this.#replaying = undefined));
    }
  }

  async #replayPage(): Promise<void> {
    let pageBytes = 0;
    const page = this.#unsent.slice(0, PAGE_EVENTS_MAX)
      .filter(({ bytes }, index) => (pageBytes += bytes) <= PAGE_BYTES_MAX || index === 0);
    const select = this.#open().query<OutgoingEvent, [number]>("SELECT event, id, payload FROM events WHERE row = ?");
    const events = page.map(({ row }) => select.get(row)!);
    await this.ports.durable();
    this.#onReplayed(events, await this.ports.publishEvents(events));
  }

  #onReplayed(events: OutgoingEvent[], outcomes: PublishOutcome[]): void {
    for (const [index, { error }] of outcomes.entries()) {
      // Skip an event that the agent rejects as invalid, so that it does not block the others. Its publisher was never
      // told that it was accepted.
      if (error !== null && error.code !== "INVALID_ARGUMENT") throw publishError(error);
      this.#published.set(events[index]!.id, this.#unsent.shift()!.row);
    }
  }

  #schedule(): void {
    if (this.#published.size === 0 && this.#unsent.length === 0) return;
    this.#timer ??= setTimeout(async () => {
      try {
        await this.sweep();
        await this.#replay();
      } catch (error) {
        this.#warn(error);
      }
      this.#timer = undefined;
      this.#schedule();
    }, SWEEP_MS + this.#published.size * SWEEP_MS_PER_EVENT).unref();
  }

  #warn(error: unknown): void {
    const { code, message } = toCellError(error);
    if (code !== this.#warning) this.ports.log(`warn: events stay in ${this.path} for now: ${message}`);
    this.#warning = code;
  }

  #delete(rows: readonly number[]): void {
    if (rows.length === 0) return;
    this.#open().query("DELETE FROM events WHERE row IN (SELECT value FROM json_each(?))").run(JSON.stringify(rows));
  }

  #open(): Database {
    // AUTOINCREMENT, so that two sweeps at once cannot delete a newer event in a reused row.
    const table = "CREATE TABLE IF NOT EXISTS events (row INTEGER PRIMARY KEY AUTOINCREMENT, event, id, payload)";
    return this.#database ??= openJournal(this.path, table);
  }
}

/** Opens the file of a service's events, and runs `statements`. Throws UNAVAILABLE. */
export function openJournal(path: string, statements: string): Database {
  const database = new (require("bun:sqlite") as typeof import("bun:sqlite")).Database(path);
  try {
    database.run(`PRAGMA busy_timeout = ${BUSY_MS_MAX}; PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL`);
    database.run(statements);
  } catch (error) {
    database.close();
    throw new CellError("UNAVAILABLE", `opening ${path}: ${toCellError(error).message}`, { cause: error });
  }
  return database;
}
