import { ProcessFiles } from "../../host/sys/file_events/mod.ts";
import { MappableFiles } from "./mappable_files.ts";

/** Detects the writes of this process and its descendants through mappings that `MappingWatch` is too late to see. */
export class MappedWriteWatch implements Disposable {
  readonly files: MappableFiles;
  readonly #processes = new ProcessFiles(() => [process.pid]);
  /** The change time of each candidate at the last call. */
  #seen = new Map<string, number>();
  #seenAtMs = Date.now();

  constructor(folder: string, ignores: (path: string) => boolean) {
    this.files = new MappableFiles(folder, this.#processes, ignores);
  }

  /** Returns the open files that may have changed since the last call. A file that was closed has an event instead. */
  takeChanged(): string[] {
    const before = this.#seen;
    const sinceMs = this.#seenAtMs;
    this.#seenAtMs = Date.now();
    const paths = this.files.candidates();
    if (paths.length > 0 || before.size > 0) this.#seen = new Map();
    return paths.filter((path) => {
      const changedMs = this.files.stat(path)?.ctimeMs;
      if (changedMs === undefined) return false;
      this.#seen.set(path, changedMs);
      return changedMs !== (before.get(path) ?? changedMs) || this.files.mayHaveChanged(path, changedMs, sinceMs);
    });
  }

  [Symbol.dispose](): void {
    this.files[Symbol.dispose]();
    this.#processes[Symbol.dispose]();
  }
}
