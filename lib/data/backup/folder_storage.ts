import { mkdir, open, readdir, readFile, realpath, rename, rm, rmdir, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { CellError, errorCode, KeyedMutex, shellText } from "../../base/mod.ts";
import { home } from "../../host/home/mod.ts";
import type { Storage, StoredObject } from "./storage.ts";

/**
 * Allows one file system call at a time, so that a hung network disk cannot occupy the whole thread pool, which
 * replication needs too.
 */
const ONE_CALL = new KeyedMutex();

/** A backup in a folder. The folder is never created: it may be missing because its disk is not mounted. */
export class FolderStorage implements Storage {
  /** `wasMountPoint` is what the last call has found. While it is set, the empty folder beneath the disk is refused. */
  constructor(private readonly root: string, public wasMountPoint = false) {}

  put(name: string, bytes: Uint8Array): Promise<void> {
    return this.#inRoot(async () => {
      const path = join(this.root, name);
      const firstMade = await mkdir(dirname(path), { recursive: true, mode: 0o700 });
      // If a crash leaves this temporary file behind, pruning removes it like any object that no generation needs.
      const draft = `${path}.${crypto.randomUUID()}`;
      try {
        await using file = await open(draft, "wx", 0o600);
        await file.writeFile(bytes);
        await file.sync();
        await rename(draft, path);
      } finally {
        await rm(draft, { force: true });
      }
      for (let made = path; made.length >= (firstMade ?? path).length; made = dirname(made)) {
        await using folder = await open(dirname(made));
        await folder.sync();
      }
    });
  }

  get(name: string): Promise<Uint8Array | undefined> {
    return this.#inRoot(() => readFile(join(this.root, name)).catch(ignoreMissing));
  }

  has(name: string): Promise<boolean> {
    return this.#inRoot(async () => await stat(join(this.root, name)).catch(ignoreMissing) !== undefined);
  }

  async *list(folder: string): AsyncGenerator<StoredObject> {
    for (const entry of await this.#inRoot(() => readdir(join(this.root, folder)).catch(ignoreMissing)) ?? []) {
      const name = `${folder}/${entry}`;
      const found = await ONE_CALL.run("", () => stat(join(this.root, name)).catch(ignoreMissing));
      if (found?.isDirectory()) yield* this.list(name);
      else if (found !== undefined) yield { name, storedAtMs: found.mtimeMs };
    }
  }

  remove(name: string): Promise<void> {
    return this.#inRoot(async () => {
      await rm(join(this.root, name), { force: true });
      for (let folder = dirname(name); folder !== "."; folder = dirname(folder)) {
        // Remove the folder if it is now empty, and ignore the error otherwise.
        await rmdir(join(this.root, folder)).catch(() => {});
      }
    });
  }

  #inRoot<T>(work: () => Promise<T>): Promise<T> {
    return ONE_CALL.run("", async () => {
      const real = await realpath(this.root).catch(ignoreMissing);
      if (real === undefined) {
        throw unusable(`the folder does not exist. Mount its disk, or: mkdir -p ${shellText(this.root)}`);
      }
      if (`${real}/`.startsWith(`${await realpath(home()).catch(home)}/`)) {
        throw unusable("the folder is in Cell's home, and would be lost with it. Name another one");
      }
      const isMountPoint = (await stat(real)).dev !== (await stat(dirname(real))).dev;
      if (this.wasMountPoint && !isMountPoint) throw unusable("its disk is no longer mounted");
      this.wasMountPoint = isMountPoint;
      return await work();
    });
  }
}

function unusable(why: string): CellError {
  return new CellError("FAILED_PRECONDITION", why);
}

function ignoreMissing(error: unknown): undefined {
  if (errorCode(error) !== "ENOENT") throw error;
}
