import { cpSync, mkdirSync, renameSync, rmSync, symlinkSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { errorCode } from "../../base/mod.ts";
import { dataDirectory, HERE_SUFFIX } from "../../host/home/mod.ts";
import { namesIfReadable } from "../../host/sys/mod.ts";
import { fillWritable, foldersOf, LinkedFolder, type Package, targetOf } from "../../package/mod.ts";

const FOLDER = `.before_release${HERE_SUFFIX}`;
/** Keeps the last version of each file that a run has replaced, since a copy that the run has made may be a mere link. */
const REPLACED_FOLDER = `.replaced${HERE_SUFFIX}`;

/**
 * The working directory of a `before_release` that cannot share the links of the running release: it has no view of its
 * own, or one of the two lists a folder in which they differ. It has links to the new release's files and to the data.
 * Files that the command creates beside those links move to the data folder when it ends.
 */
export class TemporaryWorkingFolder {
  readonly path: string;
  readonly #data: LinkedFolder;
  readonly #own: LinkedFolder;
  /** The names that were linked to data. */
  readonly #dataNames = new Set<string>();

  constructor(opened: Package, private readonly warn: (line: string) => void) {
    const { shown, writable = {} } = opened.manifest.tree!;
    this.#data = new LinkedFolder(dataDirectory(opened.manifest.service));
    this.path = join(this.#data.path, FOLDER);
    this.#own = new LinkedFolder(this.path);
    // An interrupted run may have left its folder.
    this.close("failed");
    mkdirSync(this.path);
    // The package's writable paths lead into the data folder, so they are filled there unless they are links now.
    fillWritable(this.#data, opened, "keep links");
    this.#linkData(foldersOf(Object.keys({ ...shown, ...writable })));
    for (const [name, packed] of Object.entries(shown)) this.#own.link(name, join(opened.path, packed));
    for (const [name, seed] of Object.entries(writable)) {
      if (seed === null) this.#own.makeFolder(name);
      else if (seed !== "" && this.#data.isLink(name)) this.#own.copy(name, join(opened.path, seed));
    }
  }

  /** Moves the command's files to the data folder, and removes this folder. A failed command replaces no file. */
  close(outcome: "passed" | "failed"): void {
    const isStillLinked = (name: string): boolean => targetOf(join(this.path, name)) === join(this.#data.path, name);
    const changed = new Set([...this.#dataNames].filter((name) => !isStillLinked(name)));
    const moves = this.#entries(".").filter((name) => !isStillLinked(name)).map((name) => {
      const before = relative(this.#data.path, targetOf(join(this.path, name)) ?? this.path);
      const isRename = changed.delete(before);
      return { name, isRename, from: isRename ? join(this.#data.path, before) : join(this.path, name) };
    }).filter(({ name, isRename }) => outcome === "passed" || (!isRename && this.#data.entry(name) === undefined));
    // Renamed data takes the place of its link first, because its old name may be the target of another move.
    for (const { name, from, isRename } of moves) if (isRename) move(from, join(this.path, name));
    for (const name of changed) {
      if (this.#own.entry(name) !== undefined) continue;
      this.warn(`${name} stays in the data folder. On this node, before_release removes it only as {data}/${name}`);
    }
    for (const { name } of moves) this.#moveToData(name);
    rmSync(this.path, { recursive: true, force: true });
  }

  #linkData(folders: ReadonlySet<string>): void {
    for (const folder of folders) {
      if (!this.#own.makeFolder(folder) || this.#data.isLink(folder)) continue;
      for (const name of namesIfReadable(join(this.#data.path, folder)).map((name) => join(folder, name))) {
        const isMirrored = folders.has(name) && this.#data.entry(name)?.isDirectory();
        if (isMirrored || name.endsWith(HERE_SUFFIX) || this.#data.hasOnlyLinks(name)) continue;
        symlinkSync(join(this.#data.path, name), join(this.path, name));
        this.#dataNames.add(name);
      }
    }
  }

  /** The files, links to data and empty folders below `folder`. */
  #entries(folder: string): string[] {
    return namesIfReadable(join(this.path, folder)).map((name) => join(folder, name)).flatMap((name) => {
      if (!this.#own.entry(name)?.isDirectory()) return this.#own.isLink(name) ? [] : [name];
      if (namesIfReadable(join(this.path, name)).length > 0) return this.#entries(name);
      return this.#data.entry(name) === undefined ? [name] : [];
    });
  }

  #moveToData(name: string): void {
    const path = join(this.#data.path, name);
    this.#data.makeFolder(dirname(name));
    if (this.#data.entry(name) !== undefined) move(path, join(this.#data.path, REPLACED_FOLDER, name));
    move(join(this.path, name), path);
  }
}

function move(from: string, to: string): void {
  mkdirSync(dirname(to), { recursive: true });
  rmSync(to, { recursive: true, force: true });
  try {
    renameSync(from, to);
  } catch (error) {
    // Before Linux 5.19, Landlock refuses every move to another folder.
    if (errorCode(error) !== "EXDEV") throw error;
    cpSync(from, to, { recursive: true, verbatimSymlinks: true });
    rmSync(from, { recursive: true });
  }
}
