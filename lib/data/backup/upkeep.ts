import { MINUTE, toCellError } from "../../base/mod.ts";
import { countGarbage } from "../changes/mod.ts";
import { proofTurns } from "./proof_schedule.ts";
import type { Repository } from "./repository.ts";
import { type Ages, RunClock } from "./run_clock.ts";

/** The interval between calls of `Upkeep.step`. Each reads about a ten-thousandth of the newest state. */
export const UPKEEP_STEP_MS: number = MINUTE;

/** The dependencies of an `Upkeep`. */
export interface UpkeepOptions {
  readonly repository: Repository;
  readonly signal: AbortSignal;
  /** Lists the names of the backup's states or generations. */
  history(): Promise<string[]>;
  warn(line: string): void;
}

/** The work that goes by a backup's run time: it ages the states, and reads the newest one whole once a week. */
export class Upkeep {
  #clock: RunClock | undefined;

  constructor(private readonly options: UpkeepOptions) {}

  /** The ages for `expiredOf`. It writes nothing, so it also works on a full place. */
  async ages(): Promise<Ages> {
    return (await this.#loadedClock()).see(await this.options.history());
  }

  /**
   * Reads those objects of the newest state whose turn has come, and returns the first that cannot be read. While `names`
   * are unknown, the proof waits.
   */
  async step(names: readonly string[] | undefined): Promise<string | undefined> {
    const { repository, signal } = this.options;
    const clock = await this.#loadedClock();
    const { nowMs } = clock;
    for (const { name, dueMs } of proofTurns(names ?? [], clock.provedMs, nowMs)) {
      signal.throwIfAborted();
      // The caller's verification reads the object again, and tells damage from an outage.
      const content = await repository.read(name).catch(() => undefined);
      clock.provedMs = dueMs;
      if (content === undefined) return name;
      countGarbage(content);
      // On a slow line a step may take hours, and a restart must not repeat them.
      if (clock.nowMs - nowMs > UPKEEP_STEP_MS) await this.#saveIfDue(clock);
    }
    if (names !== undefined) clock.provedMs = nowMs;
    await this.#saveIfDue(clock);
    return undefined;
  }

  async #loadedClock(): Promise<RunClock> {
    const clock = this.#clock ?? await RunClock.load(this.options.repository);
    // A concurrent call may have loaded it first.
    return this.#clock ??= clock;
  }

  async #saveIfDue(clock: RunClock): Promise<void> {
    if (!clock.isSaveDue) return;
    await this.ages();
    this.options.signal.throwIfAborted();
    await clock.save().catch((error: unknown) => {
      this.options.warn(`run time is not recorded: ${toCellError(error).message}`);
    });
  }
}
