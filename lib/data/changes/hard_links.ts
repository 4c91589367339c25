const NO_NAMES: ReadonlySet<string> = new Set();

/** The groups of paths that are hard links of one file. */
export class HardLinks {
  readonly #groups = new Map<string, Set<string>>();

  /** Returns all names of a path's file, or none if it has only one. */
  namesOf(path: string): ReadonlySet<string> {
    return this.#groups.get(path) ?? NO_NAMES;
  }

  /** Yields the paths that share their file with another one. */
  paths(): IteratorObject<string> {
    return this.#groups.keys();
  }

  /** Records that `path` is a further name of the file `from`. */
  add(path: string, from: string): void {
    this.delete(path);
    const names = (this.#groups.get(from) ?? new Set([from])).add(path);
    this.#groups.set(from, names).set(path, names);
  }

  /** Records that a path no longer shares its file. */
  delete(path: string): void {
    const names = this.#groups.get(path);
    if (names === undefined) return;
    for (const name of names.size > 2 ? [path] : names) this.#groups.delete(name);
    names.delete(path);
  }

  /** Yields the arguments of `add` that build these groups. */
  *pairs(): Generator<[path: string, from: string], void, void> {
    for (const [path, [first]] of this.#groups) if (path !== first) yield [path, first!];
  }
}
