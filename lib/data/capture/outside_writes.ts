import { fstatSync } from "node:fs";
import { orElse } from "../../base/mod.ts";
import { PLAIN_BLOCK_BYTES } from "../changes/mod.ts";
import type { FileAccess } from "./file_access.ts";
import type { WriteCount } from "./write_counts.ts";

/** The numbers that one `OutsideWrites.check` has found for a file. */
interface Tally {
  /** The logged calls that no earlier check has matched with a write. */
  readonly calls: number;
  /** The part of `calls` that earlier checks have read from the logs. */
  readonly earlierCalls: number;
  /** The calls that had not ended before this check read the logs. */
  readonly runningCalls: number;
  /** The writes since the previous check, by any process. */
  readonly writes: number;
}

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
    const runningCalls = writeLogs.runningOn(ino).length;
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
    this.#calls = callsWithWriteToCome({ calls, earlierCalls, runningCalls, writes });
    const isIdle = calls === 0 && writes === 0;
    const after = isIdle ? { size, mtimeMs } : fstatSync(file.fd());
    this.#seen = { counted, events: file.writes, modifiedMs: after.mtimeMs };
    // Without a call or a write, only a mapping can have changed the time. A call explains at most one write.
    const isExplained = isIdle ? mtimeMs === before.modifiedMs : writes <= calls;
    // An append has no range. After a truncation that the logs have just shown, only the smaller size reveals it.
    return { size: Math.min(size, after.size), isExplained };
  }
}

/**
 * Returns how many calls may explain a write in the next check. With too few, that check reads the whole file in vain.
 * With too many, it takes the write of an outside process for the program's own, and the copies miss that write.
 */
function callsWithWriteToCome({ calls, earlierCalls, runningCalls, writes }: Tally): number {
  const unmatchedCalls = calls - writes;
  // Each call has had its write. Any further write is an outside one, which this check reports.
  if (unmatchedCalls <= 0) return 0;
  // The check counts the writes before it reads the logs, so a call that it has only just read may write later.
  const newCalls = calls - earlierCalls;
  // A call that had ended before the count writes no more. If it is unmatched, it has failed, and must not be kept.
  const callsThatMayWrite = runningCalls + newCalls;
  return Math.min(unmatchedCalls, callsThatMayWrite);
}
