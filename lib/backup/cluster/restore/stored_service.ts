import { mkdirSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { CellError } from "../../../base/mod.ts";
import { Repository } from "../../../data/backup/mod.ts";
import { removeTree } from "../../../data/changes/mod.ts";
import { openSettingsIn, SealKey } from "../../../fleet/artifacts/mod.ts";
import { UNRESTORED_FILE } from "../../../host/home/mod.ts";
import { syncPath } from "../../../host/sys/mod.ts";
import { dataSettings, verifiedPackage } from "../../../package/mod.ts";
import { stateIn } from "../../home/mod.ts";
import { dataFolder, hostFolderIn, type Place, type SavedService, storedFolderIn } from "../place/mod.ts";
import {
  isMissing,
  lacksData,
  type PlannedFolder,
  type PlannedHostFolder,
  type PlannedService,
} from "../restore_plan.ts";
import type { HostFolders } from "./host_folders.ts";
import { StoredFolder } from "./stored_folder.ts";

const UNRESTORED_TEXT = "A restore could not bring this service's data back, so it does not start. See cell status.\n";

/** What the services of one restore share. */
export interface RestoreContext {
  readonly place: Place;
  /** The name of the restored node. */
  readonly node: string;
  readonly atMs: number;
  /** A folder that is laid out like a home, with the node's restored files. */
  readonly stage: string;
  /** The folder for the downloads. */
  readonly downloads: string;
  readonly isDrill: boolean;
}

/** The folders of one service in the backup. The restored node gets its own, or else those of the first node. */
export class StoredService {
  readonly #data: StoredFolder | undefined;
  readonly #others: ReadonlyMap<string, StoredFolder>;
  readonly #hosts: ReadonlyMap<string, StoredFolder>;

  constructor(
    private readonly saved: SavedService,
    private readonly context: RestoreContext,
    private readonly hostTargets: HostFolders,
  ) {
    const { name, backup, nodes = [], hostFolders = [] } = saved;
    const { place, stage, atMs } = context;
    const source = `${place.access.place}/${dataFolder(name)}`;
    const ofService = async (): Promise<Repository> => {
      const key = await place.keyOf(dataFolder(name));
      return new Repository(source, place.storageOf(dataFolder(name)), key, "place");
    };
    const stored = (open: () => Promise<Repository>): StoredFolder => {
      let opened: Promise<Repository> | undefined;
      return new StoredFolder(source, () => opened ??= open(), atMs);
    };
    const ofNode = (node: string): StoredFolder => stored(async () => await storedFolderIn(await ofService(), node));
    const preferred = (names: readonly string[]): string | undefined =>
      names.includes(context.node) ? context.node : names[0];
    const node = preferred(nodes);
    if (node !== undefined) this.#data = ofNode(node);
    else if (backup !== "none") this.#data = stored(backup === "own" ? () => ownBackupOf(saved, stage) : ofService);
    this.#others = new Map(nodes.filter((one) => one !== node).map((one) => [one, ofNode(one)]));
    const host = node ?? preferred(hostFolders.map(({ node }) => node));
    this.#hosts = new Map(
      hostFolders.filter(({ node }) => node === host)
        .map(({ node, path }) => [path, stored(async () => hostFolderIn(await ofService(), node, path))]),
    );
  }

  /** Finds the states without downloading them. */
  describe(): Promise<PlannedService> {
    const describe = (folder: StoredFolder): Promise<PlannedFolder> => folder.describe();
    return this.#plan({ data: describe, other: describe, host: describe });
  }

  /** Downloads the newest intact states, and changes neither the home nor a host folder's files. A drill checks all others. */
  download(): Promise<PlannedService> {
    return this.#plan({
      data: (folder) => folder.download(this.#dataDownload),
      other: (folder) => this.context.isDrill ? folder.download() : folder.describe(),
      host: (folder, path) => this.hostTargets.download(folder, path),
    });
  }

  /** The last epoch in the backup of its data. */
  lastEpoch(): Promise<number> {
    return this.#data!.lastEpoch();
  }

  /** Has the damaged backups verified anew. The place has to be writable. */
  async distrustDamaged({ isDamaged, hostFolders = [] }: PlannedService): Promise<void> {
    if (isDamaged) await this.#data!.distrust();
    for (const { path } of hostFolders.filter((one) => one.isDamaged)) await this.#hosts.get(path)!.distrust();
  }

  /** Moves the downloads of `planned` into the stage and the host folders, and marks the service if it lacks data. */
  async moveIntoPlace(planned: PlannedService): Promise<void> {
    const folder = join(this.context.stage, "data", planned.name);
    if (planned.dataAtMs !== null) renameSync(this.#dataDownload, folder);
    for (const host of planned.hostFolders ?? []) await this.hostTargets.moveIntoPlace(host);
    // A service with `[cell.data]` waits for a takeover by itself.
    if (!lacksData(planned) || (planned.hasData && isMissing(planned))) return;
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    // The service may have left a link of that name, through which the text would overwrite another file.
    await removeTree(join(folder, UNRESTORED_FILE));
    writeFileSync(join(folder, UNRESTORED_FILE), UNRESTORED_TEXT, { flush: true });
    syncPath(folder);
  }

  get #dataDownload(): string {
    return join(this.context.downloads, `data-${this.saved.name}`);
  }

  async #plan(
    read: Record<"data" | "other", (folder: StoredFolder) => Promise<PlannedFolder>> & {
      host(folder: StoredFolder, path: string): Promise<PlannedFolder>;
    },
  ): Promise<PlannedService> {
    const { name, backup, nodes, isRemoved } = this.saved;
    const data = this.#data ? await read.data(this.#data) : { source: "", dataAtMs: null, warning: null };
    const hostFolders: PlannedHostFolder[] = [];
    for (const [path, folder] of this.#hosts) {
      const isPresent = this.hostTargets.hasFiles(path);
      hostFolders.push(
        isPresent ? { ...await folder.describe(), path, isPresent } : { ...await read.host(folder, path), path },
      );
    }
    const otherFolders = [];
    for (const [node, folder] of this.#others) otherFolders.push({ ...await read.other(folder), node });
    const place = backup === "own" && data.dataAtMs !== null ? data.source : null;
    const hasData = backup !== "none" && nodes === undefined;
    return { ...data, name, place, hasData, hostFolders, otherFolders, ...isRemoved && { isRemoved } };
  }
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
