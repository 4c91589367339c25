/** The number of paths beyond which one sync of the file system replaces the syncs of single files. */
export const UNSYNCED_PATHS_MAX = 256;

/** The files and folders whose latest changes may not be durable yet. The root folder is ".". */
export class UnsyncedPaths {
  /** The number of each path's latest change. */
  readonly #paths = new Map<string, number>();
  #changes = 0;
  /** The number of the latest change with an unknown path. An earlier process may have left one. */
  #unknown: number | undefined = 0;

  /** Returns the paths, or undefined if they are not all known. */
  list(): string[] | undefined {
    return this.#unknown === undefined ? [...this.#paths.keys()] : undefined;
  }

  add(path: string): void {
    if (this.#paths.set(path, ++this.#changes).size > UNSYNCED_PATHS_MAX) this.addUnknown();
  }

  /** Records that any path may have changed. */
  addUnknown(): void {
    this.#unknown = ++this.#changes;
    this.#paths.clear();
  }

  /** Call it before a sync, and call its result once that sync has succeeded. Later changes stay unsynced. */
  beginSync(): () => void {
    const covered = this.#changes;
    return () => {
      if (this.#unknown !== undefined && this.#unknown <= covered) this.#unknown = undefined;
      for (const [path, change] of this.#paths) if (change <= covered) this.#paths.delete(path);
    };
  }
}
