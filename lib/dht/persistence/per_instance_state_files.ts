import { closeSync, openSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { HERE_SUFFIX } from "../../host/home/mod.ts";
import { tryLockExclusive } from "../../host/sys/mod.ts";

const PUBLISHED_SUFFIX = ".published.json";
const OWNER_READS_AND_WRITES = 0o600;

/**
 * The state files of one instance of the role. They are named by a number that the instance locks, because the
 * instance's name changes with every restart.
 */
export class InstanceFiles implements Disposable {
  readonly tableFile: string;
  readonly publicationsFile: string;

  private constructor(private readonly folder: string, name: string, private readonly lock: number) {
    this.tableFile = join(folder, `${name}.table${HERE_SUFFIX}`);
    this.publicationsFile = join(folder, name + PUBLISHED_SUFFIX);
  }

  /** Locks and returns the files with the lowest free number. */
  static take(folder: string): InstanceFiles {
    for (let number = 0;; number++) {
      const files = InstanceFiles.#tryTake(folder, `${number}`);
      if (files !== undefined) return files;
    }
  }

  static #tryTake(folder: string, name: string): InstanceFiles | undefined {
    const lock = openSync(join(folder, `${name}.lock${HERE_SUFFIX}`), "a", OWNER_READS_AND_WRITES);
    if (tryLockExclusive(lock)) return new InstanceFiles(folder, name, lock);
    closeSync(lock);
    return undefined;
  }

  /**
   * Yields the publication files that no running instance has locked. Each stays locked until the iteration continues.
   */
  *orphans(): Generator<string, void, void> {
    for (const file of readdirSync(this.folder).filter((name) => name.endsWith(PUBLISHED_SUFFIX))) {
      using files = InstanceFiles.#tryTake(this.folder, file.slice(0, -PUBLISHED_SUFFIX.length));
      if (files !== undefined) yield files.publicationsFile;
    }
  }

  [Symbol.dispose](): void {
    closeSync(this.lock);
  }
}
