import {
  chmodSync,
  closeSync,
  constants,
  copyFileSync,
  linkSync,
  lstatSync,
  mkdirSync,
  openSync,
  renameSync,
  statSync,
  unlinkSync,
  utimesSync,
  writeSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { CellError, isDiskFull, orElse, orThrow, succeeds, tolerating } from "../../base/mod.ts";
import { packagesDirectory } from "../../host/home/mod.ts";
import { MANIFEST_FILE, SCHEMA_FILE } from "../format/mod.ts";
import { type DiskSteps, flush, flushFileSystem, inTurns, removal } from "./disk_steps.ts";
import { hashing } from "./file_content.ts";
import { noteVerified, packagePath, verification } from "./open_package.ts";

/** A package's files are read-only, even for their owner. `openPackage` gives the mounts of an image their modes. */
const FILE_MODE = 0o400;
/** The mode of the manifest of a package whose files must not be linked. Setting it needs no room on the disk. */
const UNLINKABLE_MODE = 0o600;
const FOLDER_MODE = 0o700;
/** Each flush of a file waits for the drive, which takes milliseconds. More files than this are flushed together. */
const SINGLE_FLUSHES_MAX = 200;
const TEMPORARY_PREFIX = ".building-";

/** The hash and folder of a stored package. */
export interface StoredPackage {
  readonly sha256: string;
  readonly path: string;
  /** False when the same package was there already. */
  readonly isNew: boolean;
}

/** Whether a package is stored and intact. Also refreshes its timestamp, so that it is not pruned. */
export async function isStoredWhole(sha256: string): Promise<boolean> {
  return await inTurns(storedState(sha256)) === "whole";
}

/** Like `isStoredWhole`, but in steps, and it distinguishes a missing package from a damaged one. */
export function* storedState(sha256: string): DiskSteps<"missing" | "whole" | "damaged"> {
  const path = packagePath(sha256);
  const now = new Date();
  try {
    utimesSync(path, now, now);
    yield* verification(path, sha256);
    return "whole";
  } catch (error) {
    return (error as { code?: unknown }).code === "ENOENT" ? "missing" : "damaged";
  }
}

/**
 * A package that is being written. It is invisible until `place`, even after a crash or a power cut, and is deleted if
 * it is disposed first. All methods throw RESOURCE_EXHAUSTED if the disk is full, and FAILED_PRECONDITION if it is not
 * writable.
 */
export class PackageDraft implements Disposable, AsyncDisposable {
  readonly #packages = packagesDirectory();
  readonly #folder = join(this.#packages, temporaryName());
  readonly #files = new Set<string>();
  readonly #folders = new Set([this.#folder]);
  /** The packages with which the draft shares files. */
  readonly #linkedPackages = new Set<string>();
  #isAllHashed = true;

  constructor() {
    this.#attempt(() => mkdirSync(this.#folder, { mode: FOLDER_MODE }));
  }

  /** Creates a file in the draft, and opens it for writing. */
  create(name: string): Disposable & { write(bytes: Uint8Array): void } {
    const path = join(this.#folder, name);
    this.#attempt(() => this.#makeFolder(dirname(path)));
    const fd = this.#attempt(() => openSync(path, "wx", FILE_MODE));
    this.#files.add(path);
    return {
      write: (bytes) =>
        this.#attempt(() => {
          for (let written = 0; written < bytes.length;) written += writeSync(fd, bytes, written);
        }),
      [Symbol.dispose]: () => closeSync(fd),
    };
  }

  /** Writes a whole file of the package. */
  add(name: string, bytes: Uint8Array): void {
    using file = this.create(name);
    file.write(bytes);
  }

  /**
   * Takes over the file of this name from another package, as a hard link where that is safe. Returns its size in
   * bytes, or undefined if the other package has no readable file with this hash. A linked file that was last
   * written before `trustedBeforeMs` is not read.
   */
  *take(
    name: string,
    hash: string,
    packageFolder: string,
    { mayLink, trustedBeforeMs }: { readonly mayLink: boolean; readonly trustedBeforeMs: number },
  ): DiskSteps<number | undefined> {
    const from = `${packageFolder}/${name}`;
    const path = `${this.#folder}/${name}`;
    const found = orElse(() => lstatSync(from), undefined);
    if (!found?.isFile()) return undefined;
    this.#attempt(() => this.#makeFolder(dirname(path)));
    try {
      // Nearly all releases have the same schema, and damage to that small file should cost only one of them.
      if (!(mayLink && name !== SCHEMA_FILE && this.#link(from, path, packageFolder))) {
        this.#copy(from, path);
        chmodSync(path, FILE_MODE);
      } else if (found.mtimeMs < trustedBeforeMs) {
        this.#isAllHashed = false;
        return found.size;
      }
      if ((yield* hashing({ path, length: found.size })) === hash) return found.size;
    } catch (error) {
      if (isDiskFull(error)) throw unwritable(this.#packages, error);
    }
    this.#attempt(() => tolerating(["ENOENT"], () => unlinkSync(path)));
    this.#files.delete(path);
    return undefined;
  }

  /** Gives a file of the draft a second name. */
  duplicate(name: string, original: string): void {
    const from = join(this.#folder, original);
    const path = join(this.#folder, name);
    this.#attempt(() => {
      this.#makeFolder(dirname(path));
      if (process.platform !== "linux" || !succeeds(() => linkSync(from, path))) this.#copy(from, path);
    });
  }

  /** Replaces files of a stored package with copies of themselves. Each file is whole at any time. */
  *replaceWithCopies(names: readonly string[], packageFolder: string): DiskSteps<void> {
    const moves = names.map((name, index) => [join(this.#folder, String(index)), join(packageFolder, name)] as const);
    try {
      for (const [copy, file] of moves) yield void this.#copy(file, copy);
      yield* this.#flush();
      for (const [copy, file] of moves) yield void renameSync(copy, file);
    } catch (error) {
      throw unwritable(this.#packages, error);
    }
  }

  /**
   * Moves the draft to its final name. The caller has checked the hash of each file that it wrote. An existing package
   * is replaced only if it is damaged.
   */
  *place(sha256: string): DiskSteps<StoredPackage> {
    const path = packagePath(sha256);
    try {
      yield* this.#undoForbiddenLinks(sha256);
      yield* this.#flush();
      if ((yield* storedState(sha256)) === "damaged") yield* moveAway(path, join(this.#packages, temporaryName()));
      return { sha256, path, isNew: yield* this.#moveIn(path, sha256) };
    } catch (error) {
      throw unwritable(this.#packages, error);
    }
  }

  [Symbol.dispose](): void {
    removal(this.#folder).blocking();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return removal(this.#folder).inBackground();
  }

  /** Syncs all files at the end, so that one commit of the file system's journal covers them. */
  *#flush(): DiskSteps<void> {
    const written = [...this.#files, ...this.#folders];
    if (written.length > SINGLE_FLUSHES_MAX && process.platform === "linux") {
      try {
        yield flushFileSystem(this.#folder);
        return;
      } catch {
        // The machine may lack sync(1). If the disk has failed, the flushes below say so.
      }
    }
    for (const one of written) yield flush(one, { isLast: one === written.at(-1) });
  }

  /**
   * Makes a hard link, which takes no space and needs no sync. Returns false if the package or the file system allows
   * none. macOS may report either link as a file's real path, and its copies take no space either.
   */
  #link(from: string, path: string, packageFolder: string): boolean {
    if (process.platform !== "linux" || !(this.#linkedPackages.has(packageFolder) || allowsLinks(packageFolder))) {
      return false;
    }
    this.#linkedPackages.add(packageFolder);
    return succeeds(() => linkSync(from, path));
  }

  /**
   * Copies the files if a linked package has forbidden links meanwhile. If it does so later, `unshareFiles` finds all of
   * the draft's links.
   */
  *#undoForbiddenLinks(sha256: string): DiskSteps<void> {
    if (this.#linkedPackages.values().every((folder) => tolerating(["ENOENT"], () => allowsLinks(folder)) ?? true)) {
      return;
    }
    using copies = new PackageDraft();
    const { files } = yield* verification(this.#folder, sha256, []);
    yield* copies.replaceWithCopies(Object.keys(files), this.#folder);
    yield* verification(this.#folder, sha256);
  }

  #copy(from: string, path: string): void {
    const { atime, mtime } = statSync(from);
    copyFileSync(from, path, constants.COPYFILE_FICLONE);
    // Python's cache of a compiled module stays valid only if the source keeps its time.
    utimesSync(path, atime, mtime);
    this.#files.add(path);
  }

  #makeFolder(folder: string): void {
    if (this.#folders.has(folder)) return;
    this.#makeFolder(dirname(folder));
    mkdirSync(folder, { mode: FOLDER_MODE });
    this.#folders.add(folder);
  }

  /** Renames the draft into place. Returns false if another process has just stored the same package. */
  *#moveIn(path: string, sha256: string): DiskSteps<boolean> {
    try {
      renameSync(this.#folder, path);
    } catch (error) {
      // The rename fails if a non-empty folder already has the name.
      if ((yield* storedState(sha256)) !== "whole") throw error;
      return false;
    }
    if (this.#isAllHashed) noteVerified(path, Date.now());
    yield flush(this.#packages, { isLast: true });
    return true;
  }

  #attempt<T>(act: () => T): T {
    return orThrow(act, (error) => unwritable(this.#packages, error));
  }
}

/** Makes later packages copy the files of this one instead of linking them. */
export function forbidLinks(packageFolder: string): void {
  if (allowsLinks(packageFolder)) chmodSync(join(packageFolder, MANIFEST_FILE), UNLINKABLE_MODE);
}

/** False after `forbidLinks`, which precedes any code that could write to the package. */
export function allowsLinks(packageFolder: string): boolean {
  return (statSync(`${packageFolder}/${MANIFEST_FILE}`).mode & UNLINKABLE_MODE) !== UNLINKABLE_MODE;
}

/** Removes a damaged package, unless another process has already done so. */
function* moveAway(path: string, trash: string): DiskSteps<void> {
  if (succeeds(() => renameSync(path, trash))) yield removal(trash);
}

function unwritable(packages: string, error: unknown): CellError {
  if (error instanceof CellError) return error;
  const { message } = error as Error;
  if (isDiskFull(error)) {
    return new CellError(
      "RESOURCE_EXHAUSTED",
      `writing a package into ${packages}: the disk is full. Nothing was changed; make room and try again.`,
      { cause: error },
    );
  }
  return new CellError("FAILED_PRECONDITION", `writing a package into ${packages}: ${message}. Nothing was changed.`, {
    cause: error,
  });
}

/** Returns a unique name for a folder in `packages/` that is being written or deleted. */
export function temporaryName(): string {
  return `${TEMPORARY_PREFIX}${process.pid}-${crypto.randomUUID().slice(0, 8)}`;
}

/** Whether a folder's name is from `temporaryName`. An interrupted build may leave such a folder behind. */
export function isTemporaryName(name: string): boolean {
  return name.startsWith(TEMPORARY_PREFIX);
}
