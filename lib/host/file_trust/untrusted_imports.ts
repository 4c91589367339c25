import { lstatSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { namesIfReadable } from "../sys/mod.ts";
import { foldersAbove, realPath } from "./find_trusted_upwards.ts";
import { isShared, usersThatCount } from "./ownership.ts";
import { type Refusal, within } from "./import_refusal.ts";
import { orElse } from "../../base/mod.ts";

/** The reason and the remedy for a refused import from a shared folder. */
export const FOREIGN_SOURCE = "another user has put it, or a link to it, into a folder that others can write. " +
  "Import files from a folder of your own";

/** The maximum number of names in one pattern, because the runtime rejects a regular expression of a megabyte. */
const NAMES_PER_REFUSAL = 1000;

/** Detects imported files that another user has put into a shared folder. */
export class UntrustedImports {
  readonly #users: ReadonlySet<number>;
  readonly #folders: readonly string[];
  /** The source and its ancestor folders. They are trusted, because the user named them. */
  readonly #chosen: ReadonlySet<string>;

  constructor(source: string) {
    this.#users = usersThatCount(source);
    this.#folders = foldersAbove(source);
    this.#chosen = new Set([realPath(source), ...this.#folders]);
  }

  /** Whether another user has put this file, or a folder that contains it, into a shared folder. */
  has(file: string): boolean {
    for (let path = file; !this.#chosen.has(path); path = dirname(path)) {
      if (this.#isForeign(path) && isShared(dirname(path), this.#users)) return true;
    }
    return false;
  }

  /** Returns refusals for everything that other users have put into the shared folders above the source. */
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

  /** Returns the resolved target of a symlink, unless the target belongs to a trusted user. */
  #targetOf(path: string): string[] {
    // This fails if the link is dangling, or this user cannot follow it.
    return orElse(() => {
      const isForeignLink = lstatSync(path).isSymbolicLink() && !this.#users.has(statSync(path).uid);
      return isForeignLink ? [realpathSync(path)] : [];
    }, []);
  }
}
