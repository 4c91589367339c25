import { existsSync } from "node:fs";
import { CellError, orElse, succeeds } from "../../base/mod.ts";
import { readJson, writeJson } from "../../host/home/mod.ts";
import { parentOf } from "../changes/mod.ts";
import type { ConfinedFolder } from "./confined_folder.ts";

/** Remembers which subfolders were mount points when they were listed. Neither a mount nor its end has a file event. */
export class MountedDisks {
  /** The device of each folder that was a mount point. Undefined while its disk is away. */
  readonly #devices = new Map<string, number | undefined>();

  /** `file` keeps the mount points across a restart, after which a disk may be absent from the beginning. */
  constructor(private readonly folder: ConfinedFolder, private readonly file: string | undefined) {
    for (const path of (file && readJson(file, (paths: string[]) => paths.map(String))) || []) {
      if (orElse(() => folder.stat(path)?.isDirectory(), true)) this.#devices.set(path, undefined);
    }
    if (file !== undefined && existsSync(file)) this.#store();
  }

  get paths(): string[] {
    return [...this.#devices.keys()];
  }

  /** Whether a folder has another disk than at its last listing. */
  hasChanged(path: string): boolean {
    return this.#deviceAt(path) !== this.#devices.get(path);
  }

  /** Records a folder's disk. Throws if that is away, because its files would otherwise count as deleted. */
  beforeListing(path: string): void {
    const device = this.#deviceAt(path);
    const isNew = !this.#devices.has(path);
    if (device === undefined && isNew) return;
    this.#devices.set(path, device);
    if (isNew) this.#store();
    if (device === undefined) {
      throw new CellError("UNAVAILABLE", "its disk is no longer mounted. Mount it, or remove the folder");
    }
  }

  /** Forgets the disks in a folder that was deleted or renamed. */
  forget(top: string): void {
    const gone = this.paths.filter((path) => `${path}/`.startsWith(`${top}/`));
    for (const path of gone) this.#devices.delete(path);
    if (gone.length > 0) this.#store();
  }

  /** A full disk must not stop the backup. */
  #store(): void {
    if (this.file !== undefined) succeeds(() => writeJson(this.file!, this.paths));
  }

  /** Undefined unless the folder is a mount point. */
  #deviceAt(path: string): number | undefined {
    const device = path === "" ? undefined : this.folder.stat(path)?.dev;
    return device === this.folder.stat(parentOf(path) || ".")?.dev ? undefined : device;
  }
}
