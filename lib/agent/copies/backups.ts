import {
  alignedDelayMs,
  answerWithin,
  CellError,
  MINUTE,
  MS,
  nameList,
  Notifier,
  SECOND,
  toCellError,
} from "../../base/mod.ts";
import {
  Backup,
  type BackupPlace,
  BEHIND_MS_MAX,
  foreignSecrets,
  type LackingFiles,
  lackingText,
  Repository,
  s3Settings,
  type Secrets,
  type Variables,
} from "../../data/backup/mod.ts";
import { REST_REVIEW_MS } from "../../data/capture/mod.ts";
import { BACKUP_KEY_SECRET } from "../../package/mod.ts";
import type { BackupStatus } from "../../service/agent_api/mod.ts";
import { BackupLagFile, storedLagSinceMs } from "./backup_lag_file.ts";
import type { BackedUpFolder } from "./owned_data.ts";

/** A backup that is this far behind counts as down. */
export const DOWN_MS: number = MINUTE;
/** How long a status waits for a check of the backup's place. */
const CHECK_MS_MAX = SECOND;
/**
 * How long a node that gives up a service's data waits for its last backup upload. Callers are blocked meanwhile, so a
 * longer upload finishes in the background.
 */
const END_MS_MAX = 200 * MS;
const FLUSH_MS_MAX = 5 * SECOND;
const NAMED_FILES_MAX = 3;

/** Says that a backup lacks files, as a phrase that follows "its backup". */
export function lackingProblem(lacking: LackingFiles): string {
  return `lacks ${lackingText(lacking, NAMED_FILES_MAX)}, so the service may not work after a restore`;
}

/** The status of a backup whose owner has stopped in `epoch`; null unless it has left the backup behind. */
export function stoppedBackupStatus(
  service: string,
  metaFolder: string,
  place: string,
  epoch: number,
): BackupStatus | null {
  const sinceMs = storedLagSinceMs(metaFolder, place, epoch);
  if (sinceMs === undefined || Date.now() - sinceMs <= BEHIND_MS_MAX) return null;
  const problem = `may lack the writes since ${new Date(sinceMs).toISOString().slice(0, 19)}Z, and has stopped with ` +
    `the service. Check its place, and then run: cell restart ${service}`;
  return { place, completeAt: null, verifiedAt: null, problem, ...Date.now() - sinceMs >= DOWN_MS && { isDown: true } };
}

/** The generated secrets for the backup of one service. */
export interface SecretsSource {
  current(): Promise<Secrets>;
  /** The names that `current` has left out, because their values are not sealed for this node. */
  readonly unreadable: readonly string[];
}

/** The secrets of a folder that belongs to no release. */
export const NO_SECRETS: SecretsSource = { current: () => Promise.resolve(new Map()), unreadable: [] };

/** Backs up a service's data while this node owns it. It uses the settings and secrets of the newest release. */
export class OwnedBackup {
  /** Resolves when the uploads that `end` has left running are over. */
  lastUpload: Promise<void> | undefined;
  #backup: Backup | undefined;
  #opened: { readonly settings: string; readonly lag: BackupLagFile; readonly backup: Promise<Backup> } | undefined;
  #error: string | undefined;
  #isLoggedAsFailing = false;
  readonly #ending = new AbortController();

  constructor(
    private readonly owned: BackedUpFolder,
    private readonly variables: () => Variables,
    private readonly secrets: SecretsSource,
    private readonly log: (line: string) => void,
  ) {
    void this.#run();
  }

  /** The state of the backup; null if neither the service nor the cluster has one. */
  get status(): BackupStatus | null {
    const place = this.owned.settings().backup ?? this.owned.clusterPlace()?.place;
    if (place === undefined) return null;
    const { completeAtMs, storedAtMs, lacking, verifiedAtMs, problem = this.#error } = this.#backup ?? {};
    const keyId = this.#backup?.repository.newestKeyId;
    const behindMs = Date.now() - (storedAtMs ?? this.#opened?.lag.firstSinceMs ?? Infinity);
    const lag = storedAtMs === undefined
      ? "is behind: a snapshot is being written"
      : `is ${Math.round(behindMs / SECOND)} s behind`;
    const failure = problem ?? (behindMs > this.#behindMsMax ? lag : this.#secretsProblem());
    // For a service's own backup, `#error` means that the key or the credentials are missing.
    const isDown = behindMs >= DOWN_MS || (this.#backup?.hasLostPlace ?? (this.#isOwn && this.#error !== undefined));
    return {
      place,
      completeAt: completeAtMs === undefined ? null : new Date(completeAtMs),
      verifiedAt: verifiedAtMs === undefined ? null : new Date(verifiedAtMs),
      // The commands of cfcee229 know only `problem`, and have to ask before a restore too.
      problem: failure ?? (lacking ? lackingProblem(lacking) : null),
      ...lacking && { lacking: { ...lacking, othersAt: new Date(storedAtMs!), isOnlyProblem: failure === null } },
      ...isDown && { isDown },
      ...keyId !== undefined && { keyId },
    };
  }

  /** Leaves a place that the cluster's backup has left, so that `status` no longer tells its progress. */
  followClusterPlace(): void {
    if (this.#opened?.settings === this.owned.clusterPlace()?.id) return;
    this.owned.capture.wake();
    void this.#tick();
  }

  /** Makes `status` tell of a place that has just vanished or was taken, if the storage answers soon. */
  async checkPlace(): Promise<void> {
    // Only ticks repair what the check finds.
    this.owned.capture.wake();
    if (this.#backup !== undefined) await answerWithin(this.#backup.checkPlace(), CHECK_MS_MAX);
  }

  /** The backup, with the latest writes if they can be stored soon. Throws FAILED_PRECONDITION if it is not set up. */
  async flushed(): Promise<Repository> {
    // Only ticks repeat what fails here.
    this.owned.capture.wake();
    const backup = await this.#current();
    if (backup === undefined) {
      throw new CellError("FAILED_PRECONDITION", "it has no backup. For all services: cell backup --to PLACE");
    }
    await answerWithin(backup.flush(), FLUSH_MS_MAX);
    this.#noteLag();
    return backup.repository;
  }

  /** Tries once to store the latest writes, however long that takes. A failure shows in `status` and in the log. */
  async flush(): Promise<void> {
    await this.#tick();
    await this.#backup?.flush();
  }

  /** Throws FAILED_PRECONDITION if the backup's data belongs to other generated secrets. A restore would supersede them. */
  async assertSameSecrets(repository: Repository): Promise<void> {
    const names = await foreignSecrets(repository, this.owned, await this.secrets.current());
    if (names.length === 0) return;
    throw new CellError(
      "FAILED_PRECONDITION",
      `the backup's data belongs to another value of ${nameList(names)}. Nothing was changed. To recover that value, ` +
        "stop each service that has the secret, remove it there with cell secret rm, and deploy again. " +
        "To keep the present value, use cell data pull --at and cell data push",
    );
  }

  /** Uploads the last writes and stops the backup. Await it before the capture ends. */
  async end(): Promise<void> {
    this.#ending.abort();
    // After a failure, the backup has no record of this end, and a restore names the gap.
    this.lastUpload = this.flushed().then(() => answerWithin(this.#backup!.recordEnd(), SECOND)).then(
      () => this.#close(),
      () => this.#close(),
    );
    await answerWithin(this.lastUpload, END_MS_MAX);
  }

  get #behindMsMax(): number {
    return this.owned.pace?.behindMsMax ?? BEHIND_MS_MAX;
  }

  get #isOwn(): boolean {
    return this.owned.settings().backup !== undefined;
  }

  #secretsProblem(): string | null {
    const { unreadable } = this.secrets;
    if (!this.#isOwn || unreadable.length === 0 || this.#backup?.storedAtMs === undefined) return null;
    return `gets no value of ${nameList(unreadable)}, which this node cannot read. ` +
      `List each in [cell] secrets of ${this.owned.service}, and deploy through a node that cell secret ls names`;
  }

  #noteLag(): void {
    const lag = this.#opened?.lag;
    const storedAtMs = this.#backup?.storedAtMs;
    if (storedAtMs === undefined) lag?.note(lag.firstSinceMs);
    else lag?.note(Date.now() - storedAtMs > this.#behindMsMax || this.#backup!.hasLostPlace ? storedAtMs : undefined);
  }

  /** Ticks once a second, except while the backup of a resting folder has nothing to do. */
  async #run(): Promise<void> {
    const { signal } = this.#ending;
    const woken = new Notifier();
    const pause = (ms: number): Promise<void> => woken.after(woken.count, signal, ms);
    for (;;) {
      await pause(alignedDelayMs(SECOND));
      const { rest } = this.owned.capture;
      // The capture is woken when the place changes, or when there is a first one.
      const hasNoPlace = this.#opened === undefined && this.status === null;
      const idleMs = hasNoPlace ? REST_REVIEW_MS : this.#backup?.idleMs ?? 0;
      if (rest !== undefined && idleMs > SECOND) {
        rest.notifyAtEnd(woken);
        await pause(idleMs);
      }
      if (signal.aborted) return;
      void this.#tick();
    }
  }

  async #tick(): Promise<void> {
    try {
      void (await this.#current())?.tick();
      this.#error = undefined;
    } catch (error) {
      this.#error = `fails: ${toCellError(error).message}`;
      // The writer of the cluster's backup may return, so the next tick opens the place again.
      if (!this.#isOwn && this.#opened !== undefined) this.#opened = { ...this.#opened, settings: "" };
    }
    this.#noteLag();
    const problem = this.#backup?.problem ?? this.#error;
    if (problem !== undefined && !this.#isLoggedAsFailing) {
      this.log(`warn: ${this.owned.service}: its backup ${problem}`);
    }
    this.#isLoggedAsFailing = problem !== undefined;
  }

  #current(): Promise<Backup> | undefined {
    const { owned } = this;
    const target = this.#ownPlace() ?? this.owned.clusterPlace();
    if (target === undefined) return void this.#close();
    const { place, id: settings } = target;
    if (settings === this.#opened?.settings) return this.#opened.backup;
    this.#close();
    const backup: Promise<Backup> = target.open().then((repository) => {
      if (this.#opened?.backup !== backup) throw new CellError("ABORTED", "its settings have just changed");
      return this.#backup = new Backup(repository, {
        ...owned,
        // The cluster's backup has the secrets in its own part, which the key of a service's data does not open.
        ...this.#isOwn && { secrets: () => this.secrets.current() },
        keepMs: () => owned.settings().backupKeepMs,
        warn: (line) => this.log(`warn: ${owned.service}: ${line}`),
      });
    });
    this.#opened = { settings, lag: new BackupLagFile(owned.metaFolder, place, owned.epoch), backup };
    return backup;
  }

  #ownPlace(): BackupPlace | undefined {
    const place = this.owned.settings().backup;
    if (place === undefined) return undefined;
    const variables = this.variables();
    const id = JSON.stringify([place, variables[BACKUP_KEY_SECRET], s3Settings(variables)]);
    return { place, id, open: () => Repository.open(place, variables) };
  }

  #close(): void {
    this.#backup?.[Symbol.dispose]();
    this.#backup = this.#opened = undefined;
  }
}
