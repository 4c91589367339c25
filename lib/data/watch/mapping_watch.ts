import { type Mapping, ProcessFiles, SHARED_MEMORY } from "../../host/sys/file_events/mod.ts";

/**
 * Detects that this process or a descendant has mapped a file for writing. The writes themselves cause no event, but one
 * sync is enough: the agent then counts the file as unprotected until it is closed. The agent also decides whether the
 * file is in the data folder, which a container sees under other paths.
 */
export class MappingWatch implements Disposable {
  readonly #processes = new ProcessFiles(() => [process.pid]);
  #seen: readonly Mapping[] = [];

  /** Whether a file is mapped that was not at the last call. */
  hasNewMapping(): boolean {
    const before = this.#seen;
    this.#seen = this.#processes.mappings();
    if (this.#seen === before) return false;
    const known = new Set(before.map(identityOf));
    return this.#seen.some((mapping) => !known.has(identityOf(mapping)) && !SHARED_MEMORY.test(mapping.path));
  }

  [Symbol.dispose](): void {
    this.#processes[Symbol.dispose]();
  }
}

function identityOf({ device, inode }: Mapping): string {
  return `${device} ${inode}`;
}
