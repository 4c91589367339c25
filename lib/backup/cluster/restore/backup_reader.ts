import { appendFileSync, existsSync, linkSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { amended, CellError, toCellError } from "../../../base/mod.ts";
import {
  BackupKey,
  describeState,
  ignoreDamage,
  lackingText,
  readBackup,
  replayFrames,
  Repository,
  type Variables,
} from "../../../data/backup/mod.ts";
import { removeTree } from "../../../data/changes/mod.ts";
import { openSettingsIn, SealKey, takeBackupGrants } from "../../../fleet/artifacts/mod.ts";
import { home, storeSnapshotFile } from "../../../host/home/mod.ts";
import { syncPath } from "../../../host/sys/mod.ts";
import { dataSettings, verifiedPackage } from "../../../package/mod.ts";
import { checkBackup, RESTORED_SNAPSHOT, stateIn, unpackBackup } from "../../home/mod.ts";
import {
  ClusterKey,
  dataFolder,
  type ListedState,
  Place,
  type SavedPart,
  type SavedService,
  secretOfFolder,
  type State,
} from "../place/mod.ts";
import type { PlannedService, RestorePlan } from "../restore_plan.ts";

const NAMED_FILES_MAX = 3;

/** The user's input to a restore. */
export interface RestoreRequest {
  readonly place: string;
  /** The S3 settings. */
  readonly variables: Variables;
  readonly key: string;
  /** The time to restore, in milliseconds since 1970; null for the newest state. */
  readonly atMs: number | null;
}

/** Reads one state of a cluster's backup into `folder`. It never writes the place, and skips what `folder` has. */
export class BackupReader {
  readonly #repositories = new Map<string, Repository>();

  private constructor(
    readonly place: Place,
    private readonly key: ClusterKey,
    private readonly chosen: { readonly listed: ListedState; readonly state: State; readonly atMs: number },
    private readonly folder: string,
  ) {}

  /** Throws NOT_FOUND without a state for that time, PERMISSION_DENIED for a wrong key, and DATA_LOSS. */
  static async open({ key: text, atMs, ...address }: RestoreRequest, folder: string): Promise<BackupReader> {
    const key = await ClusterKey.derive(text);
    const place = await Place.open({ ...address, keys: key.writerKeys });
    const generation = await place.newestGeneration();
    if (generation !== undefined && generation.keyId !== place.cluster.key.id) {
      const advice = "It needs the key that cell backup --to has shown for this place";
      throw new CellError("PERMISSION_DENIED", `the key is wrong. ${advice}`);
    }
    const states = await place.states();
    if (states.length === 0) throw new CellError("NOT_FOUND", "the place has no backup of cell backup --to");
    const listed = states.findLast(({ timeMs }) => timeMs <= (atMs ?? Infinity));
    if (listed === undefined) {
      throw new CellError("NOT_FOUND", `the backup reaches back only to ${new Date(states[0]!.timeMs).toISOString()}`);
    }
    const state = await place.readState(listed).catch((error: unknown) => {
      throw withEarlierTime(error, listed);
    });
    // The members that have joined since that time may be running too.
    const newest = listed === states.at(-1) ? state : await place.readState(states.at(-1)!).catch(ignoreDamage);
    const members = [...new Set([...state.members, ...newest?.members ?? []])];
    return new BackupReader(place, key, { listed, state: { ...state, members }, atMs: atMs ?? Infinity }, folder);
  }

  /** Downloads the node's archives, and unpacks them into the empty folder `stage`. Throws DATA_LOSS. */
  async unpackNode(stage: string): Promise<void> {
    for (const part of this.chosen.state.parts) await unpackBackup(await this.#download(part), stage);
    takeBackupGrants(join(stage, "sealed"), this.key.sealKey, SealKey.load(join(stage, "keys")));
    const snapshot = join(stage, basename(storeSnapshotFile()));
    if (existsSync(snapshot)) linkSync(snapshot, join(stage, RESTORED_SNAPSHOT));
  }

  /** Finds the state of each service's data. `stage` has the node's files. A drill downloads all data. */
  async plan(stage: string, isDrill: boolean): Promise<RestorePlan> {
    const { listed: { name, timeMs }, state: { node, members, hosts, uncovered, services: saved } } = this.chosen;
    const services: PlannedService[] = [];
    for (const service of saved) {
      const planned = await this.#planService(service, stage);
      // Data that was only on other nodes may not fit on this one.
      const isWanted = service.hasCopy || members.length === 0 || isDrill;
      const isDownloaded = isWanted && planned.dataAtMs !== null;
      if (!service.isRemoved) services.push({ ...planned, isDownloaded });
      else if (isDownloaded && !isDrill) services.push({ ...planned, isDownloaded, isRemoved: true });
    }
    const storeSnapshot = existsSync(join(stage, RESTORED_SNAPSHOT)) ? join(home(), RESTORED_SNAPSHOT) : null;
    const { place } = this.place.access;
    return { place, state: name, timeMs, node, members, services, hosts, uncovered, storeSnapshot };
  }

  /** Downloads the data that `plan` has found. Returns its folder, and the last epoch in its backup. */
  async downloadData({ name, dataAtMs }: PlannedService): Promise<{ path: string; epoch: number }> {
    const repository = this.#repositories.get(name)!;
    const path = join(this.folder, `data-${name}-${dataAtMs}`);
    try {
      if (!existsSync(path)) {
        const draft = join(this.folder, "draft");
        await removeTree(draft);
        mkdirSync(draft, 0o700);
        await replayFrames(readBackup(repository, this.chosen.atMs), draft);
        renameSync(draft, path);
      }
      return { path, epoch: Math.max(...(await repository.generations()).map(({ epoch }) => epoch)) };
    } catch (error) {
      throw aboutData(name, error);
    }
  }

  async #planService(service: SavedService, stage: string): Promise<Omit<PlannedService, "isDownloaded">> {
    const { name, backup } = service;
    const without = { name, dataAtMs: null, place: null, hasData: backup !== "none", warning: null };
    if (backup === "none") return without;
    try {
      const repository = backup === "own" ? await ownBackupOf(service, stage) : await this.#dataOf(name);
      const { time, lacking } = await describeState(repository, this.chosen.atMs);
      this.#repositories.set(name, repository);
      const warning = lacking?.count ? `its backup lacks ${lackingText(lacking, NAMED_FILES_MAX)}` : null;
      return { ...without, dataAtMs: time.getTime(), place: backup === "own" ? repository.place : null, warning };
    } catch (error) {
      // One service whose backup is missing or has another key must not keep the others from returning.
      const { code, message } = toCellError(error);
      if (code !== "NOT_FOUND" && code !== "FAILED_PRECONDITION") throw aboutData(name, error);
      return { ...without, warning: `its data cannot be restored: ${message}` };
    }
  }

  async #dataOf(service: string): Promise<Repository> {
    const { place } = this;
    const folder = dataFolder(service);
    const key = await BackupKey.derive(secretOfFolder(place.access.keys, folder));
    return new Repository(`${place.access.place}/${folder}`, place.storageOf(folder), key, "place");
  }

  /** Returns the path of the verified archive. */
  async #download({ digest, pieces }: SavedPart): Promise<string> {
    const path = join(this.folder, `archive-${digest}`);
    if (existsSync(path)) return path;
    const draft = `${path}.draft`;
    rmSync(draft, { force: true });
    try {
      for (const piece of pieces) {
        appendFileSync(draft, this.key.openPiece(piece, await this.place.cluster.read(piece)), { mode: 0o600 });
      }
      await checkBackup(draft);
    } catch (error) {
      throw withEarlierTime(error, this.chosen.listed);
    }
    syncPath(draft);
    renameSync(draft, path);
    return path;
  }
}

function withEarlierTime(error: unknown, { timeMs, sequence }: ListedState): unknown {
  if (sequence === 1 || !(error instanceof CellError) || error.code !== "DATA_LOSS") return error;
  const at = new Date(timeMs - 1).toISOString();
  return amended(error, { message: `${error.message}. For the state before it: --at ${at}` });
}

function aboutData(service: string, error: unknown): unknown {
  return error instanceof CellError ? amended(error, { message: `the data of ${service}: ${error.message}` }) : error;
}

/**
 * Opens the `backup` of a service with the key and credentials among its secrets. `stage` is laid out like a home. Throws
 * FAILED_PRECONDITION if it lacks them.
 */
async function ownBackupOf({ name, release }: SavedService, stage: string): Promise<Repository> {
  const manifest = release && verifiedPackage(join(stage, "packages", release.package), release.package);
  const place = manifest && dataSettings(manifest)?.backup;
  if (release === undefined || place === undefined) {
    throw new CellError("FAILED_PRECONDITION", "the backup lacks its release, which names the place of its own backup");
  }
  const env = stateIn(stage).find((deployed) => deployed.name === name)?.releases.at(-1)?.env;
  const key = SealKey.load(join(stage, "keys"));
  const opened = release.settings === null ? {} : openSettingsIn(join(stage, "sealed"), key, name, release.settings);
  return await Repository.open(place, { ...env, ...opened });
}
