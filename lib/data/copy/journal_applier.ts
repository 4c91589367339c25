import { join } from "node:path";
import { periodicYield } from "../../base/mod.ts";
import { readJson, writeJson } from "../../host/home/mod.ts";
import type { Change, FolderWriter } from "../changes/mod.ts";
import { ReplayWindow } from "./replay_window.ts";

/** The file, beside the journal, that says where a replay begins. */
export const APPLIED_FILE = "applied.json";
const FORMAT = 1;

/** The first `count` changes of the journal with this salt are durable in the files. */
interface Applied {
  readonly format: number;
  readonly salt: number;
  readonly count: number;
}

/**
 * Applies a journal's changes to the files, both as they arrive and after a crash. Before a change that does not fit
 * the current `ReplayWindow`, it syncs the files and records that a replay begins with that change.
 */
export class JournalApplier {
  readonly #path: string;
  #window = new ReplayWindow();
  #count = 0;
  /** The number of changes that an earlier process has made durable. */
  #skipped: number;

  constructor(metaFolder: string, private readonly writer: Pick<FolderWriter, "apply" | "sync">, private salt: number) {
    this.#path = join(metaFolder, APPLIED_FILE);
    this.#skipped =
      readJson(this.#path, (json: Applied) => json.format === FORMAT && json.salt === salt ? json.count : 0) ?? 0;
  }

  /** Takes the journal's next changes. It must get all of them, from the first on. Throws like `FolderWriter.apply`. */
  async apply(changes: readonly Change[]): Promise<void> {
    const step = periodicYield();
    for (const change of changes) {
      const count = this.#count++;
      if (count < this.#skipped) continue;
      if (!this.#window.admits(change)) {
        await this.writer.sync();
        writeJson(this.#path, { format: FORMAT, salt: this.salt, count } satisfies Applied);
        this.#window = new ReplayWindow();
      }
      this.#window.add(change);
      await this.writer.apply(change);
      await step();
    }
  }

  /** Call it with `Journal.restart`. */
  restart(salt: number): void {
    this.salt = salt;
    this.#count = 0;
    this.#skipped = 0;
    this.#window = new ReplayWindow();
  }
}
