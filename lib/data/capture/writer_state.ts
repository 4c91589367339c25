import { SECOND } from "../../base/mod.ts";
import { IN, isOpenForWriting } from "../../host/sys/file_events/mod.ts";

/**
 * For this long after a close, the kernel is not asked about writers. A rewritten file is probably closed again soon,
 * and the query could disturb the next open.
 */
const REOPEN_MS = 50;
/**
 * How long a new file, such as an upload, may stay open for writing before Cell reports that it is not being
 * replicated.
 */
const NEW_FILE_OPEN_MS_MAX = 10 * SECOND;
const OPEN_MS_MAX = 2 * SECOND;

/**
 * Tracks whether a plain file is open for writing. Events usually show this, but `truncate` and `link` cause no close
 * event, so then the kernel is asked.
 */
export class WriterState {
  closes = 0;
  /** Whether the file was newly created, possibly under another name, and has not been closed since. */
  isNew = false;
  #state: "closed" | "unsure" | "open" = "unsure";
  #hasUnclosedWrite = false;
  #closedAtMs = -Infinity;
  #openedAtMs = performance.now();

  get isKnownClosed(): boolean {
    return this.#state === "closed";
  }

  /** Whether the file is open, and its last writer may close it under another name. */
  get isOpenElsewhere(): boolean {
    return this.#state === "open" && !this.#hasUnclosedWrite;
  }

  get isOpenForLong(): boolean {
    return this.#state === "open" &&
      performance.now() - this.#openedAtMs > (this.isNew ? NEW_FILE_OPEN_MS_MAX : OPEN_MS_MAX);
  }

  onEvent(mask: number): void {
    if (mask & IN.CREATE) this.isNew = true;
    if (mask & IN.MODIFY) {
      this.#hasUnclosedWrite = true;
      if (this.#state === "closed") [this.#state, this.#openedAtMs] = ["unsure", performance.now()];
    } else if (mask & IN.CLOSE_WRITE) {
      const nowMs = performance.now();
      // Do not mark a file as closed if it has been open for long. It may have several writers, of which only one has
      // closed it.
      if (!this.isOpenForLong) this.#state = "closed";
      [this.isNew, this.#hasUnclosedWrite, this.#closedAtMs] = [false, false, nowMs];
      this.closes++;
    }
  }

  /** Returns whether the file is open for writing, or "soon" if the caller should ask again in a moment. */
  check(fd: number): "closed" | "open" | "soon" {
    if (this.#state === "closed") return "closed";
    const isJustClosed = performance.now() - this.#closedAtMs < REOPEN_MS;
    if (this.#state === "unsure" && isJustClosed) return "soon";
    this.#state = isOpenForWriting(fd) ?? this.#hasUnclosedWrite ? "open" : "closed";
    if (this.#state === "closed") this.isNew = false;
    return this.#state;
  }
}
