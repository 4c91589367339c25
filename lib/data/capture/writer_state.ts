import { SECOND } from "../../base/mod.ts";
import { IN, isOpenForWriting } from "../../host/sys/file_events/mod.ts";

/**
 * For this long after a close, the kernel is not asked about writers. A rewritten file is probably closed again soon,
 * and the query could disturb the next open.
 */
const REOPEN_MS = 50;
/** A file that is open for longer is not simply being written anew. */
const OPEN_MS_MAX = 2 * SECOND;

/** A `WriterState` in JSON. */
export type PagedWriter = [
  closes: number,
  unseenWrites: number,
  state: State,
  hasUnclosedWrite: boolean,
  closedAtMs: number | null,
  openedAtMs: number,
];

type State = "closed" | "unsure" | "open";

/**
 * Tracks whether a plain file is open for writing. Events usually show this, but `truncate` and `link` cause no close
 * event, so then the kernel is asked.
 */
export class WriterState {
  closes = 0;
  /** The number of times that the file may have changed through a mapping. */
  unseenWrites = 0;
  /** Whether the file has been overwritten while it stayed open, and no write log has said where. */
  isOverwritten = false;
  #state: State = "unsure";
  #hasUnclosedWrite = false;
  #closedAtMs = -Infinity;
  #openedAtMs = performance.now();

  /** Reverses `pageOut`. */
  static pageIn([closes, unseenWrites, state, hasUnclosedWrite, closedAtMs, openedAtMs]: PagedWriter): WriterState {
    const writer = new WriterState();
    writer.closes = closes;
    writer.unseenWrites = unseenWrites;
    writer.#state = state;
    writer.#hasUnclosedWrite = hasUnclosedWrite;
    writer.#closedAtMs = closedAtMs ?? -Infinity;
    writer.#openedAtMs = openedAtMs;
    return writer;
  }

  /** Returns the state of a file that is not overwritten. */
  pageOut(): PagedWriter {
    const closedAtMs = this.#closedAtMs === -Infinity ? null : Math.round(this.#closedAtMs);
    const openedAtMs = Math.round(this.#openedAtMs);
    return [this.closes, this.unseenWrites, this.#state, this.#hasUnclosedWrite, closedAtMs, openedAtMs];
  }

  get isKnownClosed(): boolean {
    return this.#state === "closed";
  }

  /** Whether the file is open, and its last writer may close it under another name. */
  get isOpenElsewhere(): boolean {
    return this.#state === "open" && !this.#hasUnclosedWrite;
  }

  /** For how long the file has been open, counted from its first write. */
  get openMs(): number {
    return this.#state === "open" ? performance.now() - this.#openedAtMs : 0;
  }

  get isOpenForLong(): boolean {
    return this.openMs > OPEN_MS_MAX;
  }

  /** A number that grows whenever the file may have changed other than through the descriptors that are open now. */
  get unknownWriters(): number {
    return this.closes + this.unseenWrites;
  }

  onEvent(mask: number): void {
    if (mask & IN.MODIFY) {
      if (this.#state === "closed" || (this.#state === "unsure" && !this.#hasUnclosedWrite)) {
        this.#state = "unsure";
        this.#openedAtMs = performance.now();
      }
      this.#hasUnclosedWrite = true;
    } else if (mask & IN.CLOSE_WRITE) {
      const nowMs = performance.now();
      // Do not mark a file as closed if it has been open for long. It may have several writers, of which only one has
      // closed it.
      if (!this.isOpenForLong) this.#state = "closed";
      this.#hasUnclosedWrite = false;
      this.#closedAtMs = nowMs;
      this.closes++;
    }
  }

  /** Returns whether the file is open for writing, or "soon" if the caller should ask again in a moment. */
  check(fd: number): "closed" | "open" | "soon" {
    if (this.#state === "closed") return "closed";
    const isJustClosed = performance.now() - this.#closedAtMs < REOPEN_MS;
    if (this.#state === "unsure" && isJustClosed) return "soon";
    this.#state = isOpenForWriting(fd) ?? this.#hasUnclosedWrite ? "open" : "closed";
    return this.#state;
  }
}
