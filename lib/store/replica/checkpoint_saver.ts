import { MIB, MINUTE, toCellError } from "../../base/mod.ts";
import type { Answer, KeyValueStore } from "../kv/mod.ts";
import type { RaftLogStore } from "../storage/mod.ts";

/**
 * The minimum log growth that triggers a checkpoint. The log uses memory and is replayed at startup, but a smaller
 * value would rewrite a small store too often.
 */
const LOG_BYTES_MIN = 16 * MIB;
/** The log growth that always triggers a checkpoint. */
const LOG_BYTES_MAX = 64 * MIB;
/**
 * A checkpoint is due when the log has grown by this fraction of the store's size, bounded by `LOG_BYTES_MIN` and
 * `LOG_BYTES_MAX`.
 */
const LOG_SHARE = 1 / 4;
/** The maximum interval between checkpoints of a store that has changed at all. */
const SAVE_EVERY_MS = 60 * MINUTE;
/** The retry delay after a failed checkpoint, as on a full disk. */
const RETRY_MS = 1 * MINUTE;
/**
 * The replay cost of one change, in equivalent bytes of log. It makes many small changes trigger a checkpoint sooner,
 * which keeps startup fast.
 */
const CHANGE_BYTES = 200;

/** Writes checkpoints while the store keeps serving, so that the log can be compacted. */
export class CheckpointSaver {
  #saving: Promise<number | undefined> | undefined;
  #logBytes = 0;
  #dueAtMs: number;

  constructor(private readonly files: RaftLogStore, nowMs: number, private readonly log: (line: string) => void) {
    this.#dueAtMs = nowMs + SAVE_EVERY_MS;
  }

  /** Counts an applied command towards the next checkpoint. */
  onApplied(command: Uint8Array, answer: Answer): void {
    const changes = answer.kind === "transaction" ? answer.results.length : 1;
    this.#logBytes += command.length + changes * CHANGE_BYTES;
  }

  isDue({ bytes }: KeyValueStore, nowMs: number): boolean {
    if (this.#saving !== undefined || this.#logBytes === 0) return false;
    if (nowMs >= this.#dueAtMs) return true;
    // After a failed save, wait for the retry time however large the log is.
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
