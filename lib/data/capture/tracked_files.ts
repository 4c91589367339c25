import { parentOf } from "../changes/mod.ts";
import { type Codec, PagedMap, type ReadonlyPagedMap } from "../paged/mod.ts";
import { isKeyPath } from "../watch/mod.ts";
import type { FileContext } from "./file_access.ts";
import { type PagedFile, TrackedFile } from "./tracked_file.ts";

/** The present state of a tracked file. It need not show later events. */
export type FileView = Readonly<
  Pick<
    TrackedFile,
    | "path"
    | "blocks"
    | "inode"
    | "isDatabase"
    | "isReplaced"
    | "isSkipped"
    | "markedImage"
    | "plainContents"
    | "stamp"
  >
>;

interface VacatedFolder {
  readonly remaining: Iterator<string, void>;
  leave(file: TrackedFile): void;
}

/**
 * The tracked files of a folder, by path and by inode.
 *
 * In a large folder, ordinary files are paged out between two turns of the event loop. The object of such a file then
 * counts as replaced, and `get` makes a new one with the same state. So a task that changes a file after a `yield` has
 * to get it again, or count itself in `TrackedFile.users`.
 *
 * The paged files of a renamed folder may be too many for one step. They count as gone at once, and each one *leaves*
 * when it is asked for, or at its turn in `dropNext`. Until then, only `views` and `linksOf` show it.
 */
export class TrackedFiles {
  readonly #byPath: PagedMap<TrackedFile>;
  readonly #byInode: PagedMap<TrackedFile[]>;
  /** The renamed folders that still have files, by their old names. */
  readonly #vacated = new Map<string, VacatedFolder>();
  #isPagingDue = false;

  constructor(context: FileContext) {
    const files: Codec<TrackedFile, PagedFile> = {
      // A list of hard links stays in the heap, and must not keep an object that counts as replaced.
      encode: (file) => this.#byInode.isInHeap(`${file.inode}`) ? undefined : file.pageOut(),
      decode: (stored, path) => TrackedFile.pageIn(context, path, stored),
    };
    const links: Codec<TrackedFile[], string> = {
      encode: (links) => links.length === 1 ? links[0]!.path : undefined,
      decode: (path) => [this.#pageIn(path)!],
    };
    this.#byPath = new PagedMap(files, () => this.#pageOutSoon());
    this.#byInode = new PagedMap(links, () => this.#pageOutSoon());
  }

  get size(): number {
    return this.#byPath.size;
  }

  /** The files by path, for a caller that looks at many and changes few. It pages no file in. */
  get views(): ReadonlyPagedMap<FileView> {
    return this.#byPath;
  }

  has(path: string): boolean {
    return this.#byPath.has(path) && this.#vacatedAbove(path) === undefined;
  }

  get(path: string): TrackedFile | undefined {
    const file = this.#pageIn(path);
    const vacated = file && this.#vacatedAbove(path);
    return vacated === undefined ? file : void vacated.leave(file!);
  }

  /** Like `get`, but undefined for a file that is paged out. `TrackedFile.pageOut` names those that never are. */
  getIfInHeap(path: string): TrackedFile | undefined {
    return this.#byPath.isInHeap(path) ? this.#byPath.get(path) : undefined;
  }

  /** Like `get`, but undefined for a file that is not known to be a database. It pages in only the files of keys. */
  getDatabase(path: string): TrackedFile | undefined {
    const file = isKeyPath(path) ? this.get(path) : this.getIfInHeap(path);
    return file?.isDatabase ? file : undefined;
  }

  /** Lists the files that are not paged out. */
  inHeap(): TrackedFile[] {
    return this.#byPath.valuesInHeap();
  }

  /** Returns the files that are tracked now, whatever happens to their paths later. Their `blocks` may become 0. */
  snapshot(): ReadonlyPagedMap<FileView> {
    return this.#byPath.clone();
  }

  /** Returns the files for which `addLink` has recorded this inode. */
  linksOf(inode: number): readonly TrackedFile[] {
    return this.#byInode.get(`${inode}`) ?? [];
  }

  add(file: TrackedFile): void {
    this.#byPath.set(file.path, file);
  }

  /** Records the inode that a file has just got. */
  addLink(file: TrackedFile): void {
    const links = this.#byInode.get(`${file.inode}`) ?? [];
    links.push(file);
    this.#byInode.set(`${file.inode}`, links);
  }

  delete(file: TrackedFile): void {
    // Only a list with several links is changed in place, and that one is in the heap.
    const links = file.inode === undefined ? [] : this.#byInode.get(`${file.inode}`)!;
    if (links.length > 1) links.splice(links.indexOf(file), 1);
    else if (links.length === 1) this.#byInode.delete(`${file.inode}`);
    this.#byPath.delete(file.path);
  }

  /** Passes each file below a folder to `leave`, which must delete it. Those in the heap are passed at once. */
  vacate(folder: string, leave: (file: TrackedFile) => void): void {
    const prefix = `${folder}/`;
    // A task may be holding such a file, and has to see that it is replaced.
    const held = this.inHeap().filter(({ path }) => path.startsWith(prefix));
    for (const file of held) (this.#vacatedAbove(file.path)?.leave ?? leave)(file);
    if (this.#vacated.has(folder) || this.#byPath.keys(prefix).next().done) return;
    this.#vacated.set(folder, { remaining: this.#byPath.keys(prefix), leave });
  }

  /** Takes one short step in emptying the folders of `vacate`. False if none is left. */
  dropNext(): boolean {
    for (const [folder, { remaining }] of this.#vacated) {
      const { done, value: path } = remaining.next();
      if (done) this.#vacated.delete(folder);
      else this.get(path);
      return true;
    }
    return false;
  }

  clear(): void {
    this.#byPath.clear();
    this.#byInode.clear();
    this.#vacated.clear();
  }

  #pageIn(path: string): TrackedFile | undefined {
    const file = this.#byPath.get(path);
    if (file !== undefined) this.#byPath.set(path, file);
    return file;
  }

  /** The innermost folder counts, because it was renamed first. */
  #vacatedAbove(path: string): VacatedFolder | undefined {
    while (this.#vacated.size > 0 && (path = parentOf(path)) !== "") {
      if (this.#vacated.has(path)) return this.#vacated.get(path);
    }
    return undefined;
  }

  /** The running step may be holding files, so they must stay until it has ended. */
  #pageOutSoon(): void {
    if (this.#isPagingDue) return;
    this.#isPagingDue = true;
    setImmediate(() => {
      this.#isPagingDue = false;
      // The lists come first, so that only those of hard links remain in the heap.
      this.#byInode.pageOut();
      if (this.#byPath.isFull) this.#byPath.pageOut();
    });
  }
}
