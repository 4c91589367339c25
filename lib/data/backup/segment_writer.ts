import { MIB } from "../../base/mod.ts";
import type { ChangeReader } from "../capture/mod.ts";
import { estimateEncodedBytes, type FileTable } from "../changes/mod.ts";
import { encodeFrames, type Frame, type Mark, readFrames } from "./frames.ts";
import { type LackingFiles, lackingFilesOf, type LackingSince } from "./lacking_files.ts";
import type { Pace } from "./pace.ts";
import type { Repository } from "./repository.ts";
import { storePoint } from "./resume_points.ts";
import type { Gap } from "./segment_listing.ts";

const SEGMENT_BYTES = 2 * MIB;
/**
 * A resume point follows changes of this size, and of this multiple of the last point's size. Smaller values cost more
 * uploads, and larger ones leave more for the next owner to upload again before its first state.
 */
const POINT_AFTER = { bytes: 4 * MIB, tables: 8 };

/** A frame, with what is stored beside its segment. Only a frame with a mark has any of that. */
interface NotedFrame extends Frame {
  /** Set if the lacking files differ from those at the mark before. */
  readonly lacking?: LackingSince | undefined;
  readonly gap?: Gap | undefined;
  readonly point?: FileTable | undefined;
}

/** The state of a backup on which a run of segments builds. */
export interface RunStart {
  readonly generationId: string;
  /** See `Run.prefix`. */
  readonly prefix: string;
  /** The segments between the snapshot and this state. */
  readonly earlierSegments: readonly string[];
  /** All states of the run get a later time. */
  readonly timeMs: number;
  /** Undefined for a bridge, since the state is a former owner's. Its first batch is stored even without changes. */
  readonly lacking: LackingFiles | undefined;
}

/**
 * Appends batches of changes to a backup, after its latest snapshot. The batches are grouped into objects called
 * segments. It holds at most two in memory: one that it uploads, and one that it fills.
 */
export class SegmentWriter implements Disposable {
  /** The size of the changes since the start, up to the end of the last batch. */
  markedBytes = 0;
  /** The end time of the last batch that was read from the folder, and of the last batch that was uploaded. */
  markedMs: number;
  storedMs: number;
  /** The files that the last uploaded state lacks. Undefined until a bridge has uploaded a state. */
  storedLacking: LackingFiles | undefined;
  /** The segments and notes of lacking files that were uploaded. */
  readonly storedNames: string[] = [];
  /** The segments from the snapshot on, with those before the start. */
  readonly #segments: string[];
  #lastFound: string | undefined;
  #lacking: LackingFiles | undefined;
  /** The folder had no change from the last mark up to this time. Undefined before the first batch of a bridge. */
  #quietUntilMs: number | undefined;
  #bytes = 0;
  #frames: NotedFrame[] = [];
  #frameBytes = 0;
  #count = 0;
  /** The segment being uploaded. A failed request may still arrive, so a retry must send the same content. */
  #closed: readonly NotedFrame[] | undefined;
  #upload: Promise<void> | undefined;
  #nextPointAtBytes = POINT_AFTER.bytes;
  /** The snapshot's resume point, until it is stored. */
  #snapshotPoint: FileTable | undefined;

  /** Takes ownership of the reader, whose table must describe the state of `start`. */
  constructor(
    private readonly repository: Repository,
    private readonly reader: ChangeReader,
    readonly start: RunStart,
    private readonly pace: Pace,
  ) {
    this.markedMs = this.storedMs = start.timeMs;
    this.#lacking = this.storedLacking = start.lacking;
    this.#segments = [...start.earlierSegments];
    if (this.isBridge) return;
    this.#quietUntilMs = start.timeMs;
    this.#snapshotPoint = this.#takePoint();
  }

  get isBridge(): boolean {
    return this.start.lacking === undefined;
  }

  get isFull(): boolean {
    return this.#frameBytes >= SEGMENT_BYTES;
  }

  get hasUnstored(): boolean {
    return this.#closed !== undefined || this.#frames.length > 0;
  }

  /** Reads one batch. It waits for uploads only if the batch is large. After a failure, the writer cannot be reused. */
  async read(signal: AbortSignal): Promise<void> {
    const startMs = Date.now();
    for await (const frame of readFrames(this.reader)) {
      signal.throwIfAborted();
      if (frame.mark !== null) return this.#endBatch(frame.mark, startMs);
      while (this.isFull) await this.#uploadNext();
      this.#addFrame(frame);
      this.#bytes += frame.changes.length;
    }
  }

  /** Notes that a batch that began at `timeMs` would have been empty, so that no gap is recorded up to then. */
  noteQuiet(timeMs: number): void {
    this.#quietUntilMs = timeMs;
  }

  /** Stores the batches that have been read. It can be called again after a failure. */
  async store(): Promise<void> {
    for (const untilMs = this.markedMs; this.storedMs < untilMs;) await this.#uploadNext();
  }

  /** Stores the snapshot's resume point, unless that is done. It can be called again after a failure. */
  async storeSnapshotPoint(): Promise<void> {
    if (this.#snapshotPoint === undefined) return;
    await storePoint(this.repository, this.start.generationId, [], this.#snapshotPoint);
    this.#snapshotPoint = undefined;
  }

  /**
   * Whether the storage still has the last segment, and the one that was last at the previous call. A disk that has gone
   * back to an earlier state lacks the former until the next upload, and the latter after it.
   */
  async isStillStored(): Promise<boolean> {
    const last = this.#segments.at(-1);
    for (const name of new Set([this.#lastFound, last])) {
      if (name !== undefined && !await this.repository.storage.has(name)) return false;
    }
    this.#lastFound = last;
    return true;
  }

  /** Records that the stored batches have all writes from before `timeMs`, and that no more follow. */
  end(timeMs: number): Promise<void> {
    return this.repository.write(`${this.start.prefix}ended-${timeMs}`, new Uint8Array());
  }

  [Symbol.dispose](): void {
    this.reader[Symbol.dispose]();
  }

  #endBatch(mark: Mark, startMs: number): void {
    const hasChanges = this.#bytes > this.markedBytes;
    const lacking = lackingFilesOf(this.reader.lacking);
    const lacksOthers = !Bun.deepEquals(lacking, this.#lacking);
    if (!hasChanges && !lacksOthers) return void (this.#quietUntilMs = startMs);
    const timeMs = Math.max(this.markedMs + 1, mark.timeMs);
    const fromMs = this.#quietUntilMs ?? timeMs;
    this.#addFrame({
      changes: new Uint8Array(),
      mark: { ...mark, timeMs },
      lacking: lacksOthers ? { ...lacking, timeMs } : undefined,
      gap: hasChanges && timeMs - fromMs > this.pace.behindMsMax ? { fromMs, toMs: timeMs } : undefined,
      point: this.#bytes >= this.#nextPointAtBytes ? this.#takePoint() : undefined,
    });
    this.markedMs = timeMs;
    this.markedBytes = this.#bytes;
    this.#quietUntilMs = timeMs;
    this.#lacking = lacking;
  }

  /** Call it only between batches, when the reader's table is a state of the folder. */
  #takePoint(): FileTable {
    const point = this.reader.table.clone();
    this.#nextPointAtBytes = this.#bytes +
      Math.max(POINT_AFTER.bytes, POINT_AFTER.tables * estimateEncodedBytes(point));
    return point;
  }

  #addFrame(frame: NotedFrame): void {
    this.#frames.push(frame);
    this.#frameBytes += bytesOf(frame);
  }

  #uploadNext(): Promise<void> {
    return this.#upload ??= this.#writeSegment().finally(() => this.#upload = undefined);
  }

  /** Takes the frames of the next segment. A resume point ends it, because a bridge builds on whole segments. */
  #closeSegment(): NotedFrame[] {
    const pointIndex = this.#frames.findIndex(({ point }) => point !== undefined);
    const frames = this.#frames.splice(0, pointIndex === -1 ? Infinity : pointIndex + 1);
    for (const frame of frames) this.#frameBytes -= bytesOf(frame);
    return frames;
  }

  async #writeSegment(): Promise<void> {
    const frames = this.#closed ??= this.#closeSegment();
    const { repository, start: { generationId, prefix } } = this;
    const times = frames.flatMap(({ mark }) => mark?.timeMs ?? []);
    const changes = frames.flatMap(({ lacking }) => lacking ?? []);
    const note = `${prefix}lacking-${this.#count}`;
    const segment = `${prefix}${this.#count}-${times[0] ?? "part"}`;
    // The notes come first, so that no state passes for complete after a crash in between.
    if (changes.length > 0) await repository.writeNote(note, { changes });
    for (const { fromMs, toMs } of frames.flatMap(({ gap }) => gap ?? [])) {
      await repository.write(`${prefix}gap-${fromMs}-${toMs}`, new Uint8Array());
    }
    // So does a resume point. Otherwise a restart right after a large batch would upload all of it again.
    const point = frames.at(-1)?.point;
    if (point !== undefined) await storePoint(repository, generationId, [...this.#segments, segment], point);
    await repository.write(segment, encodeFrames(frames));
    this.storedNames.push(...changes.length > 0 ? [note, segment] : [segment]);
    this.#segments.push(segment);
    this.storedLacking = changes.at(-1) ?? this.storedLacking;
    this.storedMs = times.at(-1) ?? this.storedMs;
    this.#closed = undefined;
    this.#count++;
  }
}

function bytesOf({ changes, lacking }: NotedFrame): number {
  return changes.length + (lacking === undefined ? 0 : JSON.stringify(lacking).length);
}
