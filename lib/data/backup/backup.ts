import { CellError, DAY, HOUR, MIB, MINUTE, SECOND } from "../../base/mod.ts";
import type { Capture } from "../capture/mod.ts";
import { FileTable } from "../changes/mod.ts";
import { replayFrames } from "./frames.ts";
import { Job } from "./job.ts";
import { prune } from "./prune.ts";
import { readBackup } from "./read_backup.ts";
import { type Author, ignoreDamage, type Repository } from "./repository.ts";
import { SegmentWriter } from "./segment_writer.ts";
import { writeSnapshot } from "./write_snapshot.ts";

/**
 * The interval between uploads, each of which is a billed request. It leaves an upload about 4 s of the 10 s that a
 * backup may lag.
 */
const UPLOAD_MS = 4.5 * SECOND;
/**
 * A backup writes a new snapshot (begins a generation) once the changes since the last one exceed both this size and
 * four times that snapshot's size. This bounds what a restore replays.
 */
const GENERATION_BYTES = 256 * MIB;
/**
 * For snapshots above this size, the first test restore that verifies the backup is delayed, so that repeated restarts
 * do not download the snapshot each time.
 */
const SMALL_BYTES = 64 * MIB;
const FIRST_TRIAL_MS = 10 * MINUTE;
const CLOCK_STEP_MS = 5 * SECOND;

/** The data that is backed up. */
export interface BackupSource extends Author {
  readonly capture: Pick<Capture, "reader">;
  /** Aborts when the folder must no longer be read. Changes that were already read can still be stored. */
  readonly ended: AbortSignal;
  keepMs(): number;
  /** Whether old generations may be deleted. False while a command may be reading an old state. */
  mayPrune(): boolean;
}

/**
 * Continuously backs up a service's data folder from the node that owns it to one destination. No method throws;
 * `problem` reports failures.
 */
export class Backup implements Disposable {
  /** The backup has all writes from before this time. */
  completeAtMs: number | undefined;
  /** When a test restore last verified the backup. */
  verifiedAtMs: number | undefined;
  #writer: SegmentWriter | undefined;
  /** When the writer's last complete read of the folder began. */
  #readAtMs = 0;
  #clockOffsetMs = 0;
  #keepMs = 0;
  #damage: { readonly message: string; isRepaired: boolean; readonly untilMs: number } | undefined;
  readonly #closed = new AbortController();
  readonly #jobs = {
    snapshot: new Job(10 * SECOND, 30 * SECOND, () => this.#beginGeneration()),
    upload: new Job(UPLOAD_MS, 10 * SECOND, () => this.#upload()),
    read: new Job(0, SECOND, () => this.#read()),
    check: new Job(MINUTE, 30 * SECOND, () => this.#checkPlace()),
    trial: new Job(DAY, HOUR, () => this.#tryRestore()),
    prune: new Job(0, HOUR, () => this.#prune()),
  };

  constructor(readonly repository: Repository, private readonly source: BackupSource) {
    this.#jobs.prune.dueMs = Infinity;
  }

  /** A warning for the operator, phrased to follow "its backup". Undefined if the backup is healthy. */
  get problem(): string | undefined {
    const { snapshot, upload, read, check, trial, prune } = this.#jobs;
    const error = snapshot.error ?? upload.error ?? read.error ?? check.error;
    if (error !== undefined) return `fails: ${error}`;
    if (this.#damage !== undefined && performance.now() < this.#damage.untilMs) {
      const repair = this.#isDamaged ? "is being written" : "was written";
      return `did not open, so a new snapshot ${repair}. Earlier times may be lost: ${this.#damage.message}`;
    }
    return trial.error ? `does not open: ${trial.error}` : prune.error && `is not pruned: ${prune.error}`;
  }

  /** Starts the jobs that are due, and resolves when they have ended. Call it once a second, without awaiting it. */
  async tick(): Promise<void> {
    const { snapshot, read, upload, check, trial, prune } = this.#jobs;
    const before = Object.values(this.#jobs).map((job) => job.running);
    if (this.#needsGeneration()) snapshot.startIfDue();
    if (this.source.keepMs() < this.#keepMs && (snapshot.error ?? upload.error) !== undefined) trial.dueMs = 0;
    this.#keepMs = this.source.keepMs();
    // If snapshots fail, still verify and prune the backup: a full destination accepts no snapshot until it is pruned.
    const withoutWriter = snapshot.error === undefined ? [] : [trial, prune];
    for (const job of this.#writer === undefined ? withoutWriter : [upload, read, check, trial, prune]) {
      if (job !== prune || this.source.mayPrune()) job.startIfDue();
    }
    await Promise.all(Object.values(this.#jobs).map((job) => job.running).filter((run) => !before.includes(run)));
  }

  /** Tries once to store all writes from before this call. */
  async flush(): Promise<void> {
    const { snapshot, read, upload } = this.#jobs;
    if (this.#writer === undefined) await snapshot.running;
    if (this.#writer === undefined) await snapshot.runNow();
    let writer: SegmentWriter | undefined;
    while (writer !== this.#writer) {
      writer = this.#writer;
      await read.running;
      if (writer?.isFull) await upload.runNow();
      await read.runNow();
      await upload.runNow();
    }
  }

  [Symbol.dispose](): void {
    this.#closed.abort();
    this.#drop(this.#writer);
  }

  get #isDamaged(): boolean {
    return this.#damage?.isRepaired === false;
  }

  #needsGeneration(): boolean {
    if (this.#writer === undefined || this.#isDamaged || this.#jobs.snapshot.error !== undefined) return true;
    const { bytes, snapshot } = this.#writer;
    if (bytes === 0) return false;
    return Math.abs(Date.now() - performance.now() - this.#clockOffsetMs) > CLOCK_STEP_MS ||
      bytes > Math.max(GENERATION_BYTES, 4 * snapshot.bytes) ||
      this.#writer.markedMs - snapshot.timeMs > Math.min(DAY, this.source.keepMs());
  }

  /** Writes a new snapshot. The previous generation continues meanwhile, so a slow snapshot leaves no gap. */
  async #beginGeneration(): Promise<void> {
    const [startMs, damage] = [Date.now(), this.#damage];
    const signal = AbortSignal.any([this.#closed.signal, this.source.ended]);
    signal.throwIfAborted();
    using unused = new DisposableStack();
    const reader = unused.use(this.source.capture.reader(new FileTable()));
    const snapshot = await writeSnapshot(this.repository, this.source, reader, {
      reusesChunks: !this.#isDamaged,
      signal,
    });
    await this.#jobs.upload.runNow();
    signal.throwIfAborted();
    unused.move();
    this.#drop(this.#writer);
    this.#writer = new SegmentWriter(this.repository, reader, snapshot);
    if (damage !== undefined) damage.isRepaired = true;
    if (this.completeAtMs === undefined || this.#jobs.trial.error !== undefined) {
      this.#jobs.trial.error = undefined;
      this.#jobs.trial.dueMs = snapshot.bytes > SMALL_BYTES ? performance.now() + FIRST_TRIAL_MS : 0;
    }
    this.completeAtMs = this.#readAtMs = Math.max(startMs, Math.min(this.completeAtMs ?? 0, snapshot.timeMs));
    this.#clockOffsetMs = Date.now() - performance.now();
  }

  async #read(): Promise<void> {
    const [writer, startMs] = [this.#writer, Date.now()];
    // While the storage is unreachable, stop reading. Further changes are read from the folder later.
    if (writer === undefined || this.source.ended.aborted || (writer.isFull && this.#jobs.upload.error !== undefined)) {
      return;
    }
    await writer.read(this.source.ended).catch((error: unknown) => {
      if (this.#drop(writer)) throw error;
    });
    if (writer !== this.#writer) return;
    this.#readAtMs = startMs;
    if (!writer.hasUnstored) this.completeAtMs = startMs;
  }

  async #upload(): Promise<void> {
    const [writer, readAtMs] = [this.#writer, this.#readAtMs];
    if (!writer?.hasUnstored) return;
    // After a failed upload, check the destination first, since another disk may be mounted there by now.
    if (this.#jobs.upload.error !== undefined) await this.#checkPlace();
    await writer.store();
    if (writer === this.#writer) this.completeAtMs = readAtMs;
  }

  /**
   * Stops appending to the current generation if the backup's destination was emptied, or if another node has written a
   * newer snapshot there.
   */
  async #checkPlace(): Promise<void> {
    const writer = this.#writer;
    const newest = (await this.repository.generations()).at(-1);
    if (newest?.id !== writer?.snapshot.id && this.#jobs.snapshot.running === undefined) this.#drop(writer);
  }

  async #tryRestore(): Promise<void> {
    const { storedMs = 0, snapshot } = this.#writer ?? {};
    if (snapshot === undefined) {
      const newest = (await this.repository.generations()).at(-1);
      if (newest === undefined || !this.repository.continues(newest, this.source)) return;
    }
    try {
      const { time } = await replayFrames(readBackup(this.repository), undefined, this.#closed.signal);
      if (time.getTime() < storedMs && (await this.repository.generations()).at(-1)?.id === snapshot?.id) {
        throw new CellError("DATA_LOSS", "the backup's last objects are missing");
      }
      [this.verifiedAtMs, this.#jobs.prune.dueMs] = [Date.now(), 0];
    } catch (error) {
      ignoreDamage(error);
      this.#damage = { message: (error as Error).message, isRepaired: false, untilMs: performance.now() + DAY };
      this.#jobs.trial.dueMs = performance.now() + HOUR;
    }
  }

  /** Prunes old generations, once after each successful trial restore. */
  async #prune(): Promise<void> {
    await prune(this.repository, this.source, this.source.keepMs(), this.#closed.signal);
    this.#jobs.prune.dueMs = Infinity;
  }

  /** Ends the generation of `writer`. Returns false if it had already ended. */
  #drop(writer: SegmentWriter | undefined): boolean {
    if (writer !== this.#writer) return false;
    writer?.[Symbol.dispose]();
    this.#writer = undefined;
    return true;
  }
}
