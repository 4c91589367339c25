import { existsSync, mkdirSync, renameSync } from "node:fs";
import { toCellError } from "../../../base/mod.ts";
import {
  DamagedState,
  describeState,
  lackingText,
  readBackup,
  replayFrames,
  type Repository,
} from "../../../data/backup/mod.ts";
import { removeTree } from "../../../data/changes/mod.ts";
import { readJson, writeJson } from "../../../host/home/mod.ts";
import type { PlannedFolder } from "../restore_plan.ts";

const NAMED_FILES_MAX = 3;
/** The errors that concern one folder's backup. They must not keep the other services from returning. */
const OF_ONE_FOLDER: readonly string[] = ["NOT_FOUND", "FAILED_PRECONDITION", "DATA_LOSS"];

/** One folder's backup, as of the time of a restore. */
export class StoredFolder {
  /** `open` may throw like a reading of the backup. `source` names the backup until then. */
  constructor(
    private source: string,
    private readonly open: () => Promise<Repository>,
    private readonly atMs: number,
  ) {}

  /** Finds the state without downloading it. */
  describe(): Promise<PlannedFolder> {
    return this.#attempt((repository) => this.#describe(repository, this.atMs));
  }

  /**
   * Downloads the newest intact state into the new folder `path`, unless an earlier run has done so. Without `path`, it only
   * checks the state.
   */
  download(path?: string): Promise<PlannedFolder> {
    return this.#attempt(async (repository) => {
      const wanted = await this.describe();
      if (path === undefined) return await this.#replayIntact(repository, undefined);
      const note = `${path}.json`;
      const earlier = readJson(note, (json: { wanted: PlannedFolder; found: PlannedFolder }) => json);
      if (existsSync(path) && Bun.deepEquals(earlier?.wanted, wanted)) return earlier!.found;
      await removeTree(path);
      const found = await this.#replayIntact(repository, `${path}.draft`);
      writeJson(note, { wanted, found });
      renameSync(`${path}.draft`, path);
      return found;
    });
  }

  /** The last epoch in the backup. */
  async lastEpoch(): Promise<number> {
    return Math.max(...(await (await this.open()).generationsOfAnyKey()).map(({ epoch }) => epoch));
  }

  /** Makes the next writer verify every object. Its snapshots would otherwise go on with the damaged ones. */
  async distrust(): Promise<void> {
    const { storage } = await this.open();
    for (const { name } of await Array.fromAsync(storage.list("verified"))) await storage.remove(name);
  }

  async #replayIntact(repository: Repository, draft: string | undefined): Promise<PlannedFolder> {
    let damage: string | undefined;
    for (let atMs = this.atMs;;) {
      if (draft !== undefined) await removeTree(draft).then(() => mkdirSync(draft, 0o700));
      try {
        const { time } = await replayFrames(readBackup(repository, atMs), draft);
        if (damage === undefined) return { ...await this.#describe(repository, atMs), dataAtMs: time.getTime() };
        return {
          source: this.source,
          dataAtMs: time.getTime(),
          warning: `its later states are lost: ${damage}`,
          isDamaged: true,
        };
      } catch (error) {
        if (!(error instanceof DamagedState && error.earlierMs !== undefined && error.earlierMs < atMs)) {
          if (draft !== undefined) await removeTree(draft);
          throw error;
        }
        damage ??= error.damage;
        atMs = error.earlierMs;
      }
    }
  }

  async #describe(repository: Repository, atMs: number): Promise<PlannedFolder> {
    const { time, lacking } = await describeState(repository, atMs);
    const warning = lacking?.count ? `its backup lacks ${lackingText(lacking, NAMED_FILES_MAX)}` : null;
    return { source: this.source, dataAtMs: time.getTime(), warning };
  }

  async #attempt(work: (repository: Repository) => Promise<PlannedFolder>): Promise<PlannedFolder> {
    try {
      const repository = await this.open();
      this.source = repository.place;
      return await work(repository);
    } catch (error) {
      const { code, message } = toCellError(error);
      if (!OF_ONE_FOLDER.includes(code)) throw error;
      const warning = `its data cannot be restored: ${message}`;
      return { source: this.source, dataAtMs: null, warning, ...code === "DATA_LOSS" && { isDamaged: true } };
    }
  }
}
