import { DAY, HOUR, MINUTE, SECOND } from "../../base/mod.ts";
import type { Capture, Rest } from "../capture/mod.ts";
import { FileTable } from "../changes/mod.ts";
import { beginBridge } from "./bridge.ts";
import { FolderStorage } from "./folder_storage.ts";
import { Job } from "./job.ts";
import type { LackingFiles } from "./lacking_files.ts";
import { CONTINUOUS, type Pace } from "./pace.ts";
import { prune } from "./prune.ts";
import { type Author, type Generation, ignoreDamage, type Repository, segmentFolder } from "./repository.ts";
import { SegmentWriter } from "./segment_writer.ts";
import { isSmall, needsFullSnapshot, type SnapshotBasis } from "./snapshot_basis.ts";
import { MissingBucket } from "./storage.ts";
import { Upkeep, UPKEEP_STEP_MS } from "./upkeep.ts";
import { verifyBackup } from "./verify_backup.ts";
import { writeSnapshot } from "./write_snapshot.ts";
import { type Secrets, storeSecrets } from "./secrets_note.ts";

/**
 * The interval between uploads, each of which is a billed request. It leaves an upload about 4 s of the 10 s that a
 * backup may lag.
 */
const UPLOAD_MS = 4.5 * SECOND;
/**
 * The intervals at which a backup checks that its place is still its own. S3 bills each request. A check is also made on
 * demand unless one is `recentMs` old, and after `answerMs` without an answer the place no longer counts as present.
 */
const CHECK = { s3Ms: MINUTE, folderMs: 10 * SECOND, recentMs: SECOND, answerMs: 5 * SECOND };
const CLOCK_STEP_MS = 5 * SECOND;

/** The data that is backed up. */
export interface BackupSource extends Author {
  readonly capture: Pick<Capture, "reader" | "rest">;
  /** Aborts when the folder must no longer be read. Changes that were already read can still be stored. */
  readonly ended: AbortSignal;
  /** @default CONTINUOUS */
  readonly pace?: Pace | undefined;
  keepMs(): number;
  /** Whether old generations may be deleted. False while a command may be reading an old state. */
  mayPrune(): boolean;
  /** The generated secrets to store beside the data. It is called every second. @default none */
  secrets?(): Promise<Secrets>;
  /** Logs a fault that costs only downloads. */
  warn?(line: string): void;
}

/** How far a backup has come. */
interface Progress {
  readonly completeAtMs?: number | undefined;
  readonly storedAtMs?: number | undefined;
  readonly lacking?: LackingFiles | undefined;
}

/**
 * Continuously backs up a service's data folder from the node that owns it to one destination. Only `recordEnd` throws;
 * `problem` reports failures.
 */
export class Backup implements Disposable {
  readonly pace: Pace;
  /** When a verification last found the newest state intact. */
  verifiedAtMs: number | undefined;
  /** The generation that the last verification found intact. Nothing is pruned without one. */
  #verified: Generation | undefined;
  /** The objects of the last intact generation, for the weekly proof. Undefined after damage. */
  #intactNames: readonly string[] | undefined;
  /** The objects that the weekly proof could not read, until a verification has read them again. */
  readonly #suspects: string[] = [];
  readonly #upkeep: Upkeep;
  #writer: SegmentWriter | undefined;
  /** When the writer's last complete read of the folder began. */
  #readAtMs = 0;
  /** The rest within which that read began, and found no change. It vouches for the time since, in place of reads. */
  #rest: Rest | undefined;
  #clockOffsetMs = 0;
  #keepMs = 0;
  #storedSecrets: Secrets | undefined;
  #damage: { readonly message: string; isRepaired: boolean; readonly untilMs: number } | undefined;
  readonly #closed = new AbortController();
  #progress: Progress = {};
  /** The progress when the place was last found to have this backup. Later uploads may have gone astray. */
  #checkedProgress: Progress = {};
  /** Undefined until this owner has written a snapshot. */
  #basis: SnapshotBasis | undefined;
  /** Whether a bridge was begun since the last snapshot. A folder that cannot be read must not begin one at each retry. */
  #hasBridged = false;
  readonly #jobs = {
    bridge: new Job(0, 0, () => this.#beginBridge()),
    snapshot: new Job(10 * SECOND, 30 * SECOND, () => this.#beginGeneration()),
    upload: new Job(UPLOAD_MS, 10 * SECOND, () => this.#upload()),
    read: new Job(0, SECOND, () => this.#read()),
    // Without a resume point the next owner only takes longer, so a failure is no problem.
    point: new Job(0, MINUTE, async () => await this.#writer?.storeSnapshotPoint()),
    secrets: new Job(0, 10 * SECOND, () => this.#storeSecrets()),
    check: new Job(CHECK.s3Ms, 30 * SECOND, () => this.#checkPlace()),
    trial: new Job(DAY, HOUR, () => this.#verify()),
    proof: new Job(UPKEEP_STEP_MS, HOUR, () => this.#prove()),
    prune: new Job(0, HOUR, () => this.#prune()),
  };

  constructor(readonly repository: Repository, private readonly source: BackupSource) {
    this.pace = source.pace ?? CONTINUOUS;
    this.#upkeep = new Upkeep({
      repository,
      signal: this.#closed.signal,
      history: async () => (await repository.generations()).map(({ id }) => id),
      warn: (line) => source.warn?.(`its backup's ${line}`),
    });
    this.#jobs.read.intervalMs = this.pace.readMs;
    this.#jobs.prune.dueMs = Infinity;
    if (repository.storage instanceof FolderStorage) this.#jobs.check.intervalMs = CHECK.folderMs;
  }

  /** The backup has all writes from before this time. */
  get completeAtMs(): number | undefined {
    return this.#currentProgress().completeAtMs;
  }

  /** The backup has all writes from before this time, except those to the `lacking` files. */
  get storedAtMs(): number | undefined {
    return this.#currentProgress().storedAtMs;
  }

  /** The files that the newest stored state lacks, if any. */
  get lacking(): LackingFiles | undefined {
    return this.#progress.lacking;
  }

  /** A warning for the operator, phrased to follow "its backup". Undefined if the backup is healthy. */
  get problem(): string | undefined {
    const { snapshot, upload, read, secrets, check, trial, prune } = this.#jobs;
    const error = snapshot.error ?? upload.error ?? read.error ?? secrets.error ?? check.error;
    if (error !== undefined) return `fails: ${error.message}`;
    if (this.#damage !== undefined && performance.now() < this.#damage.untilMs) {
      const repair = this.#isDamaged ? "is being written" : "was written";
      return `did not open, so a new snapshot ${repair}. Earlier times may be lost: ${this.#damage.message}`;
    }
    if (trial.error !== undefined) return `does not open: ${trial.error.message}`;
    return prune.error && `is not pruned: ${prune.error.message}`;
  }

  /** Whether the place is gone, or has another backup. Waiting does not end such a `problem`. */
  get hasLostPlace(): boolean {
    const { snapshot, upload, check } = this.#jobs;
    return [snapshot, upload, check].some(({ error }) =>
      error instanceof MissingBucket || error?.code === "FAILED_PRECONDITION"
    );
  }

  /**
   * How long `tick` has nothing to do, unless the capture's rest ends first; 0 if that is not known. Only a healthy backup
   * that has all of a resting folder is idle.
   */
  get idleMs(): number {
    const { check, trial, proof, prune } = this.#jobs;
    const isStored = this.#isResting && !this.#needsGeneration() && this.source.secrets === undefined;
    if (!isStored || Object.values(this.#jobs).some(({ running, error }) => running ?? error)) return 0;
    return Math.max(0, Math.min(check.dueMs, trial.dueMs, proof.dueMs, prune.dueMs) - performance.now());
  }

  /** Starts the jobs that are due, and resolves when they have ended. Call it once a second, without awaiting it. */
  async tick(): Promise<void> {
    const { snapshot, read, upload, point, secrets, check, trial, proof, prune } = this.#jobs;
    const before = Object.values(this.#jobs).map((job) => job.running);
    if (this.#needsGeneration()) snapshot.startIfDue();
    if (this.source.keepMs() < this.#keepMs && (snapshot.error ?? upload.error) !== undefined) trial.dueMs = 0;
    this.#keepMs = this.source.keepMs();
    const writing = this.#writer === undefined ? [] : [upload, ...this.#isResting ? [] : [read], point, secrets, check];
    // If snapshots fail, still verify and prune the backup: a full destination accepts no snapshot until it is pruned.
    const upkeep = this.#writer?.isBridge === false || snapshot.error !== undefined ? [trial, prune] : [];
    for (const job of [...writing, ...upkeep]) {
      if (job !== prune || this.source.mayPrune()) job.startIfDue();
    }
    if (this.#writer !== undefined && !this.#isPlaceInDoubt) proof.startIfDue();
    await Promise.all(Object.values(this.#jobs).map((job) => job.running).filter((run) => !before.includes(run)));
  }

  /** Tries once to store all writes from before this call. */
  async flush(): Promise<void> {
    const { bridge, snapshot, read, upload, point, secrets } = this.#jobs;
    if (this.#writer === undefined) await (bridge.running ?? bridge.runNow());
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
    if (writer === undefined) return;
    await secrets.runNow();
    if (point.running === undefined) await point.runNow();
  }

  /** Checks that the place still has this backup, so that the progress is true now and not only at the last check. */
  async checkPlace(): Promise<void> {
    const { check } = this.#jobs;
    if (this.#writer === undefined || check.error !== undefined) return;
    if (performance.now() - check.startedMs >= CHECK.recentMs) check.dueMs = 0;
    check.startIfDue();
    await check.running;
  }

  /** Records up to when this owner has stored the writes, so that a quiet time before its end does not pass for a gap. */
  async recordEnd(): Promise<void> {
    const writer = this.#writer;
    const { storedAtMs } = this;
    if (this.#jobs.upload.error !== undefined || writer?.storedLacking === undefined) return;
    if (storedAtMs !== undefined) await writer.end(storedAtMs);
  }

  [Symbol.dispose](): void {
    this.#closed.abort();
    this.#drop(this.#writer);
  }

  get #isResting(): boolean {
    return this.#rest !== undefined && this.#rest === this.source.capture.rest;
  }

  /** Advances the progress as far as the folder is known to have rested. */
  #currentProgress(): Progress {
    const rest = this.#rest;
    const writer = this.#writer;
    if (rest === undefined || writer === undefined) return this.#progress;
    // A clock that was set back must not leave a time in the future.
    if (rest.untilMs > this.#readAtMs || this.#readAtMs > Date.now()) {
      this.#readAtMs = rest.untilMs;
      writer.noteQuiet(rest.untilMs);
      this.#onStored(writer, rest.untilMs);
    }
    return this.#progress;
  }

  get #isDamaged(): boolean {
    return this.#damage?.isRepaired === false;
  }

  get #isPlaceInDoubt(): boolean {
    const { error, running, startedMs } = this.#jobs.check;
    return error !== undefined || (running !== undefined && performance.now() - startedMs > CHECK.answerMs);
  }

  #needsGeneration(): boolean {
    const writer = this.#writer;
    const basis = this.#basis;
    if (writer === undefined || writer.isBridge || basis === undefined) return true;
    if (this.#isDamaged || this.#jobs.snapshot.error !== undefined) return true;
    if (writer.markedBytes === 0) return false;
    if (Math.abs(Date.now() - performance.now() - this.#clockOffsetMs) > CLOCK_STEP_MS) return true;
    // A batch that is still being read does not count, because a snapshot beside it would double its time.
    const addedBytes = basis.addedBytes + writer.markedBytes;
    return needsFullSnapshot({ ...basis, addedBytes }, writer.markedMs, this.source.keepMs());
  }

  /** Lets a backup without a writer go on before its next snapshot. After a failure, it waits for that snapshot. */
  async #beginBridge(): Promise<void> {
    const isWanted = (): boolean =>
      this.#writer === undefined && !this.#hasBridged && !this.#closed.signal.aborted && !this.source.ended.aborted;
    const bridge = isWanted() && !this.#isDamaged ? await beginBridge(this.repository, this.source) : undefined;
    if (bridge === undefined || !isWanted()) return;
    this.#hasBridged = true;
    this.#writer = new SegmentWriter(
      this.repository,
      this.source.capture.reader(bridge.table),
      bridge.start,
      this.pace,
    );
    this.#jobs.check.error = undefined;
    // The first state comes before the snapshot, which would compete with it for the disk and the network.
    await this.#jobs.read.runNow();
    await this.#jobs.upload.runNow();
  }

  /** Writes a new snapshot. The previous generation continues meanwhile, so a slow snapshot leaves no gap. */
  async #beginGeneration(): Promise<void> {
    const { source, repository } = this;
    const { bridge, secrets, upload, point, check, trial } = this.#jobs;
    await (bridge.running ?? bridge.runNow());
    const startMs = Date.now();
    const damage = this.#damage;
    const isFirst = this.#basis === undefined;
    const signal = AbortSignal.any([this.#closed.signal, source.ended]);
    signal.throwIfAborted();
    using unused = new DisposableStack();
    const mayExtend = (this.#writer === undefined || this.#writer.isBridge) && !this.#isDamaged;
    const { id, timeMs, basis, lacking, reader } = await writeSnapshot(repository, source, {
      openReader: (table = new FileTable()) => unused.use(source.capture.reader(table)),
      reusesChunks: !this.#isDamaged,
      mayExtend: (basis) => mayExtend && !isSmall(basis) && !needsFullSnapshot(basis, startMs, source.keepMs()),
      signal,
    });
    // The place may have been emptied since the last snapshot.
    this.#storedSecrets = undefined;
    await secrets.runNow();
    await upload.runNow();
    // Without this record, a restore only names a gap that the backup does not have.
    if (this.#writer?.isBridge) await this.recordEnd().catch(() => {});
    signal.throwIfAborted();
    unused.move();
    this.#drop(this.#writer);
    const start = { generationId: id, prefix: `${segmentFolder(id)}/`, earlierSegments: [], timeMs, lacking };
    this.#writer = new SegmentWriter(repository, reader, start, this.pace);
    this.#basis = basis;
    this.#hasBridged = false;
    if (damage !== undefined) damage.isRepaired = true;
    if (isFirst || this.storedAtMs === undefined || trial.error !== undefined) {
      trial.error = undefined;
      trial.dueMs = 0;
    }
    check.error = undefined;
    this.#readAtMs = Math.max(startMs, Math.min(this.storedAtMs ?? 0, timeMs));
    this.#onStored(this.#writer, this.#readAtMs);
    this.#checkedProgress = this.#progress;
    this.#clockOffsetMs = Date.now() - performance.now();
    await point.runNow();
  }

  async #read(): Promise<void> {
    const writer = this.#writer;
    const startMs = Date.now();
    // While the storage is unreachable, stop reading. Further changes are read from the folder later.
    if (writer === undefined || this.source.ended.aborted || (writer.isFull && this.#jobs.upload.error !== undefined)) {
      return;
    }
    this.#currentProgress();
    this.#rest = undefined;
    const { rest } = this.source.capture;
    await writer.read(this.source.ended).catch((error: unknown) => {
      if (this.#drop(writer)) throw error;
    });
    if (writer !== this.#writer) return;
    this.#readAtMs = startMs;
    if (writer.hasUnstored) return;
    this.#onStored(writer, startMs);
    if (writer.storedLacking?.count === 0) this.#rest = rest;
  }

  async #upload(): Promise<void> {
    const writer = this.#writer;
    const readAtMs = this.#readAtMs;
    const { upload, check } = this.#jobs;
    if (!writer?.hasUnstored) return;
    // After a failed upload, check the destination first, since another disk may be mounted there by now.
    if (upload.error !== undefined) {
      await check.runNow();
      if (check.error !== undefined) throw check.error;
      if (writer !== this.#writer) return;
    }
    await writer.store();
    if (writer === this.#writer) this.#onStored(writer, readAtMs);
  }

  async #storeSecrets(): Promise<void> {
    const secrets = await this.source.secrets?.();
    if (!secrets?.size || Bun.deepEquals(secrets, this.#storedSecrets)) return;
    await storeSecrets(this.repository, this.source, secrets);
    this.#storedSecrets = secrets;
  }

  #onStored({ storedLacking }: SegmentWriter, timeMs: number): void {
    // An idle service uploads nothing, so only the checks show whether its backup still exists.
    if (storedLacking === undefined || this.#isPlaceInDoubt) return;
    const { count, paths } = storedLacking;
    this.#progress = count === 0
      ? { storedAtMs: timeMs, completeAtMs: timeMs }
      : { storedAtMs: timeMs, completeAtMs: this.#progress.completeAtMs, lacking: { count, paths } };
  }

  /**
   * Stops appending to the current generation if the backup's destination was emptied or reset, or if another node has written a
   * newer snapshot there. Unless the generation is found, the progress since the last check is taken back.
   */
  async #checkPlace(): Promise<void> {
    const writer = this.#writer;
    const progress = this.#currentProgress();
    const [generations, isStored] = await Promise.all([this.repository.generations(), writer?.isStillStored()])
      .catch((error: unknown) => {
        this.#progress = this.#checkedProgress;
        throw error;
      });
    if (writer === undefined || writer !== this.#writer) return;
    const newest = generations.at(-1);
    const isBeingWritten = this.#jobs.snapshot.running !== undefined && newest?.epoch === this.source.epoch &&
      this.repository.continues(newest, this.source);
    if (newest?.id === writer.start.generationId && !isStored) {
      this.#progress = this.#checkedProgress = {};
      // Further segments would follow a missing one, so that no restore could read them.
      this.#drop(writer);
      return this.#onDamage("its latest changes are gone, as from a disk that was reset", false);
    }
    if (newest?.id === writer.start.generationId || isBeingWritten) return void (this.#checkedProgress = progress);
    this.#drop(writer);
    if (!generations.some(({ id }) => id === writer.start.generationId)) this.#checkedProgress = {};
    this.#progress = this.#checkedProgress;
    if (newest === undefined) this.#onDamage("the place was found empty", false);
    // This throws if the place is another's, and so names the problem before the next snapshot is due.
    await this.repository.newestFor(this.source);
  }

  async #verify(): Promise<void> {
    const appended = this.#writer && { id: this.#writer.start.generationId, names: [...this.#writer.storedNames] };
    // This makes the next tick read the note of the secrets too, and replace a damaged one.
    this.#storedSecrets = undefined;
    this.#verified = undefined;
    const generations = await this.repository.generations();
    const newest = generations.at(-1);
    if (newest === undefined && appended !== undefined) return this.#onDamage("the place has no backup", false);
    if (newest === undefined || !this.repository.continues(newest, this.source)) return;
    const suspects = [...this.#suspects];
    try {
      const verdict = await verifyBackup(this.repository, generations, appended, suspects, this.#closed.signal);
      const { names, earlierDamage, saveError } = verdict;
      this.verifiedAtMs = Date.now();
      this.#verified = newest;
      this.#intactNames = names;
      this.#jobs.prune.dueMs = 0;
      if (earlierDamage !== undefined && !this.#isDamaged) this.#onDamage(earlierDamage, true);
      if (saveError !== undefined) this.source.warn?.(`its backup's verification is not recorded: ${saveError}`);
    } catch (error) {
      ignoreDamage(error);
      this.#onDamage((error as Error).message, false);
    }
    this.#suspects.splice(0, suspects.length);
  }

  async #prove(): Promise<void> {
    const suspect = await this.#upkeep.step(this.#intactNames);
    if (suspect === undefined) return;
    this.#suspects.push(suspect);
    this.#jobs.trial.dueMs = 0;
  }

  #onDamage(message: string, isRepaired: boolean): void {
    this.#damage = { message, isRepaired, untilMs: performance.now() + DAY };
    if (isRepaired) return;
    this.#intactNames = undefined;
    this.#jobs.trial.dueMs = performance.now() + HOUR;
  }

  /** Prunes old generations, once after each successful verification. */
  async #prune(): Promise<void> {
    const verified = this.#verified;
    if (verified !== undefined) {
      const retention = { keepMs: this.source.keepMs(), ages: await this.#upkeep.ages() };
      await prune(this.repository, this.source, verified, retention, this.#closed.signal);
    }
    this.#jobs.prune.dueMs = Infinity;
  }

  /** Ends the generation of `writer`. Returns false if it had already ended. */
  #drop(writer: SegmentWriter | undefined): boolean {
    if (writer !== this.#writer) return false;
    writer?.[Symbol.dispose]();
    this.#writer = this.#rest = undefined;
    return true;
  }
}
