import { constants, unlinkSync } from "node:fs";
import { MS, SECOND, setBounded, tolerating } from "../../base/mod.ts";
import { type FileCall, incarnationOf, UNKNOWN_WRITE } from "../../host/sys/file_calls/mod.ts";
import { folderEntries } from "../../host/sys/file_events/mod.ts";
import { bootMs } from "../../host/sys/mod.ts";
import { DISK_FULL, LOG_SUFFIX, type LogRecord, RECORDS, WriteLogReader } from "../intercept/mod.ts";
import { WRITE_LOGS } from "../watch/mod.ts";
import { BlockPatches } from "./block_patches.ts";
import type { ConfinedFolder } from "./confined_folder.ts";
import { WriteCounts } from "./write_counts.ts";

/** A hold lasts this long after its last renewal, so a stalled agent does not stall the program. */
const HOLD_MS = 500 * MS;
/** A worker and each task have one log. The writes of further logs count as those of an outside process. */
const LOGS_MAX = 64;
const MAPPED_MAX = 4096;
/** Two changes of a folder within this time may leave it with the same timestamp. */
const TIMESTAMP_MS = SECOND;

/** The part of `TrackedFile` that the write logs use. */
interface LoggedFile {
  readonly path: string;
  readonly isSkipped: boolean;
  readonly markedImage: { mark(record: LogRecord): boolean } | undefined;
}

/** The part of `TrackedFolder` that the write logs use. */
interface LoggedFolder<File> {
  readonly folder: ConfinedFolder;
  linksOf(inode: number): readonly File[];
  announce(path: string): void;
}

interface Log {
  readonly reader: WriteLogReader;
  /** The running call of each thread. */
  readonly running: Map<number, FileCall>;
}

/** Follows the write logs of a folder's programs (`intercept/mod.ts`), and marks their calls in the files' images. */
export class WriteLogs<File extends LoggedFile = LoggedFile> implements Disposable {
  /** Whether the program is intercepted, as of the last `discover`. */
  isOn = false;
  /** A number that grows whenever any block of any file may have changed without a mark. */
  losses = 0;
  readonly patches: BlockPatches = new BlockPatches();
  readonly counts: WriteCounts = new WriteCounts();
  readonly #logs = new Map<string, Log>();
  /** The incarnations of the mapped files, by inode. */
  readonly #mapped = new Map<number, number>();
  readonly #holders = new Set<object>();
  #heldUntilMs = 0;
  /** The change time of the folder of logs when it was last listed. */
  #listedMs: number | undefined;

  /** Only the capture that `isOwner` of the program uses the logs, since it holds and deletes them. */
  constructor(private readonly tracked: LoggedFolder<File>, private readonly isOwner: boolean) {}

  /** Looks for new logs, and returns `isOn`. */
  discover(): boolean {
    const { folder } = this.tracked;
    const nowMs = Date.now();
    const found = this.isOwner ? folder.stat(WRITE_LOGS) : undefined;
    this.isOn = found?.isDirectory() === true;
    if (!this.isOn || found!.ctimeMs === this.#listedMs) return this.isOn;
    using logs = folder.openFolder(WRITE_LOGS);
    for (const { name } of folderEntries(logs.fd).take(LOGS_MAX)) {
      if (this.#logs.has(name) || !name.endsWith(LOG_SUFFIX) || this.#logs.size === LOGS_MAX) continue;
      const log = folder.openFile(`${WRITE_LOGS}/${name}`, constants.O_RDWR);
      if (log !== undefined) this.#logs.set(name, { reader: new WriteLogReader(log), running: new Map() });
    }

    this.#listedMs = nowMs - found!.ctimeMs > TIMESTAMP_MS ? found!.ctimeMs : undefined;
    return true;
  }

  /** Marks the calls that have begun or ended, and announces their files. */
  read(): void {
    const { tracked } = this;
    // A call is logged before it has an effect. So the logs come last, and explain all of the program's counted writes.
    for (const inode of this.counts.update()) {
      for (const { markedImage, path } of tracked.linksOf(inode)) if (markedImage) tracked.announce(path);
    }
    for (const { reader, running } of this.#logs.values()) {
      for (const record of reader.read()) {
        if (record !== "lost" && running.size < RECORDS) this.#apply(record, running);
        else {
          this.losses++;
          running.clear();
        }
      }
    }
  }

  /** Returns the calls that may still change a file with this inode. */
  runningOn(inode: number): FileCall[] {
    const calls: FileCall[] = [];
    for (const { running } of this.#logs.values()) {
      for (const call of running.values()) {
        if (call.inode === inode || call.inode === UNKNOWN_WRITE.inode) calls.push(call);
      }
    }
    return calls;
  }

  /** Returns the files that the program has mapped for writing, under their present names. */
  mappedFiles(): File[] {
    return [...this.#mapped].flatMap(([inode, incarnation]) => {
      const files = this.tracked.linksOf(inode);
      const found = files[0] && this.tracked.folder.stat(files[0].path);
      return found?.ino === inode && incarnationOf(found) === incarnation ? files : [];
    });
  }

  /** Notes that a file is no longer mapped. */
  forgetMapped(inode: number): void {
    this.#mapped.delete(inode);
  }

  /** Deletes the logs of the programs that have ended. */
  removeEnded(): void {
    for (const [name, { reader, running }] of this.#logs) {
      if (!reader.hasEnded) continue;
      this.read();
      for (const [thread, call] of running) this.#apply({ ...call, kind: "ended", thread }, running);
      this.tracked.folder.at(`${WRITE_LOGS}/${name}`, unlinkSync);
      this.#logs.delete(name);
      reader[Symbol.dispose]();
    }
  }

  /** Delays the programs' next writes until all holders have called `release`. Call it often, to renew the hold. */
  hold(holder: object): void {
    this.#holders.add(holder);
    if (this.#heldUntilMs - bootMs() < HOLD_MS / 2) this.#holdUntil(bootMs() + HOLD_MS);
  }

  release(holder: object): void {
    if (this.#holders.delete(holder) && this.#holders.size === 0) this.#holdUntil(0);
  }

  [Symbol.dispose](): void {
    for (const { reader } of this.#logs.values()) reader[Symbol.dispose]();
    this.#logs.clear();
    this.counts[Symbol.dispose]();
  }

  #holdUntil(untilMs: number): void {
    this.#heldUntilMs = untilMs;
    // A program whose log has no room cannot write anyway.
    for (const { reader } of this.#logs.values()) tolerating(DISK_FULL, () => reader.holdUntil(untilMs));
  }

  #apply(record: LogRecord, running: Log["running"]): void {
    const { kind, thread, inode } = record;
    if (kind === "mapped") return void setBounded(this.#mapped, inode, record.incarnation, MAPPED_MAX);
    // The end of a thread's last call is missing if the disk was full.
    if (inode === UNKNOWN_WRITE.inode || (kind === "began" && running.has(thread))) this.losses++;
    if (kind === "ended") running.delete(thread);
    else running.set(thread, record);
    for (const { markedImage, isSkipped, path } of this.tracked.linksOf(inode)) {
      if (markedImage?.mark(record) ?? isSkipped) this.tracked.announce(path);
    }
  }
}
