import { JournalReader } from "./journal_reader.ts";
import type { WrittenPages } from "./written_pages.ts";

/** The offsets in a trunk page of the freelist; see https://sqlite.org/fileformat.html#the_freelist */
const TRUNK = { next: 0, leafCount: 4, leaves: 8 };

/** A file event of a database or of its rollback journal. */
export type JournalEvent =
  | "database written"
  | "journal created"
  | "journal written"
  | "journal closed"
  | "journal removed";

/** The dependencies of `JournalWatch`. */
export interface JournalWatchPorts {
  /** Returns the events since the last call, in the order in which they happened. */
  takeEvents(): JournalEvent[];
  openJournal(): number | undefined;
  closeJournal(fd: number): void;
  readonly written: Pick<WrittenPages, "add" | "addFrom">;
  readonly pageBytes: number;
}

interface Transaction {
  readonly journal: JournalReader;
  /** The pages that the transaction may write, apart from those by which the database grows. */
  readonly pages: Set<number>;
}

/**
 * Finds the pages that a database's transactions write. SQLite lists a page in the journal before it writes the page,
 * so a journal explains a write if it belongs to the same transaction, and was read after its last change before that
 * write. The order of the file events proves both. After any other write, all pages count as written.
 */
export class JournalWatch implements Disposable {
  /** The journal as of the last handled event. The descriptor outlasts the removal with which a transaction commits. */
  #fd: number | undefined;
  /** A transaction that had begun by the last handled event. */
  #transaction: Transaction | undefined;
  /** Whether `#transaction` has been read since the last handled write to the journal. */
  #isCurrent = false;
  /** Set while a write to the database awaits its explanation; "outdated" if the journal was written after it. */
  #write: "latest" | "outdated" | undefined;
  /** Whether the journal was written after its last close. A journal that a crash has left explains no write. */
  #hasWriter = false;
  #lastEvent: JournalEvent | undefined;

  constructor(private readonly ports: JournalWatchPorts) {}

  /** Records the pages of all writes whose events are waiting. */
  catchUp(): void {
    for (let events = this.ports.takeEvents(); events.length > 0;) {
      // A new journal is opened first, because it may be gone soon. The files may be ahead of the handled events, and
      // the events right after each access show whether they were.
      const opened = this.#fd === undefined || events.includes("journal removed")
        ? this.ports.openJournal()
        : undefined;
      const later = opened === undefined ? [] : this.ports.takeEvents();
      for (const event of events) this.#onEvent(event);
      if (this.#isCurrent) return this.#explainWrite();
      this.#fd ??= opened;
      if (later.includes("journal removed")) this.#close();
      const found = this.#read();
      events = later.concat(this.ports.takeEvents());
      const mayBeLaterTransaction = found !== this.#transaction &&
        events.find((event) => event === "journal written" || event === "journal removed") === "journal written";
      this.#accept(mayBeLaterTransaction ? undefined : found);
    }
    // An open descriptor would prevent the lease of `JournalDelay`.
    if (this.#lastEvent === "journal closed" && this.#transaction === undefined) this.#close();
  }

  [Symbol.dispose](): void {
    this.#close();
  }

  #onEvent(event: JournalEvent): void {
    this.#lastEvent = event;
    if (event === "database written") {
      if (this.#hasWriter) this.#write ??= "latest";
      else this.ports.written.addFrom(0);
    } else if (event === "journal closed") this.#hasWriter = false;
    else if (event === "journal written") {
      this.#hasWriter = true;
      if (this.#isCurrent) this.#explainWrite();
      this.#isCurrent = false;
      this.#write &&= "outdated";
    } else if (event === "journal removed") {
      this.#accept(this.#isCurrent ? this.#transaction : this.#read());
      this.#close();
    }
  }

  #accept(transaction: Transaction | undefined): void {
    // A transaction that is seen for the first time may have begun after an outdated write.
    if (this.#write === "outdated" && transaction !== this.#transaction) this.ports.written.addFrom(0);
    this.#setTransaction(transaction);
    this.#explainWrite();
  }

  #setTransaction(next: Transaction | undefined): void {
    // SQLite may overwrite free pages before it syncs their trunk's record. A rollback neither syncs that record nor
    // restores those pages.
    if (next !== this.#transaction && this.#transaction?.journal.hasUnsyncedSegment) this.ports.written.addFrom(0);
    this.#transaction = next;
    this.#isCurrent = next !== undefined;
  }

  #explainWrite(): void {
    if (this.#write === undefined) return;
    this.#write = undefined;
    const { written, pageBytes } = this.ports;
    if (this.#transaction === undefined) return written.addFrom(0);
    for (const index of this.#transaction.pages) written.add(index);
    written.addFrom(this.#transaction.journal.size / pageBytes);
  }

  /** Returns the transaction that the journal has now, with all its pages so far. */
  #read(): Transaction | undefined {
    if (this.#transaction !== undefined && readPages(this.#transaction)) return this.#transaction;
    const journal = JournalReader.open(() => this.#fd);
    if (journal?.pageBytes !== this.ports.pageBytes) return undefined;
    const transaction = { journal, pages: new Set<number>() };
    return readPages(transaction) ? transaction : undefined;
  }

  #close(): void {
    if (this.#fd !== undefined) this.ports.closeJournal(this.#fd);
    this.#fd = undefined;
    this.#setTransaction(undefined);
  }
}

/** Adds the pages of a journal's new records. Returns false if the journal was reset before they were all read. */
function readPages({ journal, pages }: Transaction): boolean {
  const steps = journal.follow((index, page) => {
    pages.add(index);
    for (const leaf of freeLeaves(page, journal.size / journal.pageBytes)) pages.add(leaf);
  });
  for (let step = steps.next();; step = steps.next()) if (step.done) return step.value;
}

/**
 * Yields the free pages that a trunk of the freelist lists. SQLite reuses a free page without a record of its own, but
 * it does record the trunk. Another page that looks like a trunk only adds pages that have not changed.
 */
function* freeLeaves(page: Buffer, pageCount: number): Generator<number, void, void> {
  const end = TRUNK.leaves + 4 * page.readUInt32BE(TRUNK.leafCount);
  if (page.readUInt32BE(TRUNK.next) > pageCount || end > page.length) return;
  for (let at = TRUNK.leaves; at < end; at += 4) {
    const number = page.readUInt32BE(at);
    if (number > 0 && number <= pageCount) yield number - 1;
  }
}
