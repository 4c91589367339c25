import { answerWithin, DAY, HOUR, KIB, MINUTE, repeatAligned, SECOND } from "../../../base/mod.ts";
import { Job, MissingBucket, Upkeep, UPKEEP_STEP_MS } from "../../../data/backup/mod.ts";
import type { KnownFinding } from "../../../service/findings/mod.ts";
import type { Place } from "../place/mod.ts";
import type { WriterSettings } from "../settings_file.ts";
import { stampOf } from "./home_parts.ts";
import type { Survey } from "./survey.ts";
import { uploadInChild } from "./upload_process.ts";

const LOOK_MS = 3 * SECOND;
/** Events and the store are uploaded whole, so their interval grows with their size. */
const BUSY = { intervalMsMin: 6 * SECOND, bytesPerMs: 64 * KIB / SECOND };
const CHECK_MS = { s3: MINUTE, folder: 10 * SECOND };
const STORE_SILENT_MS = 15 * SECOND;
const FLUSH_MS_MAX = 3 * SECOND;
/** A check of the place that takes longer counts as failed, as on a NAS that is away. */
const CHECK_MS_MAX = MINUTE;
/** A backup that has failed for so long counts as down. */
const DOWN_MS = MINUTE;

/** The dependencies of a `BackupWriter`. */
export interface WriterOptions {
  readonly settings: WriterSettings;
  /** For a deputy, the result of `Place.ofDeputy`. */
  readonly place: Place;
  readonly isDeputy?: boolean;
  /** The command that runs `serveUpload`. */
  readonly command: readonly string[];
  survey(): Promise<Survey>;
  log(line: string): void;
}

/** Watches the home, and has each change uploaded. */
export class BackupWriter implements Disposable {
  /** The place has all changes of the cluster from before this time. */
  completeAtMs: number | undefined;
  /** Whether the place has lost the newest state, and has no new one yet. */
  hasLostState = false;
  /** The same as `completeAtMs` for the home alone. */
  #uploadedAtMs = 0;
  readonly #closed = new AbortController();
  readonly #upload = new Job(LOOK_MS, 2 * MINUTE, () => this.#uploadChanges());
  readonly #check: Job;
  readonly #proof = new Job(UPKEEP_STEP_MS, HOUR, () => this.#prove());
  readonly #upkeep: Upkeep;
  /** The stamps of the home at the last upload. */
  #stored = { node: "", busy: "" };
  /** The name of the newest state. */
  #state: string | undefined;
  /** The pieces of the newest state. */
  #pieces: readonly string[] | undefined;
  /** The pieces that the weekly proof could not read, until an upload has checked them. */
  readonly #suspects: string[] = [];
  /** The times of the next costly steps, on the monotonic clock. */
  readonly #dueMs = { busy: 0, verification: 0, pruning: 0 };
  #failingSinceMs: number | undefined;
  #damagedAtMs = -Infinity;

  constructor(private readonly options: WriterOptions) {
    const checkMs = options.settings.place.startsWith("s3://") ? CHECK_MS.s3 : CHECK_MS.folder;
    this.#check = new Job(checkMs, 30 * SECOND, () => this.#checkPlace());
    this.#upkeep = new Upkeep({
      repository: options.place.cluster,
      signal: this.#closed.signal,
      history: async () => (await options.place.states()).map(({ name }) => name),
      warn: (line) => options.log(`warn: the cluster's backup: its ${line}`),
    });
    repeatAligned(SECOND, this.#closed.signal, () => this.#tick());
  }

  /** A phrase that follows "the cluster's backup"; undefined if it works. */
  get problem(): string | undefined {
    if (this.#failure !== undefined) return `fails: ${this.#failure}`;
    if (performance.now() - Math.max(this.#damagedAtMs, this.options.place.emptiedAtMs) >= DAY) return undefined;
    return "had lost objects, which were written again. Earlier times may be lost. " +
      "If it is a folder, check that its disk is mounted";
  }

  findings(): KnownFinding[] {
    const { problem } = this;
    if (problem === undefined) return [];
    const { error } = this.#check;
    const isDown = error instanceof MissingBucket || error?.code === "FAILED_PRECONDITION" ||
      performance.now() - (this.#failingSinceMs ?? Infinity) >= DOWN_MS;
    const text = `the cluster's backup in ${this.options.settings.place} ${problem}`;
    return [{ code: isDown ? "backup-down" : "backup-failing", text }];
  }

  /** Tries to upload all changes now. It waits only a few seconds, and logs if they were not enough. */
  async flush(): Promise<void> {
    const startMs = Date.now();
    const upload = async (): Promise<void> => {
      await this.#upload.running;
      this.#dueMs.busy = 0;
      await this.#upload.runNow();
    };
    await answerWithin(upload(), FLUSH_MS_MAX);
    if (this.#uploadedAtMs < startMs) {
      this.options.log("warn: the cluster's backup lacks this node's last changes");
    }
  }

  [Symbol.dispose](): void {
    this.#closed.abort();
  }

  get #failure(): string | undefined {
    const { running, startedMs, error } = this.#check;
    if (running !== undefined && performance.now() - startedMs > CHECK_MS_MAX) return "the place does not answer";
    return (error ?? this.#upload.error)?.message;
  }

  #tick(): void {
    const isFailing = this.#failure !== undefined;
    if (isFailing && this.#failingSinceMs === undefined) this.options.log(`warn: the cluster's backup ${this.problem}`);
    this.#failingSinceMs = isFailing ? this.#failingSinceMs ?? performance.now() : undefined;
    this.#check.startIfDue();
    if (this.#check.error !== undefined) return;
    this.#upload.startIfDue();
    this.#proof.startIfDue();
  }

  async #prove(): Promise<void> {
    const suspect = await this.#upkeep.step(this.#pieces);
    if (suspect !== undefined) this.#suspects.push(suspect);
  }

  async #checkPlace(): Promise<void> {
    const { place } = this.options;
    const state = this.#state;
    await place.assertOwn();
    if (state === undefined || await place.cluster.storage.has(state) || state !== this.#state) return;
    this.#state = this.completeAtMs = undefined;
    this.hasLostState = true;
    this.#dueMs.verification = 0;
    this.#damagedAtMs = performance.now();
  }

  async #uploadChanges(): Promise<void> {
    const { settings, command, survey, isDeputy = false } = this.options;
    await this.#check.running;
    const lookedAtMs = Date.now();
    const { facts, home, blobs, collectedAtMs, storeAtMs } = await survey();
    // Once the store answers again, a state has to say that its keys are later than those of the other node's state.
    const busy = `${lookedAtMs - (storeAtMs ?? 0) < STORE_SILENT_MS} ${stampOf("busy")}`;
    const stamps = { node: JSON.stringify([facts, home, blobs, stampOf("node")]), busy };
    const isDue = (dueMs: number): boolean => performance.now() >= dueMs;
    const suspects = [...this.#suspects];
    const verifies = isDue(this.#dueMs.verification) || suspects.length > 0;
    const readsBusyParts = stamps.busy !== this.#stored.busy && isDue(this.#dueMs.busy);
    if (verifies || readsBusyParts || stamps.node !== this.#stored.node) {
      const prunes = isDue(this.#dueMs.pruning);
      const isRetry = this.#upload.error !== undefined;
      const ages = prunes || isRetry ? await this.#upkeep.ages() : {};
      const order = { facts, home, isDeputy, storeAtMs, readsBusyParts, verifies, suspects, ages, prunes, isRetry };
      const uploaded = await uploadInChild(command, { settings, order }, this.#closed.signal);
      const { state, pieces, busyBytes, wasDamaged } = uploaded;
      const nowMs = performance.now();
      if (readsBusyParts) this.#dueMs.busy = nowMs + Math.max(BUSY.intervalMsMin, busyBytes / BUSY.bytesPerMs);
      if (verifies) this.#dueMs.verification = nowMs + DAY;
      if (prunes && state !== this.#state) this.#dueMs.pruning = nowMs + HOUR;
      if (wasDamaged) this.#damagedAtMs = nowMs;
      this.#state = state;
      this.#pieces = pieces;
      this.#suspects.splice(0, suspects.length);
      this.hasLostState = false;
      this.#stored = { node: stamps.node, busy: readsBusyParts ? stamps.busy : this.#stored.busy };
    }
    if (stamps.busy !== this.#stored.busy) return;
    this.#uploadedAtMs = lookedAtMs;
    if (collectedAtMs !== undefined) this.completeAtMs = Math.min(lookedAtMs, collectedAtMs);
  }
}
