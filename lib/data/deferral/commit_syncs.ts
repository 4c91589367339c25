import { existsSync } from "node:fs";
import { folderOf } from "../../host/sys/file_events/mod.ts";
import { PathFilter } from "../watch/mod.ts";

const JOURNAL = "-journal";

/** Recognises the syncs with which one thread commits to a copied database: of its journal, its folder and itself. */
export class CommitSyncs {
  readonly #filter: PathFilter;
  /** The folder of the journal that the previous call has synced. Any other sync of a folder may be for an excluded file. */
  #journalFolder: string | undefined;

  /** `folder` is the data folder's real path, and `exclude` has patterns as in .gitignore. */
  constructor(private readonly folder: string, exclude: readonly string[]) {
    this.#filter = new PathFilter(exclude);
  }

  /** Whether the thread's next sync, of the file with this real path, is part of such a commit. */
  isCommit(path: string): boolean {
    const journalFolder = this.#journalFolder;
    this.#journalFolder = undefined;
    if (path === journalFolder) return true;
    if (!path.endsWith(JOURNAL)) return this.#isCopied(path) && existsSync(path + JOURNAL);
    if (!this.#isCopied(path.slice(0, -JOURNAL.length))) return false;
    this.#journalFolder = folderOf(path);
    return true;
  }

  #isCopied(location: string): boolean {
    const { folder } = this;
    if (!location.startsWith(`${folder}/`)) return false;
    const path = location.slice(folder.length + 1);
    for (let end = 0; (end = path.indexOf("/", end + 1)) > 0;) {
      this.#filter.readTag(path.slice(0, end), `${folder}/${path.slice(0, end)}`);
    }
    return !this.#filter.ignores(path, false);
  }
}
