import { closeSync, constants, fdatasync, fstatSync, ftruncateSync, openSync, readSync, writeSync } from "node:fs";
import { dirname } from "node:path";
import { isDiskFull, KIB, MIB } from "../../base/mod.ts";
import { syncPath } from "../../host/sys/mod.ts";
import type { Position } from "../replication/mod.ts";

/** A journal is emptied when it has reached this size. Its file stays, because overwriting syncs faster than appending. */
const JOURNAL_BYTES = 16 * MIB;
/** The amount of zeros written ahead of the frames, because overwriting syncs faster than appending. */
const GROWTH_BYTES = 256 * KIB;
/** A frame begins with three u32: its CRC-32, and the lengths of its changes and of its position in JSON. */
const HEAD_BYTES = 12;
const FRAME_BYTES_MAX = 4 * MIB;
/** A large batch is synced in parts of this size while it arrives, so that little is left for its end. */
const EARLY_SYNC_BYTES = 8 * MIB;

/**
 * A position between two frames of the journal. The CRCs are chained, so frames left from an earlier use of the file
 * are invalid.
 */
interface Mark {
  readonly offset: number;
  readonly crc: number;
}

/**
 * One journal entry, which holds part of a batch of file changes. Only a batch's last frame has the replication
 * position.
 */
export interface Frame {
  readonly changes: Uint8Array;
  readonly position: Position | undefined;
}

/**
 * A follower's write-ahead journal: the batches that it has acknowledged but not yet synced to their files. The methods
 * throw file system errors.
 */
export class Journal implements Disposable {
  readonly #fd: number;
  #taken: Mark;
  #committed: Mark;
  #end: Mark;
  #unsyncedBytes = 0;
  #earlySync: Promise<Error | null> | undefined;

  /** `salt` seeds the CRC of the first frame. */
  constructor(path: string, salt: number) {
    this.#fd = openSync(path, constants.O_RDWR | constants.O_CREAT, 0o600);
    syncPath(dirname(path));
    this.#taken = this.#committed = this.#end = { offset: 0, crc: salt };
  }

  get isFull(): boolean {
    return this.#end.offset >= JOURNAL_BYTES;
  }

  /** Finds the complete batches in the journal's file. */
  async recover(): Promise<void> {
    for (let frame = this.#read(this.#taken); frame !== undefined; frame = this.#read(frame.end)) {
      if (frame.position === undefined) await new Promise(setImmediate);
      else this.#committed = this.#end = frame.end;
    }
    // Sync the journal, because the previous agent may have died before doing so. A batch must be durable in the
    // journal before it is applied to the data files.
    await this.#sync();
  }

  /** Appends a frame, and syncs the journal if the frame ends a batch. */
  async append(frame: Frame): Promise<void> {
    try {
      await this.#append(frame);
    } catch (error) {
      // The unfinished batch would keep the disk full, even after the owner has deleted the files in it.
      if (isDiskFull(error)) this.truncateUnfinished();
      throw error;
    }
  }

  /** Yields the frames of the complete batches that no earlier call has yielded. */
  *take(): Generator<Frame, void, void> {
    while (this.#taken.offset < this.#committed.offset) {
      const frame = this.#read(this.#taken);
      if (frame === undefined) throw new Error("its journal is damaged");
      this.#taken = frame.end;
      yield frame;
    }
  }

  dropUnfinished(): void {
    this.#end = this.#committed;
  }

  /** Like `dropUnfinished`, but also gives the batch's room back. */
  truncateUnfinished(): void {
    ftruncateSync(this.#fd, this.#committed.offset);
    this.dropUnfinished();
  }

  /** Empties the journal. The caller must already have stored `salt`, the new seed of the frames' CRC chain. */
  restart(salt: number): void {
    if (this.isFull) ftruncateSync(this.#fd, JOURNAL_BYTES);
    this.#taken = this.#committed = this.#end = { offset: 0, crc: salt };
  }

  [Symbol.dispose](): void {
    closeSync(this.#fd);
  }

  async #append({ changes, position }: Frame): Promise<void> {
    const frame = Buffer.concat([
      Buffer.alloc(HEAD_BYTES),
      changes,
      Buffer.from(position ? JSON.stringify(position) : ""),
    ]);
    frame.writeUInt32LE(changes.length, 4);
    frame.writeUInt32LE(frame.length - HEAD_BYTES - changes.length, 8);
    const crc = Bun.hash.crc32(frame.subarray(4), this.#end.crc);
    frame.writeUInt32LE(crc, 0);
    for (let at = 0; at < frame.length;) at += writeSync(this.#fd, frame, at, frame.length - at, this.#end.offset + at);
    this.#end = { offset: this.#end.offset + frame.length, crc };
    this.#unsyncedBytes += frame.length;
    if (position === undefined && this.#unsyncedBytes < EARLY_SYNC_BYTES) return;
    this.#unsyncedBytes = 0;
    // The kernel reports a failed write only to one sync.
    const failure = await this.#earlySync;
    if (failure) throw failure;
    if (position === undefined) return void (this.#earlySync = new Promise((resolve) => fdatasync(this.#fd, resolve)));
    if (fstatSync(this.#fd).size === this.#end.offset) {
      writeSync(this.#fd, Buffer.alloc(GROWTH_BYTES), 0, GROWTH_BYTES, this.#end.offset);
    }
    await this.#sync();
    this.#committed = this.#end;
  }

  #sync(): Promise<void> {
    return new Promise((resolve, reject) => fdatasync(this.#fd, (error) => error ? reject(error) : resolve()));
  }

  #read({ offset, crc: before }: Mark): Frame & { end: Mark } | undefined {
    const head = Buffer.alloc(HEAD_BYTES);
    readSync(this.#fd, head, 0, HEAD_BYTES, offset);
    const changesEnd = HEAD_BYTES + head.readUInt32LE(4);
    const length = changesEnd + head.readUInt32LE(8);
    if (length > FRAME_BYTES_MAX) return undefined;
    const frame = Buffer.allocUnsafe(length);
    const crc = head.readUInt32LE(0);
    if (readSync(this.#fd, frame, 0, length, offset) < length || Bun.hash.crc32(frame.subarray(4), before) !== crc) {
      return undefined;
    }
    const position = length > changesEnd ? JSON.parse(frame.toString("utf8", changesEnd)) as Position : undefined;
    return { changes: frame.subarray(HEAD_BYTES, changesEnd), position, end: { offset: offset + length, crc } };
  }
}
