import { existsSync, mkdirSync } from "node:fs";
import { once } from "node:events";
import { join } from "node:path";
import { hostFolderName, uncopiedAuthor } from "../../backup/cluster/place/mod.ts";
import { CellError, holdsWithin, MINUTE, orElse, toCellError } from "../../base/mod.ts";
import { finishReplacement, WITH_PAUSES } from "../../data/backup/mod.ts";
import { openCapture } from "../../data/capture/mod.ts";
import {
  assertAnswers,
  checkDataDisk,
  dataDirectory,
  home,
  hungDiskAt,
  hungDiskOf,
  isUnrestored,
  uncopiedFolder,
  unwatchFolder,
  watchFolder,
} from "../../host/home/mod.ts";
import {
  type DataSettings,
  dataSettings,
  defaultDataSettings,
  hostFoldersOf,
  packageManifest,
  releaseSettings,
} from "../../package/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import { isLent } from "../../state/mod.ts";
import { NO_SECRETS, OwnedBackup } from "./backups.ts";
import type { DataOptions } from "./data_options.ts";
import { HostFolder } from "./host_folder.ts";
import type { BackedUpFolder } from "./owned_data.ts";
import type { Transfers } from "./transfers.ts";

/** How long a push or a restore waits for the service's processes to end, beyond their own drain. */
const END_MS_MAX = 5 * MINUTE;
/** The folder may be a disk, whose own folder only root can read. */
const LOST_AND_FOUND = "/lost+found/";

/** A service's own folder, or with `hostPath` a folder of the machine that it may write. */
export interface FolderName {
  readonly service: string;
  readonly hostPath?: string | undefined;
}

/** A folder that has to be in the backup: its backup, or why it has none. */
export interface WantedFolder extends FolderName {
  readonly backup: OwnedBackup | undefined;
  readonly problem: string | undefined;
}

interface OpenFolder extends FolderName {
  readonly backup: OwnedBackup;
  readonly host: HostFolder | undefined;
  /** Without `storesLastWrites`, the folder is not read again. */
  close(storesLastWrites: boolean): Promise<void>;
}

/** What a package says about its service's folders. */
interface ReleaseFolders {
  readonly sha256: string;
  /** Undefined with `[cell.data]`. */
  readonly settings: DataSettings | undefined;
  readonly hostPaths: readonly string[];
}

/**
 * Captures the folders that have no copies: those of services without `[cell.data]`, and the host folders that the user
 * has included. A folder is captured only while the cluster has a backup, or while a command holds it.
 */
export class UncopiedFolders {
  readonly #open = new Map<string, OpenFolder>();
  readonly #problems = new Map<string, string>();
  readonly #holds = new Set<{ readonly service: string }>();
  readonly #replacements = new Map<string, Promise<void>>();
  readonly #releases = new Map<string, ReleaseFolders>();
  #isEnding = false;

  /** `isCopy` says whether replication uses a service's folder. */
  constructor(
    private readonly options: DataOptions,
    private readonly transfers: Transfers,
    private readonly isCopy: (service: string) => boolean,
  ) {}

  /** The settings that apply to a service that runs here without `[cell.data]`; otherwise undefined. */
  settingsOf(service: string): DataSettings | undefined {
    return this.isCopy(service) ? undefined : this.#releaseOf(service)?.settings;
  }

  /** Opens the folders that are wanted now, closes the others, and returns the former. */
  review(): WantedFolder[] {
    const wanted = new Map(this.#wanted().map((name) => [keyOf(name), name]));
    for (const [key, { service, hostPath }] of this.#open) {
      if (wanted.has(key)) continue;
      const isShared = wanted.values().some((other) => other.hostPath === hostPath);
      if (hostPath !== undefined && !isShared && !this.#isEnding) unwatchFolder(hostPath);
      if (hostPath === undefined && this.isCopy(service)) void this.#close(key, false);
      // The workers of a service that has left this node still write while they drain.
      else if (this.#releaseOf(service) !== undefined || !this.#isRunning(service)) void this.#close(key, true);
    }
    for (const key of this.#problems.keys()) if (!wanted.has(key)) this.#problems.delete(key);
    return Array.from(wanted, ([key, name]) => {
      if (this.#open.get(key)?.host?.isOutdated) void this.#close(key, false);
      if (!this.#open.has(key) && !this.#replacements.has(name.service)) this.#tryOpen(name);
      return { ...name, backup: this.#open.get(key)?.backup, problem: this.#problems.get(key) };
    });
  }

  /** See `DataApi.holdData`. Throws FAILED_PRECONDITION if the folder cannot be captured. */
  async *hold(service: string, ended: AbortSignal): AsyncGenerator<boolean, void, void> {
    const hold = { service };
    this.#holds.add(hold);
    try {
      const { problem } = this.review().find((one) => keyOf(one) === service) ?? {};
      if (problem !== undefined) {
        throw new CellError("FAILED_PRECONDITION", `reading the files of ${service}: ${problem}`);
      }
      yield this.#open.has(service);
      if (!ended.aborted) await once(ended, "abort");
    } finally {
      this.#holds.delete(hold);
      this.review();
    }
  }

  /** Resolves when a push or a restore has replaced a service's files; undefined if none is under way. */
  replacementOf(service: string): Promise<void> | undefined {
    return this.#replacements.get(service);
  }

  /** Completes a replacement that a crash has interrupted. Call it before a worker starts. */
  beforeStart(service: string): void {
    const metaFolder = join(uncopiedFolder(), service);
    if (existsSync(metaFolder)) finishReplacement({ folder: join(home(), "data", service), metaFolder });
  }

  /** Stores the last writes. Call it when the workers have ended. */
  async end(): Promise<void> {
    this.#isEnding = true;
    await Promise.all([...this.#open.keys()].map((key) => this.#close(key, true)));
  }

  /** Ends the captures at once. */
  close(): void {
    this.#isEnding = true;
    for (const key of this.#open.keys()) void this.#close(key, false);
  }

  #wanted(): FolderName[] {
    if (this.#isEnding) return [];
    const { local, hasData, places } = this.options;
    const deployed = local.supervisor.deployed.all().map(({ name }) => name);
    for (const service of this.#releases.keys()) {
      if (!local.supervisor.deployed.get(service)) this.#releases.delete(service);
    }
    const isBackedUp = places().isOn;
    return deployed.flatMap((service): FolderName[] => {
      // An open folder stays so, or the backup would miss the deletion of its last file.
      const isWanted = this.settingsOf(service) !== undefined &&
        (this.#isHeld(service) || (isBackedUp && (this.#open.has(service) || hasData(service) === true)));
      const included = isBackedUp ? this.#releaseOf(service)?.hostPaths.filter((path) => places().includes(path)) : [];
      return [...isWanted ? [{ service }] : [], ...(included ?? []).map((hostPath) => ({ service, hostPath }))];
    });
  }

  #tryOpen(name: FolderName): void {
    const key = keyOf(name);
    try {
      // The backup may yet be repaired, and its newest state must not become the folder without the data.
      if (isUnrestored(name.service) && !(key === name.service && this.#isHeld(key))) {
        throw new Error("it waits for its data since a restore");
      }
      this.#open.set(key, outsideCalls(() => this.#capture(name)));
      this.#problems.delete(key);
    } catch (error) {
      this.#problems.set(key, toCellError(error).message);
    }
  }

  #capture({ service, hostPath }: FolderName): OpenFolder {
    const { local, cluster, places, log } = this.options;
    const metaFolder = join(uncopiedFolder(), service, hostPath === undefined ? "" : hostFolderName(hostPath));
    mkdirSync(metaFolder, { recursive: true, mode: 0o700 });
    if (hostPath === undefined) {
      checkDataDisk(service);
      this.beforeStart(service);
    } else {
      assertAnswers(hungDiskAt(hostPath));
      watchFolder(hostPath);
    }
    const folder = hostPath ?? dataDirectory(service);
    const host = hostPath === undefined ? undefined : new HostFolder(hostPath, metaFolder, () => places().place);
    let last = defaultDataSettings();
    const settings = (): DataSettings => last = (hostPath === undefined && this.settingsOf(service)) || last;
    const pids = (): number[] => local.supervisor.pidsOf(service);
    const capture = openCapture(folder, {
      exclude: () => [...settings().exclude, ...host?.exclude ?? [], LOST_AND_FOUND],
      disksFile: join(metaFolder, "inner-disks.json"),
      isHostFolder: host !== undefined,
      pids,
      mayPause: true,
      onChange() {},
    });
    const ending = new AbortController();
    const source: BackedUpFolder = {
      ...uncopiedAuthor(cluster.name),
      service,
      folder,
      metaFolder,
      capture,
      pace: WITH_PAUSES,
      ended: ending.signal,
      settings,
      mayPrune: () => !this.#isHeld(service),
      clusterPlace: () => places().ofUncopied(service, hostPath),
    };
    const backup = hostPath === undefined ? undefined : new OwnedBackup(source, () => ({}), NO_SECRETS, log);
    const endBackup = backup === undefined
      ? this.transfers.onOwner({ ...source, replaceFiles: (work) => this.#replaceFiles(service, work) })
      : () => backup.end();
    const opened = backup ?? this.transfers.owned(service)!.backup;
    async function close(storesLastWrites: boolean): Promise<void> {
      if (!storesLastWrites) ending.abort();
      await endBackup();
      await opened.lastUpload;
      ending.abort();
      capture[Symbol.dispose]();
    }
    return { service, hostPath, host, backup: opened, close };
  }

  #close(key: string, storesLastWrites: boolean): Promise<void> | undefined {
    const open = this.#open.get(key);
    this.#open.delete(key);
    return open && outsideCalls(() => open.close(storesLastWrites));
  }

  async #replaceFiles(service: string, work: () => Promise<void>): Promise<void> {
    const { supervisor } = this.options.local;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#replacements.set(service, promise);
    try {
      // The new instances wait for the replacement, and so do their callers.
      supervisor.endEarly(service);
      supervisor.refreshSpec(service);
      if (!await holdsWithin(END_MS_MAX, () => !this.#isRunning(service))) {
        throw new CellError("DEADLINE_EXCEEDED", "the service, or a command of cell exec, has not ended");
      }
      await this.#close(service, true);
      await work();
    } finally {
      this.#replacements.delete(service);
      this.review();
      resolve();
    }
  }

  /** Undefined unless the user's own service is deployed here. */
  #releaseOf(service: string): ReleaseFolders | undefined {
    const { deployed } = this.options.local.supervisor;
    const stored = deployed.get(service);
    const sha256 = stored?.releases.at(-1)?.package;
    if (sha256 === undefined || isLent(stored!) || hungDiskOf(service)) return undefined;
    const known = this.#releases.get(service);
    if (known?.sha256 === sha256) return known;
    if (deployed.isRole(service)) return undefined;
    // An unreadable package must not end the backup of its service's files.
    const release = orElse(() => readFolders(sha256), known);
    if (release !== undefined) this.#releases.set(service, release);
    return release;
  }

  #isHeld(service: string): boolean {
    return this.#holds.values().some((hold) => hold.service === service);
  }

  #isRunning(service: string): boolean {
    const { supervisor } = this.options.local;
    return supervisor.pidsOf(service).length > 0 || supervisor.tasks.has(service);
  }
}

function keyOf({ service, hostPath }: FolderName): string {
  return hostPath === undefined ? service : `${service} ${hostPath}`;
}

function readFolders(sha256: string): ReleaseFolders {
  const manifest = packageManifest(sha256);
  const settings = { ...defaultDataSettings(), copies: 1, minCopies: 1, exclude: releaseSettings(manifest).disposable };
  return { sha256, settings: dataSettings(manifest) ? undefined : settings, hostPaths: hostFoldersOf(manifest) };
}
