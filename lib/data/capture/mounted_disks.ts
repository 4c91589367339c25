import { CellError } from "../../base/mod.ts";
import { parentOf } from "../changes/mod.ts";
import type { ConfinedFolder } from "./confined_folder.ts";

/** Remembers which subfolders were mount points when they were listed. Neither a mount nor its end has a file event. */
export class MountedDisks {
  /** The device of each folder that was a mount point. Undefined while its disk is away. */
  readonly #devices = new Map<string, number | undefined>();

  constructor(private readonly folder: ConfinedFolder) {}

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
    if (device === undefined && !this.#devices.has(path)) return;
    this.#devices.set(path, device);
    if (device === undefined) throw new CellError("UNAVAILABLE", "its disk is no longer mounted");
  }

  /** Forgets the disks in a folder that was deleted or renamed. */
  forget(top: string): void {
    for (const path of this.#devices.keys()) if (`${path}/`.startsWith(`${top}/`)) this.#devices.delete(path);
  }

  /** Undefined unless the folder is a mount point. */
  #deviceAt(path: string): number | undefined {
    const device = path === "" ? undefined : this.folder.stat(path)?.dev;
    return device === this.folder.stat(parentOf(path) || ".")?.dev ? undefined : device;
  }
}
