import { DAY, HOUR, MIB, MINUTE, SECOND } from "../../base/mod.ts";
import type { Capture } from "../capture/mod.ts";
import { FileTable } from "../changes/mod.ts";
import { Job } from "./job.ts";
import type { LackingFiles } from "./lacking_files.ts";
import { prune } from "./prune.ts";
import { type Author, type Generation, ignoreDamage, type Repository } from "./repository.ts";
import { SegmentWriter } from "./segment_writer.ts";
import { verifyBackup } from "./verify_backup.ts";
import { writeSnapshot } from "./write_snapshot.ts";
import { type Secrets, storeSecrets } from "./secrets_note.ts";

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
const CLOCK_STEP_MS = 5 * SECOND;

/** The data that is backed up. */
export interface BackupSource extends Author {
  readonly capture: Pick<Capture, "reader">;
  /** Aborts when the folder must no longer be read. Changes that were already read can still be stored. */
  readonly ended: AbortSignal;
  keepMs(): number;
  /** The format of changes that all nodes that may have to restore the data understand. @default the newest */
  format?(): number;
  /** Whether old generations may be deleted. False while a command may be reading an old state. */
  mayPrune(): boolean;
  /** The generated secrets to store beside the data. It is called every second. @default none */
  secrets?(): Promise<Secrets>;
  /** Logs a fault that costs only downloads. */
  warn?(line: string): void;
}

/**
 * Continuously backs up a service's data folder from the node that owns it to one destination. Only `recordEnd` throws;
 * `problem` reports failures.
 */
export class Backup implements Disposable {
  /** The backup has all writes from before this time. */
  completeAtMs: number | undefined;
  /** The backup has all writes from before this time, except those to the `lacking` files. */
  storedAtMs: number | undefined;
  /** The files that the newest stored state lacks, if any. */
  lacking: LackingFiles | undefined;
  /** When a verification last found the newest state intact. */
  verifiedAtMs: number | undefined;
  /** The generation that the last verification found intact. Nothing is pruned without one. */
  #verified: Generation | undefined;
  #writer: SegmentWriter | undefined;
  /** When the writer's last complete read of the folder began. */
  #readAtMs = 0;
  #clockOffsetMs = 0;
  #keepMs = 0;
  #storedSecrets: Secrets | undefined;
  #format: number | undefined;
  #damage: { readonly message: string; isRepaired: boolean; readonly untilMs: number } | undefined;
  readonly #closed = new AbortController();
  readonly #jobs = {
    snapshot: new Job(10 * SECOND, 30 * SECOND, () => this.#beginGeneration()),
    upload: new Job(UPLOAD_MS, 10 * SECOND, () => this.#upload()),
    read: new Job(0, SECOND, () => this.#read()),
    secrets: new Job(0, 10 * SECOND, () => this.#storeSecrets()),
    check: new Job(MINUTE, 30 * SECOND, () => this.#checkPlace()),
    trial: new Job(DAY, HOUR, () => this.#verify()),
    prune: new Job(0, HOUR, () => this.#prune()),
  };

  constructor(readonly repository: Repository, private readonly source: BackupSource) {
    this.#jobs.prune.dueMs = Infinity;
  }

  /** A warning for the operator, phrased to follow "its backup". Undefined if the backup is healthy. */
  get problem(): string | undefined {
    const { snapshot, upload, read, secrets, check, trial, prune } = this.#jobs;
    const error = snapshot.error ?? upload.error ?? read.error ?? secrets.error ?? check.error;
    if (error !== undefined) return `fails: ${error}`;
    if (this.#damage !== undefined && performance.now() < this.#damage.untilMs) {
      const repair = this.#isDamaged ? "is being written" : "was written";
      return `did not open, so a new snapshot ${repair}. Earlier times may be lost: ${this.#damage.message}`;
    }
    return trial.error ? `does not open: ${trial.error}` : prune.error && `is not pruned: ${prune.error}`;
  }

  /** Starts the jobs that are due, and resolves when they have ended. Call it once a second, without awaiting it. */
  async tick(): Promise<void> {
    const { snapshot, read, upload, secrets, check, trial, prune } = this.#jobs;
    const before = Object.values(this.#jobs).map((job) => job.running);
    if (this.#needsGeneration()) snapshot.startIfDue();
    if (this.source.keepMs() < this.#keepMs && (snapshot.error ?? upload.error) !== undefined) trial.dueMs = 0;
    this.#keepMs = this.source.keepMs();
    // If snapshots fail, still verify and prune the backup: a full destination accepts no snapshot until it is pruned.
    const withoutWriter = snapshot.error === undefined ? [] : [trial, prune];
    for (const job of this.#writer === undefined ? withoutWriter : [upload, read, secrets, check, trial, prune]) {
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
    if (writer !== undefined) await this.#jobs.secrets.runNow();
  }

  /** Records up to when this owner has stored the writes, so that a quiet time before its end does not pass for a gap. */
  async recordEnd(): Promise<void> {
    if (this.#jobs.upload.error === undefined) await this.#writer?.end(this.storedAtMs!);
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
    if (this.#format !== this.source.format?.()) return true;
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
    const format = this.source.format?.();
    const reader = unused.use(this.source.capture.reader(new FileTable(format)));
    const snapshot = await writeSnapshot(this.repository, this.source, reader, {
      reusesChunks: !this.#isDamaged,
      signal,
    });
    // The place may have been emptied since the last snapshot.
    this.#storedSecrets = undefined;
    await this.#jobs.secrets.runNow();
    await this.#jobs.upload.runNow();
    signal.throwIfAborted();
    unused.move();
    this.#drop(this.#writer);
    this.#writer = new SegmentWriter(this.repository, reader, snapshot);
    this.#format = format;
    if (damage !== undefined) damage.isRepaired = true;
    if (this.storedAtMs === undefined || this.#jobs.trial.error !== undefined) {
      this.#jobs.trial.error = undefined;
      this.#jobs.trial.dueMs = 0;
    }
    this.#readAtMs = Math.max(startMs, Math.min(this.storedAtMs ?? 0, snapshot.timeMs));
    this.#onStored(this.#writer, this.#readAtMs);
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
    if (!writer.hasUnstored) this.#onStored(writer, startMs);
  }

  async #upload(): Promise<void> {
    const [writer, readAtMs] = [this.#writer, this.#readAtMs];
    if (!writer?.hasUnstored) return;
    // After a failed upload, check the destination first, since another disk may be mounted there by now.
    if (this.#jobs.upload.error !== undefined) await this.#checkPlace();
    await writer.store();
    if (writer === this.#writer) this.#onStored(writer, readAtMs);
  }

  async #storeSecrets(): Promise<void> {
    const secrets = await this.source.secrets?.();
    if (!secrets?.size || Bun.deepEquals(secrets, this.#storedSecrets)) return;
    await storeSecrets(this.repository, this.source, secrets);
    this.#storedSecrets = secrets;
  }

  #onStored({ storedLacking: { count, paths } }: SegmentWriter, timeMs: number): void {
    this.storedAtMs = timeMs;
    this.lacking = count > 0 ? { count, paths } : undefined;
    if (count === 0) this.completeAtMs = timeMs;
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

  async #verify(): Promise<void> {
    const appended = this.#writer && { id: this.#writer.snapshot.id, names: [...this.#writer.storedNames] };
    // This makes the next tick read the note of the secrets too, and replace a damaged one.
    this.#storedSecrets = undefined;
    this.#verified = undefined;
    const generations = await this.repository.generations();
    const newest = generations.at(-1);
    if (newest === undefined && appended !== undefined) return this.#onDamage("the place has no backup", false);
    if (newest === undefined || !this.repository.continues(newest, this.source)) return;
    try {
      const { earlierDamage, saveError } = await verifyBackup(
        this.repository,
        generations,
        appended,
        this.#closed.signal,
      );
      [this.verifiedAtMs, this.#verified, this.#jobs.prune.dueMs] = [Date.now(), newest, 0];
      if (earlierDamage !== undefined && !this.#isDamaged) this.#onDamage(earlierDamage, true);
      if (saveError !== undefined) this.source.warn?.(`its backup's verification is not recorded: ${saveError}`);
    } catch (error) {
      ignoreDamage(error);
      this.#onDamage((error as Error).message, false);
    }
  }

  #onDamage(message: string, isRepaired: boolean): void {
    this.#damage = { message, isRepaired, untilMs: performance.now() + DAY };
    if (!isRepaired) this.#jobs.trial.dueMs = performance.now() + HOUR;
  }

  /** Prunes old generations, once after each successful verification. */
  async #prune(): Promise<void> {
    if (this.#verified !== undefined) {
      await prune(this.repository, this.source, this.#verified, this.source.keepMs(), this.#closed.signal);
    }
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
