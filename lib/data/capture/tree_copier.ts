import type { BigIntStats } from "node:fs";
import { CellError, tolerating } from "../../base/mod.ts";
import {
  attributesOf,
  type FileEntry,
  identityOf,
  isInnerPath,
  parentOf,
  PLAIN_BLOCK_BYTES,
  type TableEntry,
  touchesForeignFolder,
} from "../changes/mod.ts";
import { PagedMap, PagedSet } from "../paged/mod.ts";
import { isKeyPath, isNeverCopied } from "../watch/mod.ts";
import type { ChangeQueue } from "./change_queue.ts";
import { findRenames, hasSameFile, type PathState, type Renaming } from "./find_renames.ts";
import type { PathCopier } from "./path_copier.ts";
import type { Steps } from "./steps.ts";
import type { TrackedFolder } from "./tracked_folder.ts";

/** Adds renames, hard links and attributes to the contents that a `PathCopier` copies, and removes excluded paths. */
export class TreeCopier {
  /**
   * For each file of the copy that has been compared, the identity of the file from which it has its contents. The
   * reader adds the files that it knows to be equal, and therefore does not pass to `copy`.
   */
  identities: PagedMap<string> = new PagedMap();
  /**
   * The hard links of databases that have been written. SQLite keeps a log for each name, so the names differ in their
   * commits, and stay separate files in the copy until the program has ended.
   */
  readonly #separateDatabases = new Set<string>();

  /** `newNameOf` returns the path to which a file was renamed while it was being copied. */
  constructor(
    private readonly tracked: TrackedFolder,
    private readonly queue: ChangeQueue,
    private readonly contents: PathCopier,
    private readonly newNameOf: (path: string) => string | undefined,
  ) {}

  /** Renames the copy's files that have moved from one of these paths to another. Each path must be copied afterwards. */
  *copyRenames(changed: Iterable<string>): Steps {
    // The database of a key never moves, so a batch need not look at each of them twice.
    const paths = new PagedSet();
    for (const path of changed) yield void (isKeyPath(path) || paths.add(path));
    if (paths.size < 2) return;
    const states: PathState[] = [];
    for (const path of paths) {
      const state = this.#file(path) && this.#stateOf(path);
      if (state !== undefined && !hasSameFile(state)) states.push(state);
      yield;
    }
    for (const path of states.length === 0 ? [] : paths) {
      if (this.#file(path) === undefined) states.push(this.#stateOf(path));
      yield;
    }
    paths.clear();
    const renames = yield* findRenames(states, `.renamed-${crypto.randomUUID()}-`);
    for (const rename of renames) yield void this.#rename(rename);
  }

  /** Queues the changes that bring one path up to date. Throws like `PathCopier.copy`. */
  *copy(path: string): Steps {
    yield* this.#removeExcluded(path);
    let found = this.#status(path);
    if (found?.isFile() && found.nlink > 1 && this.#comparedLink(path, found) === undefined) {
      // The copy may have the contents under a name that has had no event, and so has not been compared.
      const other = this.#otherNames(path, found).find((name) => this.#file(name) !== undefined);
      if (other !== undefined) yield* this.#copyEntry(other, this.#status(other));
      found = this.#status(path);
    }
    yield* this.#copyEntry(path, found);
  }

  /** Queues the last changes of a batch, which include the attributes of its folders. */
  *finish(): Steps {
    const { tracked, queue: { changedFolders } } = this;
    for (const path of tracked.hasProgramEnded ? this.#separateDatabases : []) {
      this.#separateDatabases.delete(path);
      yield* this.copy(path);
    }
    for (const path of [...changedFolders]) {
      changedFolders.delete(path);
      const entry = this.#entry(path);
      const found = entry?.kind === "folder" ? this.#status(path) : undefined;
      if (found?.isDirectory()) yield void this.#copyAttributes(entry!, found);
    }
  }

  *#copyEntry(path: string, found: BigIntStats | undefined): Steps {
    const { queue } = this;
    if (found?.isFile()) this.#linkIf(path, found, (other) => other.blockBytes === PLAIN_BLOCK_BYTES);
    const first = path;
    const { count } = queue;
    const wasLinked = queue.table.hardLinks.namesOf(path).size > 0;
    const identity = found && identityOf(found);
    // A change of contents separates a file from its other names, for which the copy would duplicate the whole file.
    // So these names are removed before the change, and linked again after it.
    const removed: string[] = [];
    queue.beforeFileChange = !wasLinked ? undefined : ({ blockBytes }) => {
      if (blockBytes === PLAIN_BLOCK_BYTES) removed.push(...this.#removeLinks(path, identity));
      else for (const name of queue.table.hardLinks.namesOf(path)) this.#separateDatabases.add(name);
    };
    yield* this.contents.copy(path, () => {
      if (removed.length > 0) {
        throw new CellError("UNAVAILABLE", `copying ${JSON.stringify(path)}: the program replaced it meanwhile`);
      }
      const hasContents = queue.count > count || this.identities.get(path) === identity;
      if (path === first && hasContents) path = this.#followRename(path, identity);
      found = this.#status(path);
      return path;
    });
    queue.beforeFileChange = undefined;
    const entry = this.#entry(path);
    if (entry?.kind !== "file") {
      this.identities.delete(path);
      this.#separateDatabases.delete(path);
    } else if (found?.isFile()) this.#finishFile(entry, found, queue.count > count);
    for (const name of removed) this.#rename({ kind: "hardlink", path: name, from: path });
    if (entry?.kind === "link" && found?.isSymbolicLink()) this.#copyAttributes(entry, found);
    if (entry?.kind === "folder") queue.changedFolders.add(path);
  }

  /** Updates a file's hard links and attributes, after its contents. */
  #finishFile(entry: FileEntry, found: BigIntStats, hasChanged: boolean): void {
    const { tracked, queue } = this;
    const { path, size, sum, mode, blockBytes, modifiedMs } = entry;
    const file = tracked.files.get(path);
    const identity = identityOf(found);
    // The copy may keep an earlier version of a file that cannot be copied, and that version keeps its attributes.
    if (!hasChanged && file !== undefined && tracked.unsettled.has(file)) {
      if (this.identities.get(path) === identity) this.#copyMode(entry, found);
      return;
    }
    const names = queue.table.hardLinks.namesOf(path);
    const linked = names.values().map((name) => this.identities.get(name)).find((one) => one !== undefined) ??
      identity;
    if (names.size > 0 && (linked !== identity || found.nlink === 1n)) {
      queue.push({ kind: "file", path, size, mode, blockBytes, modifiedMs });
    }
    this.identities.set(path, identity);
    if (!this.#separateDatabases.has(path)) {
      this.#linkIf(path, found, (other) => other.size === size && other.sum === sum);
    }
    // A checkpoint changes a database's time but not its contents, and an answer should not wait for that.
    const isCheckpoint = file !== undefined && file.walWrites > 0 && found.mtimeNs === found.ctimeNs;
    if (isCheckpoint) this.#copyMode(this.#entry(path)!, found);
    else this.#copyAttributes(this.#entry(path)!, found);
  }

  #copyAttributes({ path, attributes: before }: TableEntry, found: BigIntStats): void {
    const attributes = attributesOf(found);
    if (before?.mode === attributes.mode && before.modifiedNs === attributes.modifiedNs) return;
    this.queue.push({ kind: "attributes", path, attributes });
  }

  /** Copies the attributes, unless only the time differs. */
  #copyMode(entry: TableEntry, found: BigIntStats): void {
    if (entry.attributes?.mode !== attributesOf(found).mode) this.#copyAttributes(entry, found);
  }

  /** Makes a path a hard link of the copy's file that has the same identity, if that file fits. */
  #linkIf(path: string, found: BigIntStats, fits: (other: FileEntry) => boolean): void {
    const other = found.nlink > 1 ? this.#comparedLink(path, found) : undefined;
    if (other === undefined || this.queue.table.hardLinks.namesOf(path).has(other.path) || !fits(other)) return;
    this.#rename({ kind: "hardlink", path, from: other.path });
  }

  #comparedLink(path: string, found: BigIntStats): FileEntry | undefined {
    const identity = identityOf(found);
    const name = this.#otherNames(path, found).find((one) =>
      this.identities.get(one) === identity && this.#hasIdentity(one, identity)
    );
    return name === undefined ? undefined : this.#file(name);
  }

  #otherNames(path: string, { ino }: BigIntStats): IteratorObject<string> {
    return this.tracked.linksOf(Number(ino)).values().map((file) => file.path).filter((name) => name !== path);
  }

  /** Removes the other names of a copy's file that also share it in the folder, and returns them. */
  #removeLinks(path: string, identity: string | undefined): string[] {
    const names = [...this.queue.table.hardLinks.namesOf(path)].filter((name) => this.#hasIdentity(name, identity));
    const others = names.includes(path) ? names.filter((name) => name !== path) : [];
    for (const name of others) {
      this.queue.push({ kind: "remove", path: name });
      // A write through a brand-new link has no event for the other names, whose old hashes would undo it in the copy.
      const file = this.tracked.files.get(name);
      if (file?.plainContents !== undefined) file.writes++;
    }
    return others;
  }

  /** Keeps the blocks that the copy has received of a file that was renamed meanwhile. Returns the file's path. */
  #followRename(from: string, identity: string | undefined): string {
    const path = this.newNameOf(from);
    if (path === undefined || this.#file(from) === undefined || !this.#hasIdentity(path, identity)) return from;
    this.#rename({ kind: "rename", path, from });
    return path;
  }

  #rename(change: Renaming): void {
    const identity = this.identities.get(change.from);
    this.queue.push(change);
    if (identity === undefined) this.identities.delete(change.path);
    else this.identities.set(change.path, identity);
    if (change.kind === "rename") this.identities.delete(change.from);
  }

  /** Removes a path from the copy if it is excluded, or its contents if it is a tagged cache. */
  *#removeExcluded(path: string): Steps {
    const { filter } = this.tracked.watch;
    const entry = this.#entry(path);
    const isFolder = entry?.kind === "folder";
    if (entry === undefined) return;
    if (!filter.ignores(path, isFolder)) {
      for (const below of filter.isTagged(path) ? this.queue.table.entries.keys(`${path}/`) : []) {
        if (parentOf(below) === path) yield* this.#removeExcluded(below);
        yield;
      }
      return;
    }
    if (!isNeverCopied(path, isFolder) && !touchesForeignFolder(this.queue.table, path)) {
      if (isFolder) yield* this.queue.emptyIfLarge(path);
      this.queue.push({ kind: "remove", path });
    }
  }

  #stateOf(path: string): PathState {
    const entry = this.#file(path);
    const found = this.#status(path);
    // An ignored or unreadable file has not left its path.
    const mayHaveLeft = found !== undefined ||
      tolerating(["EACCES"], () => this.tracked.folder.stat(path) === undefined);
    return {
      path,
      copied: entry !== undefined && mayHaveLeft
        ? { identity: this.identities.get(path), size: entry.size, modifiedNs: entry.attributes?.modifiedNs }
        : undefined,
      present: found?.isFile()
        ? { identity: identityOf(found), size: Number(found.size), modifiedNs: found.mtimeNs }
        : undefined,
    };
  }

  #hasIdentity(path: string, identity: string | undefined): boolean {
    const found = this.#status(path);
    return found?.isFile() === true && identityOf(found) === identity;
  }

  /** Returns a path's status, unless the path is missing or is not copied. `PathCopier` reports an unreadable one. */
  #status(path: string): BigIntStats | undefined {
    const { files, folder, watch } = this.tracked;
    // The database of a key never moves, so its descriptor and its path name the same file.
    const found = (isKeyPath(path) ? files.getIfInHeap(path)?.openStatus() : undefined) ??
      (isInnerPath(path) ? tolerating(["EACCES"], () => folder.exactStat(path)) : undefined);
    return found === undefined || watch.filter.ignores(path, found.isDirectory()) ? undefined : found;
  }

  #entry(path: string): TableEntry | undefined {
    return this.queue.table.entries.get(path);
  }

  #file(path: string): FileEntry | undefined {
    const entry = this.#entry(path);
    return entry?.kind === "file" ? entry : undefined;
  }
}
