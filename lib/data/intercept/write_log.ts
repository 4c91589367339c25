import {
  closeSync,
  constants,
  fstatSync,
  mkdirSync,
  openSync,
  readSync,
  renameSync,
  rmSync,
  statfsSync,
  writeFileSync,
  writeSync,
} from "node:fs";
import { assert, tolerating } from "../../base/mod.ts";
import type { FileCall } from "../../host/sys/file_calls/mod.ts";
import { bootMs, namesIfPresent, tryLockExclusive, tryLockShared } from "../../host/sys/mod.ts";
import { WRITE_LOGS } from "../watch/mod.ts";
import { hasExited } from "./thread_exit.ts";

/** The end of a log's name, with the version of its format. An agent must read the logs of older workers. */
export const LOG_SUFFIX = ".v1";
/** The length of the ring. The fastest program needs about a second for it, and an idle capture looks twice a second. */
export const RECORDS = 32_768;
/** After so many records the running calls are repeated, so that the ring always has all of them. */
const REPEAT_RECORDS = RECORDS / 4;
/** A log has 64-bit floats: the end of the hold as `bootMs`, and then the records. The last field of each is its CRC. */
const FIELD_BYTES = 8;
const FIELDS = 9;
const RECORD_BYTES = FIELDS * FIELD_BYTES;
const LOG_BYTES = FIELD_BYTES + RECORDS * RECORD_BYTES;
/** A log does not take the last room of a disk. */
const FREE_BYTES_MIN = 4 * LOG_BYTES;
const READ_RECORDS = 64;
const KINDS = ["began", "running", "ended", "mapped"] as const;

/** The errors of a full disk. On a file system that copies on write, even overwriting a log needs room. */
export const DISK_FULL: readonly string[] = ["ENOSPC", "EDQUOT"];

/** A step of a thread's call. "running" repeats the call, and may widen its range. */
export interface LogRecord extends FileCall {
  readonly kind: (typeof KINDS)[number];
  readonly thread: number;
}

/** Creates a log in a data folder, and returns its descriptor. The log is locked until that is closed. */
function createWriteLog(folder: string): number {
  const draft = `${folder}/${WRITE_LOGS}/${crypto.randomUUID()}`;
  const fd = openSync(draft, "wx+", 0o600);
  try {
    assert(tryLockExclusive(fd), "a new file has no lock");
    // Overwriting works on a full disk.
    writeFileSync(fd, Buffer.alloc(LOG_BYTES));
    renameSync(draft, draft + LOG_SUFFIX);
    return fd;
  } catch (error) {
    closeSync(fd);
    rmSync(draft, { force: true });
    throw error;
  }
}

/** Returns the wall time at which the oldest program with a log in a data folder began; Infinity if none runs. */
export function interceptedSinceMs(folder: string): number {
  const flags = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;
  let sinceMs = Infinity;
  for (const name of namesIfPresent(`${folder}/${WRITE_LOGS}`)) {
    if (!name.endsWith(LOG_SUFFIX)) continue;
    const fd = tolerating(["ENOENT", "EACCES", "ELOOP"], () => openSync(`${folder}/${WRITE_LOGS}/${name}`, flags));
    if (fd === undefined) continue;
    using log = new WriteLogReader(fd);
    if (!log.hasEnded) sinceMs = Math.min(sinceMs, fstatSync(fd).birthtimeMs);
  }
  return sinceMs;
}

/**
 * Records the calls of one program. The methods throw the disk's errors. Until the disk has room for a log they record
 * nothing, so the capture takes the program for an outside process.
 */
export class WriteLogWriter implements Disposable {
  #fd: number | undefined;
  readonly #running = new Map<number, FileCall>();
  readonly #fields = new Float64Array(FIELDS);
  #count = 0;
  #repeatedAt = 0;

  constructor(private readonly folder: string) {
    this.review();
  }

  get hasLog(): boolean {
    return this.#fd !== undefined;
  }

  /** Whether a reader asks that no call begins. */
  get isHeld(): boolean {
    if (this.#fd === undefined) return false;
    readSync(this.#fd, this.#fields, 0, FIELD_BYTES, 0);
    return this.#fields[0]! > 0 && this.#fields[0]! > bootMs();
  }

  /** Records a call, which may run afterwards. The thread's last call must have ended. */
  begin(thread: number, call: FileCall): void {
    for (const [other, earlier] of call.usesPosition ? this.#running : []) {
      if (!earlier.usesPosition || earlier.inode !== call.inode) continue;
      // The two may share their position, so either may land behind the other.
      call = { ...call, end: Infinity };
      if (earlier.end !== Infinity) this.#record("running", other, { ...earlier, end: Infinity });
    }
    this.#record("began", thread, call);
  }

  /** Records that a thread's last call has returned. */
  end(thread: number): void {
    const call = this.#running.get(thread);
    if (call !== undefined) this.#record("ended", thread, call);
  }

  /** Records that a file is about to be mapped for writing. */
  map(thread: number, call: FileCall): void {
    this.#record("mapped", thread, call);
  }

  /** Ends the calls of the threads that have exited, and creates the log if there is room for it now. */
  review(): void {
    for (const thread of this.#running.keys()) if (hasExited(thread)) this.end(thread);
    if (this.hasLog) return;
    tolerating(DISK_FULL, () => {
      mkdirSync(`${this.folder}/${WRITE_LOGS}`, { recursive: true, mode: 0o700 });
      const { bavail, bsize } = statfsSync(this.folder);
      if (bavail * bsize >= FREE_BYTES_MIN) this.#fd = createWriteLog(this.folder);
    });
    this.#repeatRunning();
  }

  [Symbol.dispose](): void {
    if (this.#fd !== undefined) closeSync(this.#fd);
  }

  #record(kind: LogRecord["kind"], thread: number, call: FileCall): void {
    this.#append(kind, thread, call);
    if (kind === "ended") this.#running.delete(thread);
    else if (kind !== "mapped") this.#running.set(thread, call);
    if (this.#count - this.#repeatedAt >= REPEAT_RECORDS) this.#repeatRunning();
  }

  #repeatRunning(): void {
    for (const [other, running] of this.#running) this.#append("running", other, running);
    this.#repeatedAt = this.#count;
  }

  #append(kind: LogRecord["kind"], thread: number, { inode, incarnation, size, start, end }: FileCall): void {
    if (this.#fd === undefined) return;
    const fields = this.#fields;
    fields.set([this.#count, KINDS.indexOf(kind), thread, inode, incarnation, size, start, end]);
    fields[FIELDS - 1] = checksumOf(fields);
    assert(
      writeSync(this.#fd, fields, 0, RECORD_BYTES, offsetOf(this.#count)) === RECORD_BYTES,
      "a record is written whole",
    );
    this.#count++;
  }
}

/** Follows a log. The program can write to that file, so its contents may be anything. */
export class WriteLogReader implements Disposable {
  readonly #fields = new Float64Array(READ_RECORDS * FIELDS);
  #next = 0;

  /** Takes ownership of `fd`. */
  constructor(private readonly fd: number) {}

  /** Whether the writer has gone. */
  get hasEnded(): boolean {
    return tryLockShared(this.fd);
  }

  /** Yields the new records, and "lost" in place of overwritten ones. A record that is being written has no call yet. */
  *read(): Generator<LogRecord | "lost", void, void> {
    for (let reads = 0; reads < 4 * RECORDS / READ_RECORDS; reads++) {
      const bytes = readSync(this.fd, this.#fields, 0, this.#fields.byteLength, offsetOf(this.#next));
      for (let at = 0; (at + FIELDS) * FIELD_BYTES <= bytes; at += FIELDS) {
        const fields = this.#fields.subarray(at, at + FIELDS);
        const [number = 0, kind = 0, thread = 0, inode = 0, incarnation = 0, size = 0, start = 0, end = 0, checksum] =
          fields;
        if (!Number.isSafeInteger(number) || number < this.#next || checksum !== checksumOf(fields)) return;
        if (number > this.#next) {
          this.#next = Math.max(0, number - 2 * REPEAT_RECORDS);
          yield "lost";
          break;
        }
        this.#next++;
        yield { kind: KINDS[kind] ?? "ended", thread, inode, incarnation, size, start, end };
      }
    }
    yield "lost";
  }

  /** Asks the writer to let no call begin before this time of `bootMs`. */
  holdUntil(untilMs: number): void {
    writeSync(this.fd, Float64Array.of(untilMs), 0, FIELD_BYTES, 0);
  }

  [Symbol.dispose](): void {
    closeSync(this.fd);
  }
}

function offsetOf(number: number): number {
  return FIELD_BYTES + number % RECORDS * RECORD_BYTES;
}

function checksumOf(fields: Float64Array): number {
  return Bun.hash.crc32(fields.subarray(0, FIELDS - 1));
}
