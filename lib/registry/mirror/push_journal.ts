import { closeSync, rmSync } from "node:fs";
import { join } from "node:path";
import { CellError, MINUTE, MS, pollWithin } from "../../base/mod.ts";
import { openLocked, registryDirectory, writeJson } from "../../host/home/mod.ts";
import { readJsonFile, refreshHistory, storeHistory } from "../authors/mod.ts";
import { compareHistories, type History, parseHistory, type PublicKey, recordText } from "../core/mod.ts";
import { GitMirror } from "./git_mirror.ts";

/**
 * The maximum wait for the lock that serializes this home's pushes to mirrors. Its owner may be pushing a large
 * package.
 */
const WAIT_MS_MAX = 15 * MINUTE;
const RETRY_MS = 50 * MS;

/** A history that was sent to a mirror, which has not answered yet. */
interface OpenPush {
  readonly mirror: string;
  readonly history: History;
}

/**
 * The home's signing lock, and a durable record of the push in progress. A publisher that is killed does not know
 * whether the mirror accepted its line. Pushing a different line with the same number to another mirror would create a
 * fork.
 */
export class PushJournal implements Disposable {
  readonly #path = join(registryDirectory(), "pushing.json");
  #open: OpenPush | undefined;

  private constructor(private readonly lock: number) {}

  /** Waits until no other process of this home pushes. Throws ABORTED after 15 minutes. */
  static async open(): Promise<PushJournal> {
    const path = join(registryDirectory(), ".pushing.lock");
    const lock = await pollWithin(WAIT_MS_MAX, () => openLocked(path, "create"), (fd) => typeof fd === "number", {
      intervalMs: RETRY_MS,
    });
    if (typeof lock === "number") return new PushJournal(lock);
    throw new CellError("ABORTED", `locking ${path}: another process has pushed for ${WAIT_MS_MAX / MINUTE} minutes`);
  }

  /**
   * Asks the mirror of an interrupted push whether it accepted the pushed history, and returns warnings. If the mirror
   * does not answer, the history counts as published.
   */
  async settle(authority: PublicKey): Promise<string[]> {
    const open = readJsonFile(this.#path, (value): OpenPush => {
      const { mirror, history } = value as { mirror: string; history: string };
      return { mirror, history: parseHistory(authority, Buffer.from(history, "base64")) };
    });
    if (open === undefined) return [];
    const { history, reports } = await refreshHistory(authority, [new GitMirror(open.mirror)]);
    const counts = reports[0]!.state === "unreachable" && follows(open.history, history);
    if (counts) await storeHistory(open.history);
    this.end();
    const line = recordText(open.history.lines.at(-1)!.record);
    return counts
      ? [`the push of ${line} was interrupted, and ${open.mirror} cannot be asked: the record is treated as published`]
      : [];
  }

  /** Durably records a history before it is pushed. */
  begin(mirror: string, history: History): void {
    // If the same history was just pushed to another mirror without a known outcome, keep the journal's entry for that
    // mirror, which may have accepted it.
    if (this.#open?.history === history) return;
    writeJson(this.#path, { mirror, history: Buffer.from(history.bytes).toString("base64") });
    this.#open = { mirror, history };
  }

  /**
   * Returns the last pushed history, if the outcome of that push is unknown and the history still extends `current`.
   */
  lineAfter(current: History | undefined): History | undefined {
    return this.#open !== undefined && follows(this.#open.history, current) ? this.#open.history : undefined;
  }

  /** Deletes the record of the push. If `mirror` is given, does so only if the push went to that mirror. */
  end(mirror?: string): void {
    if (mirror !== undefined && mirror !== this.#open?.mirror) return;
    rmSync(this.#path, { force: true });
    this.#open = undefined;
  }

  [Symbol.dispose](): void {
    closeSync(this.lock);
  }
}

function follows(history: History, current: History | undefined): boolean {
  return current === undefined || ["ahead", "overrules"].includes(compareHistories(history, current));
}
