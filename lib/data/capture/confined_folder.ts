import {
  type BigIntStats,
  closeSync,
  constants,
  fstatSync,
  lstatSync,
  openSync,
  readSync,
  type Stats,
  statSync,
} from "node:fs";
import { CellError, errorCode } from "../../base/mod.ts";
import { openFolderBeneath, systemPath } from "../../host/sys/file_events/mod.ts";
import { ownedFile } from "../../host/sys/mod.ts";
import { isGone, type OpenFolder } from "../watch/mod.ts";

const { O_DIRECTORY, O_NOFOLLOW, O_NONBLOCK, O_RDONLY } = constants;

/**
 * Safe access to a folder in which a sandboxed program may replace anything at any moment. Paths are resolved without
 * following links.
 */
export class ConfinedFolder implements Disposable {
  #fd: number;
  readonly #identity: Stats;

  constructor(readonly path: string) {
    this.#fd = openSync(path, O_RDONLY | O_DIRECTORY);
    this.#identity = fstatSync(this.#fd);
  }

  /** Throws if the folder has been deleted, replaced or closed. */
  assertPresent(): void {
    this.#assertOpen();
    const found = statSync(this.path, { throwIfNoEntry: false });
    if (found?.ino === this.#identity.ino && found.dev === this.#identity.dev) return;
    throw new CellError("UNAVAILABLE", `reading ${this.path}: the folder was deleted or replaced`);
  }

  /** Opens a subfolder, or the root for "". Disposal closes it. Throws like `openSync`. */
  openFolder(path: string): OpenFolder & Disposable {
    const fd = this.#resolve(path || ".", (location) => openSync(location, O_RDONLY | O_DIRECTORY | O_NOFOLLOW));
    return { fd, location: `/proc/self/fd/${fd}`, [Symbol.dispose]: () => closeSync(fd) };
  }

  /**
   * Calls `use` with a path to the same file in which only the last component can be a link. Returns undefined if the
   * path no longer exists.
   */
  at<T>(path: string, use: (location: string | Buffer) => T): T | undefined {
    try {
      return this.#resolve(path, use);
    } catch (error) {
      if (isGone(error) || errorCode(error) === "ENAMETOOLONG") return undefined;
      throw error;
    }
  }

  stat(path: string): Stats | undefined {
    return this.at(path, (location) => lstatSync(location, { throwIfNoEntry: false }));
  }

  /** Like `stat`, with exact times and inode numbers. */
  exactStat(path: string): BigIntStats | undefined {
    return this.at(path, (location) => lstatSync(location, { bigint: true, throwIfNoEntry: false }));
  }

  /** Opens a regular file and returns its descriptor. Returns undefined for any other path. */
  openFile(path: string, access: number = O_RDONLY): number | undefined {
    return this.at(path, (location) => {
      if (!lstatSync(location, { throwIfNoEntry: false })?.isFile()) return undefined;
      const fd = openSync(location, access | O_NOFOLLOW | O_NONBLOCK);
      return fstatSync(fd).isFile() ? fd : void closeSync(fd);
    });
  }

  /** Passes the descriptor of `openFile` to `use`, and closes it again. Returns undefined if there is no such file. */
  withFile<T>(path: string, use: (fd: number) => T): T | undefined {
    const fd = this.openFile(path);
    if (fd === undefined) return undefined;
    using _ = ownedFile(fd);
    return use(fd);
  }

  [Symbol.dispose](): void {
    if (this.#fd >= 0) closeSync(this.#fd);
    this.#fd = -1;
  }

  #assertOpen(): void {
    if (this.#fd < 0) throw new CellError("UNAVAILABLE", `reading ${this.path}: its capture has ended`);
  }

  #resolve<T>(path: string, use: (location: string | Buffer) => T): T {
    this.#assertOpen();
    const names = path.split("/");
    const last = names.pop();
    if (names.length === 0) return use(systemPath(`/proc/self/fd/${this.#fd}/${last}`));
    // In an image, PostgreSQL's log is seven folders deep, and each commit resolves its path a dozen times.
    using parent = ownedFile(openFolderBeneath(this.#fd, names.join("/")) ?? this.#openOneByOne(names));
    return use(systemPath(`/proc/self/fd/${parent.fd}/${last}`));
  }

  /** Opens the folder with this path, which has at least one name. It works on any kernel, and throws the exact error. */
  #openOneByOne(names: readonly string[]): number {
    let fd = this.#fd;
    for (const name of names) {
      const parent = fd;
      try {
        fd = openSync(systemPath(`/proc/self/fd/${parent}/${name}`), O_RDONLY | O_DIRECTORY | O_NOFOLLOW);
      } finally {
        if (parent !== this.#fd) closeSync(parent);
      }
    }
    return fd;
  }
}

/** Reads a range of a file. The result is shorter at the end of the file, and empty without a descriptor. */
export function readAt(
  fd: number | undefined,
  offset: number,
  length: number,
  into: Buffer = Buffer.allocUnsafe(length),
): Buffer {
  return into.subarray(0, fd === undefined ? 0 : readSync(fd, into, 0, length, offset));
}
