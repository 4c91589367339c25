import { MIB, MINUTE, toCellError } from "../../base/mod.ts";
import type { Answer, KeyValueStore } from "../kv/mod.ts";
import type { RaftLogStore } from "../storage/mod.ts";

/**
 * The store is saved after so many bytes of log, at least: they are in memory, and are applied again by the next start.
 * Fewer would write a small store over and over.
 */
const LOG_BYTES_MIN = 16 * MIB;
/** And at most. */
const LOG_BYTES_MAX = 64 * MIB;
/** Between the two, a store is saved when the log has this share of its size. */
const LOG_SHARE = 1 / 4;
/** A store that changes is saved so often, however little has changed. */
const SAVE_EVERY_MS = 60 * MINUTE;
/** After a failure, such as a full disk. */
const RETRY_MS = 1 * MINUTE;
/** Applying a change takes as long as reading so many bytes: a log of small changes is saved sooner, or a start takes long. */
const CHANGE_BYTES = 200;

/** Saves the store while it serves, so that the log can be forgotten up to there. */
export class CheckpointSaver {
  #saving: Promise<number | undefined> | undefined;
  #logBytes = 0;
  #dueAtMs: number;

  constructor(private readonly files: RaftLogStore, nowMs: number, private readonly log: (line: string) => void) {
    this.#dueAtMs = nowMs + SAVE_EVERY_MS;
  }

  /** An entry of the log was applied. */
  onApplied(command: Uint8Array, answer: Answer): void {
    const changes = answer.kind === "transaction" ? answer.results.length : 1;
    this.#logBytes += command.length + changes * CHANGE_BYTES;
  }

  isDue({ bytes }: KeyValueStore, nowMs: number): boolean {
    if (this.#saving !== undefined || this.#logBytes === 0) return false;
    if (nowMs >= this.#dueAtMs) return true;
    // A save that has failed waits for its time.
    const isWaiting = this.#dueAtMs - nowMs <= RETRY_MS;
    return !isWaiting && this.#logBytes >= Math.min(LOG_BYTES_MAX, Math.max(LOG_BYTES_MIN, bytes * LOG_SHARE));
  }

  /** Saves the store as it is now. Gives the index that is durable then; undefined if it failed. */
  save(store: KeyValueStore): Promise<number | undefined> {
    return this.#saving ??= this.#save(store).finally(() => this.#saving = undefined);
  }

  async #save(store: KeyValueStore): Promise<number | undefined> {
    const { index } = store;
    const logBytes = this.#logBytes;
    try {
      await this.files.saveCheckpoint(index, paced(store.checkpoint()));
      this.#logBytes -= logBytes;
      this.#dueAtMs = performance.now() + SAVE_EVERY_MS;
      return index;
    } catch (error) {
      this.#dueAtMs = performance.now() + RETRY_MS;
      this.log(`warn: saving the store: ${toCellError(error).message}; trying again in a minute`);
      return undefined;
    }
  }
}

/** Gives the event loop a turn after each piece. */
export async function* paced(pieces: Iterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void> {
  for (const piece of pieces) {
    yield piece;
    await new Promise(setImmediate);
  }
}
