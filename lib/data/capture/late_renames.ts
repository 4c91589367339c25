import { isWithin } from "../changes/mod.ts";

/**
 * The renames since a reader last read all changed paths. After "rename a to b, rename c to a", reading `a` without
 * `b` would leave the first file under neither name in the copy.
 */
export class LateRenames {
  readonly #targetsBySource = new Map<string, Set<string>>();
  readonly #targets = new Set<string>();
  /** The old names of the renamed folders. */
  readonly #folders = new Set<string>();

  /** Records a rename, if the copy has the file under this name (`isCopied`) or an earlier one. */
  add(from: string, to: string, isFolder: boolean, isCopied: boolean): void {
    if (!isCopied && !overlaps(this.#targets, from, isFolder)) return;
    if (isFolder) this.#folders.add(from);
    this.#targetsBySource.set(from, (this.#targetsBySource.get(from) ?? new Set<string>()).add(to));
    this.#targets.add(to);
  }

  /** Adds to `paths` the new names of the files that have left these paths, or with `isAll` any path. */
  moveTargetsInto(paths: Set<string>, isAll: boolean): void {
    for (let size = -1; size < paths.size;) {
      size = paths.size;
      for (const [from, targets] of this.#targetsBySource) {
        if (!isAll && !overlaps(paths, from, this.#folders.has(from))) continue;
        for (const target of targets) paths.add(target);
        this.#targetsBySource.delete(from);
      }
    }
  }
}

function overlaps(paths: ReadonlySet<string>, path: string, isFolder: boolean): boolean {
  const prefix = `${path}/`;
  return isWithin(paths, path) || (isFolder && paths.values().some((one) => one.startsWith(prefix)));
}
