import {
  closeSync,
  constants,
  copyFileSync,
  linkSync,
  mkdirSync,
  openSync,
  renameSync,
  statSync,
  utimesSync,
  writeSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { CellError } from "../../../base/mod.ts";
import { packagesDirectory } from "../../../host/home/mod.ts";
import { type DiskSteps, flush, flushFileSystem, inTurns, removal } from "./disk_steps.ts";
import { packagePath, verification } from "./open_package.ts";
import { temporaryName } from "./temporary_name.ts";

/** A package's files are read-only, even for their owner. */
const FILE_MODE = 0o400;
const FOLDER_MODE = 0o700;
/** Each flush of a file waits for the drive, which takes milliseconds. More files than this are flushed together. */
const SINGLE_FLUSHES_MAX = 200;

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
  readonly #files: string[] = [];
  readonly #folders = new Set([this.#folder]);

  constructor() {
    this.#attempt(() => mkdirSync(this.#folder, { mode: FOLDER_MODE }));
  }

  /** Creates a file in the draft, and opens it for writing. */
  create(name: string): DraftFile {
    const path = join(this.#folder, name);
    this.#attempt(() => this.#makeFolder(dirname(path)));
    const fd = this.#attempt(() => openSync(path, "wx", FILE_MODE));
    this.#files.push(path);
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

  /** Takes over the file of this name from another package, and returns its size in bytes. */
  share(name: string, packageFolder: string): number {
    const [from, path] = [join(packageFolder, name), join(this.#folder, name)];
    return this.#attempt(() => {
      this.#makeFolder(dirname(path));
      const { size, atime, mtime } = statSync(from);
      if (canShareFiles()) linkSync(from, path);
      else {
        copyFileSync(from, path, constants.COPYFILE_FICLONE);
        // Python's cache of a compiled module stays valid only if the source keeps its time.
        utimesSync(path, atime, mtime);
        this.#files.push(path);
      }
      return size;
    });
  }

  /** Moves the draft to its final name. An existing package is replaced only if it is damaged. */
  *place(sha256: string): DiskSteps<StoredPackage> {
    const path = packagePath(sha256);
    try {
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
    yield flush(this.#packages, { isLast: true });
    return true;
  }

  #attempt<T>(act: () => T): T {
    try {
      return act();
    } catch (error) {
      throw unwritable(this.#packages, error);
    }
  }
}

/** A file of a package that is being written. */
export interface DraftFile extends Disposable {
  write(bytes: Uint8Array): void;
}

/**
 * Whether releases may share a file by a hard link, which takes no space and needs no sync. A program that runs as root
 * could overwrite the file, and so damage the release to roll back to. macOS may report either link as its real path.
 */
function canShareFiles(): boolean {
  return process.platform === "linux" && process.geteuid?.() !== 0;
}

/** Removes a damaged package, unless another process has already done so. */
function* moveAway(path: string, trash: string): DiskSteps<void> {
  try {
    renameSync(path, trash);
  } catch {
    return;
  }
  yield removal(trash);
}

function unwritable(packages: string, error: unknown): CellError {
  if (error instanceof CellError) return error;
  const { code, message } = error as { code?: unknown; message: string };
  if (code === "ENOSPC" || code === "EDQUOT") {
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
