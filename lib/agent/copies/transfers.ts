import { rmSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import {
  answerWithin,
  CellError,
  holdsWithin,
  isDiskFull,
  MINUTE,
  orElse,
  SECOND,
  succeeds,
  toCellError,
} from "../../base/mod.ts";
import {
  type Author,
  describeState,
  noteReleaseStart,
  oldVersionsWarning,
  readBackup,
  readFrames,
  replaceFolder,
  replayFrames,
  Repository,
  schemaChangesSince,
  type Variables,
} from "../../data/backup/mod.ts";
import { CHANGE_FORMAT, FileTable, removeTree, removeTreeSync } from "../../data/changes/mod.ts";
import { SIDE_SUFFIXES } from "../../data/watch/mod.ts";
import { EVENTS_FILE, RUNS_FILE } from "../../host/home/mod.ts";
import { dataSettings, packageManifest } from "../../package/mod.ts";
import { currentCall } from "../../rpc/mod.ts";
import type {
  BackupState,
  BackupStatus,
  DataFrame,
  DataTransferApi,
  PullItem,
  PullStep,
  ReplacedData,
  SchemaChanges,
} from "../../service/agent_api/mod.ts";
import { unconfinedError } from "../../service/mod.ts";
import { actingPerson } from "../../service/people/mod.ts";
import { OwnedBackup } from "./backups.ts";
import type { DataOptions } from "./data_options.ts";
import { assertFillsVolume, imageVolumesOf } from "./image_volumes.ts";
import { migrationStart } from "./migration_start.ts";
import { OutputHolds } from "./output_holds.ts";
import type { OwnedData } from "./owned_data.ts";
import { pullInSteps } from "./stepwise_pull.ts";

const STAGED = "staged";
/** The folder, beside a copy's state, in which single keys are staged. */
export const STAGED_KEYS = "staged-keys";
/** How long a deploy waits for the backup to store the present files, and for a probe of its place. */
const STORE_MS_MAX = 3 * SECOND;
const PROBE_MS_MAX = 7 * SECOND;
/** How long a push or a restore waits for a database server to start on its new files. */
const START_MS_MAX = 10 * MINUTE;

interface Entry extends OwnedData {
  readonly backup: OwnedBackup;
}

/** The backups, pulls, pushes and restores of the data that this node owns. */
export class Transfers implements DataTransferApi {
  readonly outputHolds: OutputHolds = new OutputHolds();
  readonly #entries = new Map<string, Entry>();
  readonly #replacing = new Set<string>();
  /** Resolves when the final backup uploads have ended for all data that this node no longer owns. */
  lastUploads: Promise<unknown> = Promise.resolve();

  constructor(private readonly options: DataOptions) {}

  /**
   * Starts backing up the data that this node has just become the owner of. Returns a function that stops the backup,
   * which must be awaited before the ownership ends.
   */
  onOwner(owned: OwnedData): () => Promise<void> {
    const { service, metaFolder } = owned;
    const secrets = this.options.generatedSecrets(service);
    const backup = new OwnedBackup(owned, this.#variablesOf(service), secrets, this.options.log);
    // Remove staged files that a crash may have left.
    if (!this.#replacing.has(service)) {
      for (const name of [STAGED, STAGED_KEYS]) removeTreeSync(join(metaFolder, name));
    }
    this.#entries.set(service, { ...owned, backup });
    return async () => {
      this.#entries.delete(service);
      await backup.end();
      this.lastUploads = this.lastUploads.then(() => backup.lastUpload);
    };
  }

  /**
   * Records the databases' schema versions before a worker of a new cluster-wide release starts; see
   * `noteReleaseStart`. A failure to record them does not prevent the start.
   */
  beforeStart(service: string, release: number | undefined): void {
    const entry = this.#entries.get(service);
    if (entry !== undefined && release !== undefined) succeeds(() => noteReleaseStart(entry, release, entry.epoch));
  }

  /** Whether a push or a restore is under way. */
  isReplacing(service: string): boolean {
    return this.#replacing.has(service);
  }

  /** Resolves after one attempt to back up the present files. */
  async backedUp(service: string): Promise<void> {
    await this.#entries.get(service)?.backup.flush();
  }

  /** See `OwnedBackup.checkPlace`. */
  async checkBackupPlace(service: string): Promise<void> {
    await this.#entries.get(service)?.backup.checkPlace();
  }

  /** The capture and the backup of the data that this node owns. */
  owned(service: string): Pick<Entry, "capture" | "backup"> | undefined {
    return this.#entries.get(service);
  }

  backupStatus(service: string): BackupStatus | null {
    return this.#entries.get(service)?.backup.status ?? null;
  }

  /** See `DataApi.tryBackup`. `copy` stands for the owner while the data has none. */
  async tryBackup(service: string, place: string, copy: Author): Promise<string | null> {
    // The first snapshot takes the place, so that the next service of the same deploy finds it taken.
    await answerWithin(this.backedUp(service), STORE_MS_MAX);
    try {
      const repository = await Repository.open(place, this.#variablesOf(service)());
      const probed = repository.probe(this.#entries.get(service) ?? copy).then(() =>
        oldVersionsWarning(repository.storage)
      );
      const warning = await answerWithin(probed, PROBE_MS_MAX);
      if (warning !== undefined) return warning;
      return `may fail: the storage has not answered within ${PROBE_MS_MAX / SECOND} s. See cell data ${service}`;
    } catch (error) {
      return `fails: ${toCellError(error).message}`;
    }
  }

  /** Lets restored data go on in the service's own backup, which the machine that wrote it can then no longer write. */
  async adoptBackup(service: string, place: string, copy: Author): Promise<void> {
    await (await Repository.open(place, this.#variablesOf(service)())).adopt(copy);
  }

  /** See `TaskLeases.restorePoint`. */
  async restorePoint(service: string): Promise<Date | undefined> {
    const entry = this.#entries.get(service);
    const releases = this.options.local.supervisor.deployed.get(service)?.releases ?? [];
    const place = entry?.settings().backup;
    if (entry === undefined || entry.backup.status === null || releases.length === 0) return undefined;
    // After a failure, a restore reads the place of the release that goes on running.
    const active = releases.find(({ role }) => role === "active");
    if (active && orElse(() => dataSettings(packageManifest(active.package))?.backup, place) !== place) {
      return undefined;
    }
    await answerWithin(entry.backup.flush(), STORE_MS_MAX);
    // A first release that fails is removed, and a backup without a state of this owner may be that of other data.
    const status = entry.backup.status;
    if (releases.at(-1)!.marks.kept?.number === 1 || !(status?.completeAt ?? status?.lacking)) return undefined;
    return migrationStart(entry.metaFolder, releases.at(-1)!.createdAt);
  }

  async *backupState(service: string, at?: Date): AsyncGenerator<BackupState, void, void> {
    yield await describeState(await this.required(service).backup.flushed(), at?.getTime());
  }

  changeFormat(): Promise<number> {
    return Promise.resolve(CHANGE_FORMAT);
  }

  async *pullDataAs(service: string, _format: number, at?: Date): AsyncGenerator<DataFrame, void, void> {
    const entry = this.required(service);
    if (at !== undefined) return yield* readBackup(await entry.backup.flushed(), at.getTime());
    using reader = entry.capture.reader(new FileTable());
    for await (const frame of readFrames(reader)) {
      if (entry.ended.aborted) throw notOwner(service);
      yield frame;
    }
  }

  async *pullDataInSteps(service: string, steps: AsyncIterable<PullStep>): AsyncGenerator<PullItem, void, void> {
    const entry = this.required(service);
    using reader = entry.capture.reader(new FileTable());
    for await (const item of pullInSteps(reader, steps, () => this.outputHolds.begin(service))) {
      if (entry.ended.aborted) throw notOwner(service);
      yield item;
    }
  }

  async *pushData(service: string, frames: AsyncIterable<DataFrame>): AsyncGenerator<ReplacedData, void, void> {
    this.assertMayWrite(service);
    const volumes = imageVolumesOf(this.options.local, service) ?? [];
    const prepare = (staged: string): void => {
      assertFillsVolume(staged, volumes);
      if (this.#isStaged(service)) removePendingWork(staged);
    };
    const signal = currentCall()?.signal;
    yield await this.#replace(service, frames, signal, prepare);
    await this.#untilStarted(service, signal);
  }

  async *refillStageData(service: string, frames: AsyncIterable<DataFrame>): AsyncGenerator<ReplacedData, void, void> {
    if (!this.#isStaged(service)) throw new CellError("FAILED_PRECONDITION", `${service} belongs to no stage`);
    for await (const outcome of this.pushData(service, frames)) {
      // CI refills a preview at each push, and a kept copy of each would fill the disk.
      if (outcome.replaced !== null) await removeTree(outcome.replaced);
      yield { ...outcome, replaced: null };
    }
  }

  #isStaged(service: string): boolean {
    return this.options.fleet().plan(service)?.size.isStaged === true;
  }

  async *restoreData(service: string, at?: Date): AsyncGenerator<ReplacedData, void, void> {
    this.assertMayWrite(service);
    const entry = this.required(service);
    const signal = currentCall()?.signal;
    const repository = await entry.backup.flushed();
    await entry.backup.assertSameSecrets(repository);
    const replaced = await this.#replace(service, readBackup(repository, at?.getTime()), signal);
    // Allow this node to append to the backup (`adopt`) only after the restore. Otherwise the files from before the
    // restore could become the backup's newest state.
    const next = this.#entries.get(service);
    const isAdopted = await repository.adopt(next ?? entry).catch((error: unknown) => {
      this.options.log(`warn: ${service}: its data is restored, and its backup fails: ${toCellError(error).message}`);
      return false;
    });
    // Ignore a failed upload here: the backup's status reports it.
    await next?.backup.flushed().catch(() => {});
    yield { ...replaced, isAdopted };
    await this.#untilStarted(service, signal);
  }

  /** The data folder is the code's HOME, where a file can run code. So a limited person writes only for confined code. */
  assertMayWrite(service: string): void {
    if (actingPerson() === undefined) return;
    this.required(service);
    const releases = this.options.local.supervisor.deployed.get(service)?.releases ?? [];
    const isConfined = releases.length > 0 && releases.every((one) => packageManifest(one.package).isConfined);
    if (!isConfined) throw unconfinedError(service, "replacing its data");
  }

  /** Waits while a service with `open_files` starts, so that the user's next command can reach it. */
  async #untilStarted(service: string, signal: AbortSignal | undefined): Promise<void> {
    const isOver = (): boolean => {
      if (signal?.aborted || !this.#entries.get(service)?.settings().openFiles) return true;
      if (this.options.fleet().plan(service)?.size.isStopped !== false) return true;
      const view = this.options.local.supervisor.core.service(service);
      return view !== undefined && (view.up > 0 || view.state === "down");
    };
    await holdsWithin(START_MS_MAX, isOver);
  }

  schemaChanges(service: string, release: number): Promise<SchemaChanges | null> {
    return Promise.resolve(schemaChangesSince(this.required(service), release));
  }

  /** Runs `work` on a service's folder while no worker runs, and resolves when the copies have the result. */
  async whileStopped(service: string, work: () => void): Promise<void> {
    if (this.#replacing.has(service)) throw new CellError("ABORTED", "another command is replacing its data");
    this.#replacing.add(service);
    try {
      await this.required(service).replaceFiles(() => Promise.try(work));
    } finally {
      this.#replacing.delete(service);
    }
  }

  /** Replaces a service's files with `frames`. `signal` can cancel it only before the folder is modified. */
  async #replace(
    service: string,
    frames: AsyncIterable<DataFrame>,
    signal: AbortSignal | undefined,
    prepare?: (staged: string) => void,
  ): Promise<ReplacedData> {
    const staged = join(this.required(service).metaFolder, STAGED);
    if (this.#replacing.has(service)) throw new CellError("ABORTED", "another command is replacing its data");
    this.#replacing.add(service);
    const node = this.options.cluster.name;
    let replaced = null as string | null;
    let outcome = "Nothing was changed";
    try {
      await removeTree(staged);
      await mkdir(staged, 0o700);
      const state = await replayFrames(frames, staged, signal);
      signal?.throwIfAborted();
      prepare?.(staged);
      const entry = this.required(service);
      await entry.replaceFiles(async () => {
        outcome = `cell data ${service} shows which files it has now`;
        replaced = await replaceFolder(entry, staged, entry.settings().exclude);
        const kept = replaced === null ? "" : `; those from before are in ${replaced}`;
        outcome = `The files were replaced on ${node}, but may not be on all copies${kept}`;
        this.options.log(`${service}: its files were replaced${kept}`);
        await removeTree(staged);
      });
      // The new files may have ended a wait since a restore.
      this.options.local.supervisor.refreshSpec(service);
      return { node, ...state, replaced, isAdopted: false };
    } catch (error) {
      const { code, message } = toCellError(error, isDiskFull(error) ? "RESOURCE_EXHAUSTED" : "FAILED_PRECONDITION");
      throw new CellError(code, `${message}\n${outcome}`, { retryable: false });
    } finally {
      await removeTree(staged).finally(() => this.#replacing.delete(service));
    }
  }

  /** The data of a service. Throws FAILED_PRECONDITION unless this node owns it. */
  required(service: string): Entry {
    const entry = this.#entries.get(service);
    if (entry === undefined) throw notOwner(service);
    return entry;
  }

  /**
   * Returns a getter for the variables and secrets of the service's newest release. After the service has left this
   * node, the getter returns the values that it last read.
   */
  #variablesOf(service: string): () => Variables {
    let read: { number?: number; variables: Variables } = { variables: {} };
    return () => {
      const release = this.options.local.supervisor.deployed.get(service)?.releases.at(-1);
      if (release !== undefined && release.number !== read.number) {
        const { number, env, marks: { sealed } } = release;
        read = { number, variables: { ...env, ...sealed !== undefined && this.options.openSettings(service, sealed) } };
      }
      return read.variables;
    };
  }
}

/** Deletes the runs and the events in a folder. Production goes on with them, so a stage would do their work again. */
function removePendingWork(folder: string): void {
  for (const name of [RUNS_FILE, EVENTS_FILE]) {
    for (const suffix of ["", ...SIDE_SUFFIXES]) rmSync(join(folder, name + suffix), { force: true });
  }
}

function notOwner(service: string): CellError {
  return new CellError("FAILED_PRECONDITION", `this node does not own the data of ${service} now. Try again`);
}
