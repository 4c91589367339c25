import { closeSync, constants, fstatSync, openSync, renameSync, statSync, truncateSync, writeSync } from "node:fs";
import { KIB, orElse, tolerating } from "../../base/mod.ts";
import { redirect } from "../sys/mod.ts";
import { hasTornLine } from "./torn_line.ts";
import { truncateLine } from "./truncate_line.ts";
import { endLine, LINE_BYTES_MAX, linePrefix } from "./log_line.ts";
import { assertLogName, type LogPaths, logPaths } from "./log_paths.ts";
import { copyTruncate, LOG_MODE } from "./copy_truncate.ts";
import { withoutSecrets } from "./hidden_secrets.ts";
import { OutputGuard } from "./output_guard.ts";
import { LOG_BYTES_MAX, lossLine, nextRotation, WAITING_BYTES_MAX } from "./rotation.ts";

/** The old file is emptied at this size. A child started before a rotation keeps writing to it. */
const OLD_FILE_BYTES_MAX = 2 * WAITING_BYTES_MAX;
const APPEND = constants.O_WRONLY | constants.O_APPEND | constants.O_CREAT;

/** A writer rechecks the file's size after writing this many bytes, because other processes also write to it. */
const SIZE_CHECK_BYTES = 64 * KIB;
/** The lines of a long message are written in batches of this length, to save system calls. */
const BATCH_LENGTH_MAX = 64 * KIB;
/** The maximum number of buffered characters of an unfinished line. */
const PARTIAL_LENGTH_MAX = LINE_BYTES_MAX;

/** The streams that a `LogFile` can write lines for. */
export type WrittenStream = "stdout" | "stderr" | "system";

/** The options of a `LogFile`. */
export interface LogFileOptions {
  /** Whether to redirect this process's stdout and stderr to the log, now and after every rotation. @default false */
  readonly takesOutput?: boolean;
  /** Whether to rotate by copying and truncating, as a sandbox requires (`copy_truncate.ts`). @default false */
  readonly staysInPlace?: boolean;
  /** Whether to write to stdout and to no file, for a `RelayedLog`. @default false */
  readonly isRelayed?: boolean;
}

/** The options of `LogFile.guardOutput`. */
interface GuardOptions {
  /** Whether the guard may take only one process, because a limit counts them. */
  readonly isOneProcess: boolean;
}

/**
 * Writes this process's log synchronously: a message is in the file when the method returns. On a failure such as a
 * full disk, lines are lost, and a note about them precedes the next line that succeeds. Only the constructor throws.
 */
export class LogFile {
  /** Called before each message of this process, so that what its children have printed earlier comes first. */
  beforeLine: (() => void) | undefined;
  /** Called with each message of this process after it is logged. */
  afterLines: ((text: string) => void) | undefined;
  /** Returns the id of the HTTP request that this process is working on, for each of its messages. */
  currentRequest: (() => string | undefined) | undefined;
  /** The paths of the log's files; undefined until the logs folder exists. */
  #paths: LogPaths | undefined;
  /** The descriptor of the open log file; undefined while the file cannot be opened. */
  #fd: number | undefined;
  /** Set by `guardOutput`. */
  #guarding: GuardOptions | null = null;
  #guard: OutputGuard | undefined;
  #inode = 0;
  #size = 0;
  /** The size up to which the log may grow without another look at its old file. */
  #rotatesAtBytes = LOG_BYTES_MAX;
  #unchecked = 0;
  #lostLines = 0;
  #lostWhy = "";
  /** The last write was cut short: the file does not end in a newline. */
  #isMidLine = false;
  readonly #partial = { stdout: "", stderr: "" };

  /** Throws INVALID_ARGUMENT if `instance` is not a valid log name. */
  constructor(private readonly instance: string, private readonly options: LogFileOptions = {}) {
    assertLogName(instance);
    this.checkSize();
  }

  /**
   * Keeps other code from emptying the log through descriptors 1 and 2, and from writing the hidden secrets through
   * them. Call it after `hideSecrets`. Without a shell, the descriptors stay on the file. See `OutputGuard`.
   */
  guardOutput(options: GuardOptions): void {
    this.#guarding = options;
    if (this.#fd !== undefined) this.#redirectOutput(this.#fd);
  }

  /** Appends a message of one or more lines, all with the same timestamp. Pass it without a trailing newline. */
  line(stream: WrittenStream, message: string): void {
    this.#guard?.catchUp();
    this.beforeLine?.();
    this.#writeMessage(stream, message, this.currentRequest?.());
    this.afterLines?.(message);
  }

  /** As `line`, for a message of a child process. */
  childLine(stream: WrittenStream, message: string): void {
    this.#writeMessage(stream, message, undefined);
  }

  #writeMessage(stream: WrittenStream, written: string, request: string | undefined): void {
    const message = withoutSecrets(written);
    const prefix = linePrefix(Date.now(), stream);
    // The fast path, for one short line. A UTF-16 code unit takes at most three bytes.
    if (message.length * 3 <= LINE_BYTES_MAX && !message.includes("\n")) {
      return this.writeLines(prefix + endLine(message, request), 1);
    }
    let batch = "";
    let lines = 0;
    for (let start = 0; start <= message.length;) {
      const newline = message.indexOf("\n", start);
      const end = newline === -1 ? message.length : newline;
      batch += prefix + endLine(truncateLine(message, start, end), request);
      lines++;
      if (batch.length >= BATCH_LENGTH_MAX) {
        this.writeLines(batch, lines);
        batch = "";
        lines = 0;
      }
      start = end + 1;
    }
    if (lines > 0) this.writeLines(batch, lines);
  }

  /** Appends a chunk of output. Each line is written when its newline arrives. */
  output(stream: "stdout" | "stderr", text: string): void {
    const newline = text.lastIndexOf("\n");
    if (newline === -1) return this.#keep(stream, text);
    const whole = this.#partial[stream] + text.slice(0, newline);
    this.#partial[stream] = "";
    this.line(stream, whole);
    this.#keep(stream, text.slice(newline + 1));
  }

  /** Writes the buffered unfinished lines. */
  flush(): void {
    this.#guard?.catchUp();
    for (const stream of ["stdout", "stderr"] as const) {
      const text = this.#partial[stream];
      this.#partial[stream] = "";
      if (text !== "") this.line(stream, text);
    }
  }

  /**
   * Rotates the log if other writers have made it too large, and empties the old file if they keep writing to that.
   * Reopens the log if it was removed or renamed, or could not be opened before.
   */
  checkSize(): void {
    this.#unchecked = 0;
    if (this.options.isRelayed) return;
    try {
      this.#paths ??= logPaths(this.instance);
      if (this.#fd === undefined) this.#reopen(this.#paths);
      const found = statSync(this.#paths.current, { throwIfNoEntry: false });
      if (found === undefined || found.ino !== this.#inode) return this.#reopen(this.#paths);
      this.#size = found.size;
      if (found.size >= LOG_BYTES_MAX) this.#rotateIfDue(this.#paths, 1);
      const old = statSync(this.#paths.old, { throwIfNoEntry: false });
      if (old !== undefined && old.size >= OLD_FILE_BYTES_MAX) truncateSync(this.#paths.old);
    } catch (error) {
      this.#lost(0, error);
    }
  }

  close(): void {
    this.flush();
    if (this.#fd !== undefined) closeSync(this.#fd);
    this.#fd = undefined;
  }

  #keep(stream: "stdout" | "stderr", text: string): void {
    if (text === "") return;
    // Keep only one character beyond the limit, to show that the line must be marked as truncated.
    const room = PARTIAL_LENGTH_MAX + 1 - this.#partial[stream].length;
    if (room > 0) this.#partial[stream] += text.slice(0, room);
  }

  /** Appends `text`, which consists of `lines` whole lines with their `linePrefix`, in one system call. */
  writeLines(text: string, lines: number): void {
    if (this.#lostLines > 0 || this.#isMidLine) text = this.#excuse() + text;
    const bytes = Buffer.from(text);
    try {
      if (!this.options.isRelayed) {
        if (this.#fd === undefined || this.#paths === undefined) return this.#lostUnopened(lines, bytes.length);
        if (this.#size > 0 && this.#size + bytes.length > this.#rotatesAtBytes) {
          this.#rotateIfDue(this.#paths, bytes.length);
        }
      }
      const written = writeSync(this.#fd ?? STDOUT, bytes);
      this.#size += written;
      if (written < bytes.length) {
        this.#isMidLine = bytes[written - 1] !== NEWLINE;
        this.#lost(lines, new Error("the disk is full"));
      } else {
        this.#isMidLine = false;
        this.#lostLines = 0;
      }
      this.#unchecked += written;
      if (this.#unchecked >= SIZE_CHECK_BYTES) this.checkSize();
    } catch (error) {
      this.#lost(lines, error);
    }
  }

  /** Returns the note about lost lines that precedes the first line after a failure. */
  #excuse(): string {
    const end = this.#isMidLine ? "\n" : "";
    if (this.#lostLines === 0) return end;
    const lines = this.#lostLines === 1 ? "1 line was" : `${this.#lostLines} lines were`;
    return `${end}${linePrefix(Date.now(), "system")}${lines} lost: ${this.#lostWhy}\n`;
  }

  /** Counts lines lost because the file cannot be opened, and occasionally tries to open it again. */
  #lostUnopened(lines: number, bytes: number): void {
    this.#lostLines += lines;
    this.#unchecked += bytes;
    if (this.#unchecked >= SIZE_CHECK_BYTES) this.checkSize();
  }

  #lost(lines: number, error: unknown): void {
    this.#lostLines += lines;
    this.#lostWhy = (error instanceof Error ? error.message : String(error)).replaceAll("\n", " ");
  }

  /** Rotates the log if it has no room for `addedBytes`. Its room is larger while the old file waits for the agent. */
  #rotateIfDue(paths: LogPaths, addedBytes: number): void {
    // Another writer may have rotated the log, and the old file that now waits for the agent is then this one's.
    if (!this.options.staysInPlace && statSync(paths.current, { throwIfNoEntry: false })?.ino !== this.#inode) {
      return this.#reopen(paths);
    }
    const { atBytes, isLossy } = nextRotation(paths);
    this.#size = fstatSync(this.#fd!).size;
    this.#rotatesAtBytes = atBytes;
    if (this.#size + addedBytes <= atBytes) return;
    this.#rotatesAtBytes = LOG_BYTES_MAX;
    if (this.options.staysInPlace) {
      this.#size = 0;
      copyTruncate(paths, OLD_FILE_BYTES_MAX - LOG_BYTES_MAX);
    } else {
      // Another writer can still rotate between the check and the rename.
      tolerating(["ENOENT"], () => renameSync(paths.current, paths.old));
      this.#reopen(paths);
    }
    if (isLossy) this.#size += writeSync(this.#fd!, lossLine());
  }

  #reopen(paths: LogPaths): void {
    const before = this.#fd;
    this.#fd = this.#open(paths);
    if (before !== undefined) closeSync(before);
    // A power cut can leave half a line, and a search by time would miss the line that continued it.
    else this.#isMidLine = hasTornLine(paths.current);
  }

  #open(paths: LogPaths): number {
    const fd = openSync(paths.current, APPEND, LOG_MODE);
    if (this.options.takesOutput) this.#redirectOutput(fd);
    const { ino, size } = fstatSync(fd);
    this.#inode = ino;
    this.#size = size;
    this.#rotatesAtBytes = LOG_BYTES_MAX;
    return fd;
  }

  /** Redirects stdout and stderr of this process and its future children to an open file, through a guard if wanted. */
  #redirectOutput(fd: number, guarding: GuardOptions | null = this.#guarding): void {
    this.#guard?.close();
    const onKilled = (): void => void (this.#fd === undefined || this.#redirectOutput(this.#fd, null));
    this.#guard = guarding ? orElse(() => new OutputGuard(fd, guarding.isOneProcess, onKilled), undefined) : undefined;
    if (this.#guard !== undefined) return;
    redirect(fd, 1);
    redirect(fd, 2);
  }
}

const NEWLINE = 10;
const STDOUT = 1;
