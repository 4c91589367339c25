import { appendFileSync, closeSync, fstatSync, ftruncateSync, openSync, statSync } from "node:fs";
import { ownedFile } from "../sys/mod.ts";
import { type LogPaths, logPaths } from "./log_paths.ts";
import { copyLog, copyTruncate, LOG_MODE } from "./copy_truncate.ts";
import { LOG_BYTES_MAX, lossLine, WAITING_BYTES_MAX } from "./rotation.ts";

/**
 * The size at which the agent rotates the log. It is twice the worker's own limit, because two concurrent rotations
 * would lose lines.
 */
const WATCHED_BYTES_MAX = 2 * WAITING_BYTES_MAX;
/** The agent copies no more than this at once, since it does nothing else meanwhile. */
const COPIED_BYTES_MAX = 2 * LOG_BYTES_MAX;

/**
 * Watches a sandboxed worker's log from the agent. It rotates the log if a child or hostile code exceeds the size
 * limit. If the file is removed or renamed, the worker cannot open a new one, so the watcher copies the worker's lines
 * into the new file.
 */
export class SandboxLogWatcher {
  /** The paths of the worker's log. They are cached because `logPaths` would recreate a home that was removed. */
  readonly #paths: LogPaths;
  /** The file that the worker writes. */
  readonly #fd: number;
  readonly #inode: number;
  /** The offset in the worker's open file from which lines must be copied if that file is no longer the current log. */
  #position: number;

  /** Throws if the log file cannot be opened. */
  constructor(instance: string) {
    this.#paths = logPaths(instance);
    this.#fd = openSync(this.#paths.current, "a+", LOG_MODE);
    const { ino, size } = fstatSync(this.#fd);
    this.#inode = ino;
    this.#position = size;
  }

  look(): void {
    const paths = this.#paths;
    const [current, old] = [paths.current, paths.old].map((path) => statSync(path, { throwIfNoEntry: false }));
    if (current?.ino === this.#inode) this.#position = current.size;
    else this.#copyTo(paths.current);
    if ((current?.size ?? 0) < WATCHED_BYTES_MAX && (old?.size ?? 0) < WATCHED_BYTES_MAX) return;
    copyTruncate(paths, COPIED_BYTES_MAX);
    appendFileSync(paths.current, lossLine());
  }

  close(): void {
    closeSync(this.#fd);
  }

  #copyTo(path: string): void {
    const { size } = fstatSync(this.#fd);
    if (size < this.#position) this.#position = 0;
    if (size === this.#position) return;
    using target = ownedFile(openSync(path, "a", LOG_MODE));
    this.#position += copyLog(this.#fd, target.fd, this.#position, COPIED_BYTES_MAX);
    if (size < COPIED_BYTES_MAX) return;
    ftruncateSync(this.#fd);
    this.#position = 0;
  }
}
