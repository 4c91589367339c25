import { MIB } from "../../base/mod.ts";
import type { ChangeReader } from "../capture/mod.ts";
import { encodeFrames, type Frame, type Mark, readFrames } from "./frames.ts";
import { type LackingFiles, lackingFilesOf, type LackingSince } from "./lacking_files.ts";
import { type Repository, segmentFolder } from "./repository.ts";
import type { WrittenSnapshot } from "./write_snapshot.ts";

const SEGMENT_BYTES = 2 * MIB;

/** A frame. Its mark has `lacking` if the lacking files differ from those at the mark before. */
type NotedFrame = Frame & { readonly lacking?: LackingSince };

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
  /** The files that the last uploaded state lacks. */
  storedLacking: LackingFiles;
  /** The objects that were uploaded since the snapshot. */
  readonly storedNames: string[] = [];
  #lacking: LackingFiles;
  #frames: NotedFrame[] = [];
  #frameBytes = 0;
  #count = 0;
  /** The segment being uploaded. A failed request may still arrive, so a retry must send the same content. */
  #closed: readonly NotedFrame[] | undefined;
  #upload: Promise<void> | undefined;

  /** Takes ownership of the reader that produced the snapshot. */
  constructor(
    private readonly repository: Repository,
    private readonly reader: ChangeReader,
    readonly snapshot: WrittenSnapshot,
  ) {
    this.markedMs = this.storedMs = snapshot.timeMs;
    this.#lacking = this.storedLacking = snapshot.lacking;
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
    for await (const frame of readFrames(this.reader)) {
      signal.throwIfAborted();
      if (frame.mark !== null) return this.#endBatch(frame.mark, this.bytes > bytesBefore);
      while (this.isFull) await this.#uploadNext();
      this.#frames.push(frame);
      this.#frameBytes += frame.changes.length;
      this.bytes += frame.changes.length;
    }
  }

  /** Stores the batches that have been read. It can be called again after a failure. */
  async store(): Promise<void> {
    for (const untilMs = this.markedMs; this.storedMs < untilMs;) await this.#uploadNext();
  }

  /** Records that the stored batches have all writes from before `timeMs`, and that no more follow. */
  end(timeMs: number): Promise<void> {
    return this.repository.write(`${segmentFolder(this.snapshot.id)}/ended-${timeMs}`, new Uint8Array());
  }

  [Symbol.dispose](): void {
    this.reader[Symbol.dispose]();
  }

  #endBatch(mark: Mark, hasChanges: boolean): void {
    const lacking = lackingFilesOf(this.reader.lacking);
    const lacksOthers = !Bun.deepEquals(lacking, this.#lacking);
    if (!hasChanges && !lacksOthers) return;
    const timeMs = this.markedMs = Math.max(this.markedMs + 1, mark.timeMs);
    const frame = { changes: new Uint8Array(), mark: { ...mark, timeMs } };
    this.#frames.push(lacksOthers ? { ...frame, lacking: { ...lacking, timeMs } } : frame);
    if (lacksOthers) this.#frameBytes += JSON.stringify(lacking).length;
    this.#lacking = lacking;
  }

  #uploadNext(): Promise<void> {
    return this.#upload ??= this.#writeSegment().finally(() => this.#upload = undefined);
  }

  async #writeSegment(): Promise<void> {
    if (this.#closed === undefined) [this.#closed, this.#frames, this.#frameBytes] = [this.#frames, [], 0];
    const times = this.#closed.flatMap(({ mark }) => mark?.timeMs ?? []);
    const changes = this.#closed.flatMap(({ lacking }) => lacking ?? []);
    const folder = segmentFolder(this.snapshot.id);
    const [note, segment] = [`${folder}/lacking-${this.#count}`, `${folder}/${this.#count}-${times[0] ?? "part"}`];
    // The note comes first, so that no state passes for complete after a crash in between.
    if (changes.length > 0) await this.repository.writeNote(note, { changes });
    await this.repository.write(segment, encodeFrames(this.#closed));
    this.storedNames.push(...changes.length > 0 ? [note, segment] : [segment]);
    this.storedLacking = changes.at(-1) ?? this.storedLacking;
    [this.#closed, this.storedMs] = [undefined, times.at(-1) ?? this.storedMs];
    this.#count++;
  }
}
