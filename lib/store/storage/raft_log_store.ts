import { errorCode, MIB } from "../../base/mod.ts";
import {
  type MemberId,
  NOTHING_STORED,
  type SnapshotChunk,
  type SnapshotPiece,
  type SnapshotPieceRequest,
  type StoredState,
  type Write,
} from "../../raft/mod.ts";
import {
  type Checkpoint,
  checkpointFile,
  checkpointFrames,
  isCheckpointFile,
  readCheckpoint,
  readPiece,
  writePiece,
} from "./checkpoint.ts";
import type { LogMetadata } from "./log_metadata.ts";
import type { Disk, DiskFile } from "./disk.ts";
import { refusedByDisk } from "./disk_errors.ts";
import { FreeSpace } from "./free_space.ts";
import { LogFiles } from "./log_files.ts";
import { LogReader } from "./log_reader.ts";
import { type LogRecord, sizeOfRecord } from "./log_record.ts";

/**
 * The bytes of a checkpoint written between two syncs. A single sync of 300 MB would block the log's syncs for 0.4 s.
 */
const UNSYNCED_BYTES_MAX = 4 * MIB;

/** The options of `RaftLogStore.open`. */
export interface StoreOptions {
  /**
   * The initial state of a new store. Ignored if the store already exists.
   * @default NOTHING_STORED
   */
  readonly founding?: StoredState;
  /**
   * The size of each log file. Only whole files are removed, so smaller frees disk space sooner; larger needs fewer
   * files.
   * @default 16777216
   */
  readonly fileBytes?: number;
}

/** One element of the write queue. */
interface Item {
  readonly record?: LogRecord;
  /** A snapshot piece that must be in its file before `record` is written. */
  readonly chunk?: SnapshotChunk;
  /** Resolved when this item and all earlier items are durable. */
  readonly done?: PromiseWithResolvers<void>;
}

/** A store and what it held when it was opened. */
export interface OpenedStore {
  readonly store: RaftLogStore;
  /** The state with which to construct `Raft`. */
  readonly stored: StoredState;
  /** A message for the program's log, if damage from a crash was repaired. */
  readonly notice: string | undefined;
}

/** The disk of one member: its log, and the checkpoints of its state machine. */
export class RaftLogStore {
  #queue: Item[] = [];
  #work: Promise<void> | undefined;
  #failure: Error | undefined;
  /** Files that are being written or read. */
  readonly #busyFiles = new Set<string>();
  /** The checkpoint that is being sent to each member. */
  readonly #sent = new Map<MemberId, Checkpoint>();
  readonly #space: FreeSpace;

  private constructor(
    private readonly disk: Disk,
    private readonly log: LogFiles,
    private readonly metadata: LogMetadata,
  ) {
    this.#space = new FreeSpace(disk);
  }

  /**
   * Opens the store and takes ownership of `disk`. Throws DATA_LOSS, without changing anything, if data that was once
   * synced is damaged.
   */
  static async open(
    disk: Disk,
    { founding = NOTHING_STORED, fileBytes = 16 * MIB }: StoreOptions,
  ): Promise<OpenedStore> {
    let store: RaftLogStore | undefined;
    try {
      const { metadata, files, entries, lastGroup, notice } = await LogReader.read(disk);
      const isNew = files.length === 0;
      store = new RaftLogStore(disk, new LogFiles(disk, files, fileBytes), metadata);
      await store.log.resume(lastGroup);
      if (isNew) await store.write({ ...founding, sequence: 0, chunks: [] });
      await store.#removeUnneeded();
      await store.#space.refresh();
      const { ballot, base, partialSnapshot } = metadata;
      const stored = { ballot, base, entries, appliedIndex: store.checkpointIndex, partialSnapshot };
      return { store, stored: isNew ? founding : stored, notice };
    } catch (error) {
      await (store ?? disk).close();
      throw refusedByDisk(`opening ${disk.path}`, error);
    }
  }

  /** The last entry that the newest checkpoint has applied; 0 if there is none. */
  get checkpointIndex(): number {
    return this.metadata.checkpoint?.index ?? 0;
  }

  /**
   * Yields the newest checkpoint, whether saved here or received from another member; nothing if there is none. Throws
   * DATA_LOSS if it is damaged.
   */
  async *readCheckpoint(): AsyncGenerator<Uint8Array> {
    const { checkpoint } = this.metadata;
    if (checkpoint === undefined) return;
    const name = checkpointFile(checkpoint.id);
    this.#busyFiles.add(name);
    try {
      yield* readCheckpoint(this.disk, checkpoint);
    } finally {
      this.#busyFiles.delete(name);
    }
  }

  /**
   * Persists a write after all earlier writes, and resolves when it is durable. After a failure, all later writes fail
   * too and nothing is retried, so the member has to stop.
   */
  write({ ballot, chunks, base, entries }: Write): Promise<void> {
    const items: Item[] = [];
    if (ballot !== undefined) items.push({ record: { kind: "ballot", ballot } });
    for (const chunk of chunks) items.push({ record: recordOf(chunk), chunk });
    if (base !== undefined) items.push({ record: { kind: "base", base } });
    for (const entry of entries) items.push({ record: { kind: "entry", entry } });
    return this.#enqueue(items);
  }

  /**
   * Saves a checkpoint of the state after entry `index`. Once it resolves, the log up to there may be deleted. Throws
   * RESOURCE_EXHAUSTED if the disk is full; the previous checkpoint then stays valid, and the call may be retried.
   */
  async saveCheckpoint(index: number, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const id = `${index}-${crypto.randomUUID()}`;
    const name = checkpointFile(id);
    this.#busyFiles.add(name);
    try {
      const bytes = await this.#writeCheckpoint(name, chunks);
      await this.#enqueue([{ record: { kind: "checkpoint", checkpoint: { id, index, bytes } } }]);
    } finally {
      this.#busyFiles.delete(name);
    }
  }

  /**
   * Reads a piece of a checkpoint to send to another member; undefined if no checkpoint is suitable. The checkpoint's
   * file is kept until the log entries that follow it are compacted, since the member could then no longer catch up
   * from it.
   */
  async readPiece({ for: member, id, indexMin, offset }: SnapshotPieceRequest): Promise<SnapshotPiece | undefined> {
    const { base, checkpoint } = this.metadata;
    const chosen = id === undefined || id === checkpoint?.id ? checkpoint : this.#sent.get(member);
    if (chosen === undefined || (id !== undefined && chosen.id !== id)) return undefined;
    if (chosen.index < Math.max(indexMin, base.index)) return undefined;
    this.#sent.set(member, chosen);
    try {
      return await readPiece(this.disk, chosen, offset);
    } catch (error) {
      // The checkpoint was removed in the meantime.
      if (errorCode(error) === "ENOENT") return undefined;
      throw error;
    }
  }

  /** False while the disk is nearly full. */
  get hasHeadroom(): boolean {
    return this.#space.hasHeadroom(this.metadata.checkpoint?.bytes ?? 0);
  }

  /** Throws RESOURCE_EXHAUSTED while the disk is nearly full. Call it before accepting a client's write. */
  assertHeadroom(): void {
    this.#space.assertHeadroom(this.metadata.checkpoint?.bytes ?? 0);
  }

  /** Finishes pending writes and releases the folder. Must be called after a failure too. */
  async close(): Promise<void> {
    await this.#work;
    await this.log.close();
    await this.disk.close();
  }

  #enqueue(items: readonly Item[]): Promise<void> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    const done = Promise.withResolvers<void>();
    for (const item of items) this.#queue.push(item);
    this.#queue.push({ done });
    this.#work ??= this.#storeAll();
    return done.promise;
  }

  async #storeAll(): Promise<void> {
    try {
      while (this.#queue.length > 0) {
        await this.#storeGroup(this.#nextGroup());
        if (this.#queue.length === 0) await this.log.mark();
      }
    } catch (error) {
      this.#fail(error);
    }
    this.#work = undefined;
  }

  /** Returns the items for the next group. They stay in the queue until they are stored. */
  #nextGroup(): Item[] {
    let count = 0;
    for (let bytes = 0; count < this.#queue.length && bytes < this.log.groupBytesMax; count++) {
      const { record } = this.#queue[count]!;
      if (record !== undefined) bytes += sizeOfRecord(record);
    }
    return this.#queue.slice(0, count);
  }

  /** Writes and syncs one group. Items that are queued meanwhile share the next group and its sync. */
  async #storeGroup(items: readonly Item[]): Promise<void> {
    for (const { chunk } of items) if (chunk !== undefined) await writePiece(this.disk, chunk);
    const records = items.flatMap(({ record }) => record ?? []);
    const hasGrown = records.length > 0 && await this.log.append(records, this.metadata, this.hasHeadroom);
    if (hasGrown) await this.#space.refresh();
    for (const record of records) this.metadata.add(record);
    for (const { done } of this.#queue.splice(0, items.length)) done?.resolve();
    if (records.some(({ kind }) => FREEING.has(kind))) await this.#removeUnneeded();
  }

  async #writeCheckpoint(name: string, chunks: AsyncIterable<Uint8Array>): Promise<number> {
    const file = await this.disk.open(name);
    try {
      let bytes = 0;
      for await (const frame of checkpointFrames(chunks)) {
        await file.write(frame, bytes);
        bytes += frame.length;
        if (bytes % UNSYNCED_BYTES_MAX === 0) await this.#sync(file);
      }
      await this.#sync(file);
      return bytes;
    } catch (error) {
      await this.disk.remove(name);
      throw refusedByDisk(`saving the state machine in ${this.disk.path}`, error);
    } finally {
      await file.close();
    }
  }

  /**
   * Syncs a file and the folder. A failure stops the whole store, since the folder may have lost other files' names
   * too.
   */
  async #sync(file: DiskFile): Promise<void> {
    try {
      await file.sync();
      await this.disk.syncFolder();
    } catch (error) {
      throw this.#fail(error);
    }
  }

  /** Removes old log files, and checkpoints that nobody wants any more; also those that a crash has left. */
  async #removeUnneeded(): Promise<void> {
    const { base, checkpoint, partialSnapshot } = this.metadata;
    await this.log.forgetUpTo(base.index);
    for (const [member, { index }] of this.#sent) if (index < base.index) this.#sent.delete(member);
    const ids = [checkpoint?.id, partialSnapshot?.id, ...[...this.#sent.values()].map(({ id }) => id)];
    const needed = new Set(ids.filter((id) => id !== undefined).map(checkpointFile));
    for (const name of await this.disk.list()) {
      if (isCheckpointFile(name) && !needed.has(name) && !this.#busyFiles.has(name)) await this.disk.remove(name);
    }
  }

  #fail(error: unknown): Error {
    this.#failure ??= refusedByDisk(`writing to ${this.disk.path}`, error);
    for (const { done } of this.#queue.splice(0)) done?.reject(this.#failure);
    return this.#failure;
  }
}

/** The kinds of log records that can make older log files or checkpoints obsolete. */
const FREEING: ReadonlySet<LogRecord["kind"]> = new Set(["base", "checkpoint", "installed"]);

function recordOf({ snapshot, offset, data, isLast }: SnapshotChunk): LogRecord {
  const { id, index, term, configuration } = snapshot;
  const bytes = offset + data.length;
  if (!isLast) return { kind: "piece", id, bytes };
  return { kind: "installed", checkpoint: { id, index, bytes }, base: { index, term, configuration } };
}
