import {
  existsSync,
  fstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  renameSync,
  rmSync,
  statfsSync,
  statSync,
  truncateSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { MINUTE, periodicYield, repeatAligned, SECOND, sum, toCellError, tolerating } from "../../base/mod.ts";
import { hungDiskAt, logsDirectory, NUCLEUS } from "../home/mod.ts";
import { ownedFile } from "../sys/mod.ts";
import { archivedBytes, fingerprintOf, newPiece, type Piece, piecesOf, REMOVED } from "./archive_files.ts";
import { archiveLimit, countedBytes, type DiskSpace, isTight, KEPT_MS, piecesToRemove } from "./archive_share.ts";
import { LOG_MODE } from "./copy_truncate.ts";
import { blocksBackwards, timesIn } from "./log_blocks.ts";
import { archiveFolder, groupOfLog, logPaths, removeLog, serviceOfLog, storedLogs } from "./log_paths.ts";
import { readAt } from "./log_segment.ts";
import { isUnarchived, LOG_BYTES_MAX, markArchived, WAITING_BYTES_MAX } from "./rotation.ts";

const SWEEP_MS = 1 * SECOND;
/** A job that has failed waits this long, so that a full disk does not keep the agent compressing. */
const RETRY_MS = 10 * SECOND;
const PRUNE_MS = 10 * MINUTE;
/** An old file that was not written for this long is complete, even if it ends within a line. */
const SETTLED_MS = 1 * SECOND;
/** How long followers have to read the large old file that a burst has left. */
const LARGE_FILE_MS = 1 * MINUTE;
/** One log gets this many pieces in a sweep, so that a huge file does not hold up the other logs. */
const PIECES_IN_A_ROW_MAX = 2 * WAITING_BYTES_MAX / LOG_BYTES_MAX;
const OLD_SUFFIX = ".log.1";
const NEWLINE = 10;

/** The options of a `LogArchiver`. */
export interface LogArchiverOptions {
  /** Whether a service is deployed on this node. The last lines of any other expire like its archive. */
  isDeployed(service: string): boolean;
  /** Whether a service runs for another owner. Its log has a quota of its own, and no archive. */
  isLent(service: string): boolean;
  log(line: string): void;
}

/** Compresses the rotated files of this node's logs into the archive, and keeps that within its age and its share. */
export class LogArchiver {
  /** It is cached, because `logsDirectory` would recreate a home that was removed. */
  readonly #folder = logsDirectory();
  readonly #ending = new AbortController();
  readonly #pause = periodicYield();
  /** The last error of each job, so that it is not logged in every sweep. */
  readonly #errors = new Map<string, { message: string; atMs: number }>();
  #sweeping: Promise<void> | undefined;
  #prunedMs = -Infinity;
  /** How much the archive may grow before it is pruned again. */
  #roomBytes = 0;
  #wasTight = false;

  constructor(private readonly options: LogArchiverOptions) {}

  start(): void {
    repeatAligned(SWEEP_MS, this.#ending.signal, () => void this.sweep());
  }

  /** Resolves when this process writes the archive no more. */
  async close(): Promise<void> {
    this.#ending.abort();
    await this.#sweeping;
  }

  /** Archives the files that wait, until none does. Logs errors, and never throws. */
  sweep(): Promise<void> {
    return this.#sweeping ??= this.#sweep().finally(() => this.#sweeping = undefined);
  }

  async #sweep(): Promise<void> {
    for (let hasMore = true; hasMore && !this.#ending.signal.aborted;) {
      if (hungDiskAt(this.#folder) || !existsSync(this.#folder)) return;
      hasMore = false;
      for (const log of await this.#attempt("listing the logs", () => this.#waitingLogs()) ?? []) {
        if (await this.#attempt(`archiving the log of ${log}`, () => this.#archive(log))) hasMore = true;
      }
      if (this.#roomBytes >= 0 && Math.abs(Date.now() - this.#prunedMs) < PRUNE_MS) continue;
      this.#prunedMs = Date.now();
      this.#roomBytes = await this.#attempt("removing old logs", () => this.#prune()) ?? 0;
    }
  }

  async #attempt<Result>(job: string, work: () => Result | Promise<Result>): Promise<Result | undefined> {
    const last = this.#errors.get(job);
    if (last !== undefined && performance.now() - last.atMs < RETRY_MS) return undefined;
    try {
      const result = await work();
      this.#errors.delete(job);
      return result;
    } catch (error) {
      const { message } = toCellError(error);
      if (last?.message !== message) this.options.log(`error: ${job}: ${message}`);
      this.#errors.set(job, { message, atMs: performance.now() });
      return undefined;
    }
  }

  /** Returns the logs whose old file is not archived, and empties the archived files that are due. */
  #waitingLogs(): string[] {
    const waiting: string[] = [];
    for (const name of readdirSync(this.#folder)) {
      if (!name.endsWith(OLD_SUFFIX)) continue;
      const path = join(this.#folder, name);
      const old = statSync(path, { throwIfNoEntry: false });
      if (old === undefined || old.size === 0) continue;
      if (isUnarchived(old)) waiting.push(name.slice(0, -OLD_SUFFIX.length));
      else if (Date.now() - old.ctimeMs > (old.size > LOG_BYTES_MAX ? LARGE_FILE_MS : KEPT_MS)) truncateSync(path);
    }
    return waiting.filter((log) => !this.options.isLent(serviceOfLog(log)));
  }

  /** Archives what a log's old file has beyond the newest piece. Returns whether that was anything. */
  async #archive(log: string): Promise<boolean> {
    const fd = tolerating(["ENOENT"], () => openSync(logPaths(log).old, "r+"));
    if (fd === undefined) return false;
    using _ = ownedFile(fd);
    const read = (position: number, length: number): Buffer => readAt(fd, position, length);
    let newest = piecesOf(log).at(-1);
    let count = 0;
    for (; count < PIECES_IN_A_ROW_MAX && !this.#ending.signal.aborted; count++) {
      // The position comes from the files each time, because the writer may have replaced the contents meanwhile.
      const start = archivedBytes(read, newest);
      const { size, mtimeMs } = fstatSync(fd);
      if (start >= size) {
        markArchived(fd);
        break;
      }
      const bytes = read(start, Math.min(LOG_BYTES_MAX, size - start));
      const wholeBytes = bytes.lastIndexOf(NEWLINE) + 1;
      const isComplete = bytes.length === LOG_BYTES_MAX || Math.abs(Date.now() - mtimeMs) > SETTLED_MS;
      const lines = wholeBytes === 0 && isComplete ? bytes : bytes.subarray(0, wholeBytes);
      if (lines.length === 0) break;
      const endBytes = start + lines.length;
      const source = { number: (newest?.number ?? 0) + 1, endBytes, fingerprint: fingerprintOf(read, endBytes) };
      // The folder is made before the first wait, so that the write fails if the service is removed meanwhile.
      mkdirSync(archiveFolder(log), { recursive: true, mode: 0o700 });
      newest = newPiece(log, { ...source, ...await this.#timeRange(lines, Math.floor(mtimeMs)) });
      await this.#store(newest.path, lines);
    }
    return count > 0;
  }

  async #timeRange(lines: Buffer, fallbackMs: number): Promise<Pick<Piece, "firstMs" | "lastMs">> {
    let [firstMs, lastMs] = [Infinity, -Infinity];
    for (const { start, end } of blocksBackwards(lines)) {
      for (const timeMs of timesIn(lines.subarray(start, end))) {
        firstMs = Math.min(firstMs, timeMs);
        lastMs = Math.max(lastMs, timeMs);
      }
      await this.#pause();
    }
    if (firstMs === Infinity) firstMs = lastMs = fallbackMs;
    return { firstMs: Math.max(0, firstMs), lastMs: Math.max(0, lastMs) };
  }

  async #store(path: string, lines: Buffer): Promise<void> {
    // Every worker loads this module, and would pay for static imports with its memory.
    const { writeFile } = await import("node:fs/promises");
    const { promisify } = await import("node:util");
    const { constants, zstdCompress } = await import("node:zlib");
    const params = { [constants.ZSTD_c_checksumFlag]: 1 };
    const compressed = await promisify(zstdCompress)(lines, { params, pledgedSrcSize: lines.length });
    const temporary = join(dirname(path), ".new");
    try {
      await writeFile(temporary, compressed, { mode: LOG_MODE, flush: true });
      renameSync(temporary, path);
    } finally {
      rmSync(temporary, { force: true });
    }
    this.#roomBytes -= countedBytes(compressed.length);
  }

  /** Removes what is too old or too much. Returns the room that is left. */
  async #prune(): Promise<number> {
    const pieces = [];
    for (const log of storedLogs()) {
      if (this.#isAbandoned(log)) removeLog(log);
      for (const { path } of piecesOf(log).filter(({ isRemoved }) => !isRemoved)) {
        const found = statSync(path, { throwIfNoEntry: false });
        if (found) pieces.push({ log, path, owner: groupOfLog(log), sizeBytes: found.size, archivedMs: found.mtimeMs });
        await this.#pause();
      }
    }
    const bytesOf = (some: readonly { sizeBytes: number }[]): number =>
      sum(some.map(({ sizeBytes }) => countedBytes(sizeBytes)));
    // Bytes written beyond the last limit must not raise the next, or the archive would grow on a disk without room.
    // Nor must the room that pruning has made there lower it, or the archive would shrink to nothing.
    const roomBytes = this.#wasTight ? this.#roomBytes : Math.min(0, this.#roomBytes);
    const disk = diskSpace(this.#folder);
    this.#wasTight = isTight(disk);
    const limitBytes = archiveLimit(disk, Math.max(0, bytesOf(pieces) + roomBytes));
    const removed = piecesToRemove(pieces, limitBytes, Date.now());
    for (const [log, own] of Map.groupBy(removed, ({ log }) => log)) await this.#remove(log, own);
    return Math.max(0, limitBytes - bytesOf(pieces) + bytesOf(removed));
  }

  /** Whether a log's service has left this node, and its last line has expired. */
  #isAbandoned(log: string): boolean {
    const [service = ""] = groupOfLog(log).split(".");
    if (service === NUCLEUS || this.options.isDeployed(service)) return false;
    const newest = [logPaths(log).current, archiveFolder(log)]
      .map((path) => statSync(path, { throwIfNoEntry: false })).find((found) => found !== undefined);
    return newest !== undefined && Date.now() - newest.mtimeMs > KEPT_MS;
  }

  /** Removes pieces of a log. The newest removed piece stays as an empty file. */
  async #remove(log: string, pieces: readonly { path: string }[]): Promise<void> {
    const chosen = new Set(pieces.map(({ path }) => path));
    const gone = piecesOf(log).filter(({ path, isRemoved }) => isRemoved || chosen.has(path));
    const newest = gone.pop();
    if (newest?.isRemoved === false) {
      renameSync(newest.path, newest.path + REMOVED);
      truncateSync(newest.path + REMOVED);
    }
    for (const { path } of gone) {
      rmSync(path, { force: true });
      await this.#pause();
    }
  }
}

function diskSpace(path: string): DiskSpace {
  const { blocks, bavail, bsize } = statfsSync(path);
  return { sizeBytes: blocks * bsize, freeBytes: bavail * bsize };
}
