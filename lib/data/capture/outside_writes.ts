import { fstatSync } from "node:fs";
import { orElse } from "../../base/mod.ts";
import { PLAIN_BLOCK_BYTES } from "../changes/mod.ts";
import type { FileAccess } from "./file_access.ts";
import type { WriteCount } from "./write_counts.ts";

/**
 * Notices the changes of one file that the write logs do not explain: more writes than logged calls, or a new
 * modification time without either, which a write through a mapping causes.
 */
export class OutsideWrites {
  /** The number of logged calls whose writes may still have to be counted. */
  #calls = 0;
  #count: WriteCount | undefined;
  #seen = { counted: 0, events: 0, modifiedMs: NaN };

  constructor(private readonly file: FileAccess) {}

  onCall(): void {
    this.#calls++;
  }

  /**
   * Reads the write logs. Returns the smaller of the file's sizes before and after that, and whether they explain all
   * changes since the last call. Throws FileReplaced.
   */
  check(): { size: number; isExplained: boolean } {
    const { file } = this;
    const { writeLogs } = this.file.context;
    const before = this.#seen;
    const { ino, size, mtimeMs } = fstatSync(file.fd());
    const wereRunning = writeLogs.runningOn(ino).length;
    const earlierCalls = this.#calls;
    const wasWatched = this.#count?.isWatched;
    // A file without a count is read whole after each write, which costs a file of one block nothing.
    if (!wasWatched && size > PLAIN_BLOCK_BYTES) {
      this.#count = orElse(() => writeLogs.counts.watch(file.context.folder, file.path, file.fd()), undefined);
    }
    file.drain();
    writeLogs.read();
    const isCounted = wasWatched && this.#count!.isWatched;
    const calls = isCounted ? this.#calls : 0;
    const counted = this.#count?.writes ?? 0;
    const writes = isCounted ? counted - before.counted : file.writes - before.events;
    // A call that has failed has no write, so the calls that had ended leave nothing behind.
    this.#calls = Math.max(0, Math.min(calls - writes, wereRunning + calls - earlierCalls));
    const isIdle = calls === 0 && writes === 0;
    const after = isIdle ? { size, mtimeMs } : fstatSync(file.fd());
    this.#seen = { counted, events: file.writes, modifiedMs: after.mtimeMs };
    // An append has no range. After a truncation that the logs have just shown, only the smaller size reveals it.
    return { size: Math.min(size, after.size), isExplained: isIdle ? mtimeMs === before.modifiedMs : writes <= calls };
  }
}
