import { MIB } from "../../base/mod.ts";
import type { ChangeReader } from "../capture/mod.ts";
import { encodeFrames, type Frame, readFrames } from "./frames.ts";
import { type Repository, segmentFolder } from "./repository.ts";
import type { WrittenSnapshot } from "./write_snapshot.ts";

const SEGMENT_BYTES = 2 * MIB;

/**
 * Appends batches of changes to a backup, after its latest snapshot. The batches are grouped into objects called
 * segments. It holds at most two in memory: one that it uploads, and one that it fills.
 */
export class SegmentWriter implements Disposable {
  /** The size of the changes since the snapshot. */
  bytes = 0;
  /** The end time of the last batch that was read from the folder, and of the last batch that was uploaded. */
  markedMs: number;
  storedMs: number;
  #frames: Frame[] = [];
  #frameBytes = 0;
  #count = 0;
  /** The segment being uploaded. A failed request may still arrive, so a retry must send the same content. */
  #closed: readonly Frame[] | undefined;
  #upload: Promise<void> | undefined;

  /** Takes ownership of the reader that produced the snapshot. */
  constructor(
    private readonly repository: Repository,
    private readonly reader: ChangeReader,
    readonly snapshot: WrittenSnapshot,
  ) {
    this.markedMs = this.storedMs = snapshot.timeMs;
  }

  get isFull(): boolean {
    return this.#frameBytes >= SEGMENT_BYTES;
  }

  get hasUnstored(): boolean {
    return this.#closed !== undefined || this.#frames.length > 0;
  }

  /** Reads one batch. It waits for uploads only if the batch is large. After a failure, the writer cannot be reused. */
  async read(signal: AbortSignal): Promise<void> {
    const bytesBefore = this.bytes;
    for await (const { changes, mark } of readFrames(this.reader)) {
      signal.throwIfAborted();
      if (mark !== null && this.bytes === bytesBefore) return;
      while (mark === null && this.isFull) await this.#uploadNext();
      if (mark !== null) this.markedMs = Math.max(this.markedMs + 1, mark.timeMs);
      this.#frames.push({ changes, mark: mark && { ...mark, timeMs: this.markedMs } });
      this.#frameBytes += changes.length;
      this.bytes += changes.length;
    }
  }

  /** Stores the batches that have been read. It can be called again after a failure. */
  async store(): Promise<void> {
    for (const untilMs = this.markedMs; this.storedMs < untilMs;) await this.#uploadNext();
  }

  [Symbol.dispose](): void {
    this.reader[Symbol.dispose]();
  }

  #uploadNext(): Promise<void> {
    return this.#upload ??= this.#writeSegment().finally(() => this.#upload = undefined);
  }

  async #writeSegment(): Promise<void> {
    if (this.#closed === undefined) [this.#closed, this.#frames, this.#frameBytes] = [this.#frames, [], 0];
    const times = this.#closed.flatMap(({ mark }) => mark?.timeMs ?? []);
    await this.repository.write(
      `${segmentFolder(this.snapshot.id)}/${this.#count}-${times[0] ?? "part"}`,
      encodeFrames(this.#closed),
    );
    [this.#closed, this.storedMs] = [undefined, times.at(-1) ?? this.storedMs];
    this.#count++;
  }
}
