import { type Change, isWithin, parentOf } from "../changes/mod.ts";
import { PagedSet } from "../paged/mod.ts";

/**
 * A run of changes that can be replayed, whichever of them had reached the disk before a crash.
 *
 * Most changes describe their result, and can be repeated in any state. A rename or a hard link depends on the file
 * that a path has at that moment: replaying "write a, rename a to b" would replace `b` with a file that has only the
 * written blocks. So such a change never shares a window with another change of its paths.
 */
export class ReplayWindow {
  /** The paths of all changes. */
  readonly #changed = new PathSet();
  /** The paths of the changes that remove everything below them. */
  readonly #replaced = new PagedSet();
  /** Both paths of each rename and hard link. */
  readonly #fixed = new PathSet();

  /** Whether the window can still be replayed with this further change. */
  admits(change: Change): boolean {
    const { kind, path } = change;
    if (kind === "rename") return this.#isUntouched(path) && this.#isUntouched(change.from);
    // A replay restores the source of a hard link before it makes the link again.
    if (kind === "hardlink") return this.#isUntouched(path);
    return "bytes" in change || kind === "attributes" || !this.#isFixed(path);
  }

  add(change: Change): void {
    const { kind, path } = change;
    this.#changed.add(path);
    if (kind !== "folder" && kind !== "attributes") this.#replaced.add(path);
    if ("from" in change) { for (const one of [path, change.from]) this.#fixed.add(one); }
  }

  #isUntouched(path: string): boolean {
    return !this.#changed.hasAtOrBelow(path) && !isWithin(this.#replaced, parentOf(path)) && !this.#isFixed(path);
  }

  #isFixed(path: string): boolean {
    return this.#fixed.hasAtOrBelow(path) || isWithin(this.#fixed.paths, parentOf(path));
  }
}

/** A set of paths that also knows the folders above them. */
class PathSet {
  readonly paths = new PagedSet();
  readonly #folders = new Set<string>();

  add(path: string): void {
    this.paths.add(path);
    for (let above = parentOf(path); !this.#folders.has(above); above = parentOf(above)) this.#folders.add(above);
  }

  hasAtOrBelow(path: string): boolean {
    return this.paths.has(path) || this.#folders.has(path);
  }
}
