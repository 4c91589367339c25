import { lstatSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { namesIfReadable } from "../sys/mod.ts";
import { foldersAbove, realPath } from "./find_trusted_upwards.ts";
import { isShared, usersThatCount } from "./ownership.ts";
import { type Refusal, within } from "./import_refusal.ts";

/** Why such a file is not imported, and what to do. */
export const FOREIGN_SOURCE = "another user has put it, or a link to it, into a folder that others can write. " +
  "Import files from a folder of your own";

/** The runtime takes no expression of a megabyte. */
const NAMES_PER_REFUSAL = 1000;

/** Says of the files that a source file imports whether another user has put them into a shared folder. */
export class UntrustedImports {
  readonly #users: ReadonlySet<number>;
  readonly #folders: readonly string[];
  /** The source and the folders that it lies in: who names the source has chosen them. */
  readonly #chosen: ReadonlySet<string>;

  constructor(source: string) {
    this.#users = usersThatCount(source);
    this.#folders = foldersAbove(source);
    this.#chosen = new Set([realPath(source), ...this.#folders]);
  }

  /** Whether that is so of a file, or of a folder that it lies in. */
  has(file: string): boolean {
    for (let path = file; !this.#chosen.has(path); path = dirname(path)) {
      if (this.#isForeign(path) && isShared(dirname(path), this.#users)) return true;
    }
    return false;
  }

  /** For the runtime: what others have put into the shared folders above the source. */
  refusals(): Refusal[] {
    const shared = this.#folders.filter((folder) => isShared(folder, this.#users));
    const found = shared.flatMap((folder) => namesIfReadable(folder).map((name) => join(folder, name)))
      .filter((path) => !this.#chosen.has(path) && this.#isForeign(path));
    const paths = new Set([...found, ...found.flatMap((path) => this.#targetOf(path))]);
    return [...Map.groupBy(paths, dirname)].flatMap(([folder, inside]) => {
      const chunks = Array.from(
        { length: Math.ceil(inside.length / NAMES_PER_REFUSAL) },
        (_, index) => inside.slice(index * NAMES_PER_REFUSAL, (index + 1) * NAMES_PER_REFUSAL),
      );
      return chunks.map((some) => ({
        path: folder,
        reason: FOREIGN_SOURCE,
        modules: within(folder, some.map((path) => basename(path))),
      }));
    });
  }

  #isForeign(path: string): boolean {
    const stats = lstatSync(path, { throwIfNoEntry: false });
    return stats !== undefined && !this.#users.has(stats.uid);
  }

  /** Where the runtime finds what a link leads to, unless that is of a user who counts. */
  #targetOf(path: string): string[] {
    try {
      const isForeignLink = lstatSync(path).isSymbolicLink() && !this.#users.has(statSync(path).uid);
      return isForeignLink ? [realpathSync(path)] : [];
    } catch {
      // It leads nowhere, or where this user cannot follow.
      return [];
    }
  }
}
