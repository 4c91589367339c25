import { mkdirSync, realpathSync, renameSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { errorCode, orElse, toCellError } from "../../../base/mod.ts";
import { moveEntry, namesIn, removeTree, statusOf } from "../../../data/changes/mod.ts";
import { home } from "../../../host/home/mod.ts";
import { syncPath } from "../../../host/sys/mod.ts";
import { hostFolderName } from "../place/mod.ts";
import type { PlannedFolder, PlannedHostFolder } from "../restore_plan.ts";
import type { StoredFolder } from "./stored_folder.ts";

/** The folder within a host folder that takes its download, so that the files need not change their disk. */
const INCOMING = ".restoring.here";
const DOWNLOAD = `${INCOMING}/files`;
/** The download has this name while its files move, so that the next run finishes an interrupted move. */
const MOVING = `${INCOMING}/moving`;

/** A disk or a file manager leaves these in a folder that its user takes for empty. */
const LITTER = /^(?:lost\+found|\.DS_Store|\._\.DS_Store|\.localized|Thumbs\.db|desktop\.ini|@eaDir)$/;

/** Returns the folder that stands in for a host folder in a drill's home. */
export function drillFolderOf(home: string, path: string): string {
  return join(home, "data/.hosts", hostFolderName(path));
}

/** Fills the host folders of one restore. Several services may share a folder, and one folder may lie within another. */
export class HostFolders {
  readonly #targets: ReadonlySet<string>;
  /** The real paths of the place and the home. The backup of a host folder around them has left them out. */
  readonly #ofCell: readonly (string | undefined)[];
  readonly #downloaded = new Map<string, PlannedFolder>();

  /** `paths` are all host folders of the state. A drill has stand-ins for them in `drillHome`. */
  constructor(paths: readonly string[], private readonly drillHome: string | undefined, place?: string) {
    this.#ofCell = [home(), ...place === undefined ? [] : [place]].map((path) =>
      orElse(() => realpathSync(path), undefined)
    );
    this.#targets = new Set(paths.map((path) => this.#targetOf(path)));
  }

  /** Whether a host folder has files of its own, and so has to stay as it is. */
  hasFiles(path: string): boolean {
    const target = this.#targetOf(path);
    return !isHalfMoved(target) && this.#hasFilesBelow(target);
  }

  /** Downloads a host folder, unless the backup of another service has already provided it. */
  async download(stored: Pick<StoredFolder, "describe" | "download">, path: string): Promise<PlannedFolder> {
    const target = this.#targetOf(path);
    const known = this.#downloaded.get(target);
    if (known !== undefined) return known;
    if (isHalfMoved(target)) return await stored.describe();
    try {
      // A service may have left links of these names.
      for (const name of [INCOMING, DOWNLOAD]) {
        if (!isFolder(`${target}/${name}`)) rmSync(`${target}/${name}`, { force: true });
      }
      mkdirSync(`${target}/${INCOMING}`, { recursive: true });
    } catch (error) {
      if (errorCode(error) === undefined) throw error;
      const warning = `it cannot be written: ${toCellError(error).message}`;
      return { ...await stored.describe(), dataAtMs: null, warning };
    }
    const found = await stored.download(`${target}/${DOWNLOAD}`);
    if (found.dataAtMs !== null) this.#downloaded.set(target, found);
    else await removeTree(`${target}/${INCOMING}`);
    return found;
  }

  /** Moves a download into its host folder, or deletes it if the user has refused it. */
  async moveIntoPlace({ path, dataAtMs, isPresent }: PlannedHostFolder): Promise<void> {
    const target = this.#targetOf(path);
    const [incoming, download, moving] = [`${target}/${INCOMING}`, `${target}/${DOWNLOAD}`, `${target}/${MOVING}`];
    if (!orElse(() => isFolder(incoming), false)) return;
    if (dataAtMs === null && !isPresent) {
      // Another service's backup may have provided the folder.
      if (this.#downloaded.get(target)?.isDamaged) await removeTree(incoming);
      return;
    }
    if (!isPresent && !isFolder(moving)) {
      await removeTree(moving);
      renameSync(download, moving);
      syncPath(incoming);
    }
    if (isFolder(moving)) this.#moveEntries(moving, target);
    await removeTree(incoming);
    syncPath(target);
  }

  #targetOf(path: string): string {
    return this.drillHome === undefined ? resolve(path) : drillFolderOf(this.drillHome, path);
  }

  /** Empty folders do not count: the download of an inner host folder creates some. */
  #hasFilesBelow(folder: string): boolean {
    return orElse(() => namesIn(folder), []).some((name) => {
      const path = `${folder}/${name}`;
      if (name === INCOMING || LITTER.test(name) || this.#targets.has(path)) return false;
      if (!orElse(() => isFolder(path) && namesIn(path), false)) return true;
      return !this.#ofCell.includes(orElse(() => realpathSync(path), path)) && this.#hasFilesBelow(path);
    });
  }

  /** Replaces no file, and leaves an inner host folder to its own download. */
  #moveEntries(from: string, to: string): void {
    for (const name of namesIn(from)) {
      const [source, target] = [`${from}/${name}`, `${to}/${name}`];
      if (statusOf(target) === undefined) moveEntry(source, target);
      else if (isFolder(source) && isFolder(target) && !this.#targets.has(target)) this.#moveEntries(source, target);
    }
  }
}

/** Whether a restore was interrupted while it moved a download into this host folder. */
function isHalfMoved(target: string): boolean {
  return orElse(() => isFolder(`${target}/${INCOMING}`) && isFolder(`${target}/${MOVING}`), false);
}

function isFolder(path: string): boolean {
  return statusOf(path)?.isDirectory() === true;
}
