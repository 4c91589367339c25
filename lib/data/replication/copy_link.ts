import { backoffMs, CellError, hasReason, MINUTE, MS, Notifier, SECOND, toCellError } from "../../base/mod.ts";
import type { Capture, ChangeReader, UnprotectedFile } from "../capture/mod.ts";
import { type Change, encodeChanges, type FileTable } from "../changes/mod.ts";
import type { OwnerRecord, Progress } from "./owner_record.ts";
import { PIECE_BYTES, Pipeline } from "./pipeline.ts";
import type { CopyPeer, ReplicaPorts, SessionHeader } from "./ports.ts";
import type { RecentBatches } from "./recent_batches.ts";
import { isUnrecorded } from "./recorded_spans.ts";
import { type BatchCounters, isUnsent } from "./sent_log.ts";

/** A follower that needs longer than this for a batch, or is silent this long, is removed from the in-sync set. */
export const SLOW_MS = 2 * SECOND;
/** The heartbeat interval of an idle link. A follower suspects an owner that is silent for the shortest lease. */
const HEARTBEAT_MS = 1500 * MS;
/** The longest heartbeat interval of a working owner, which is that of the previous release. */
export const HEARTBEAT_MS_MAX = 4 * SECOND;
/** The maximum time that a write waits for a copy that makes no progress. */
export const SYNC_MS_MAX = 10 * SECOND;
/** The maximum time that a write waits for a read of the owner's folder that makes no progress. */
const STALLED_READ_MS_MAX = 1 * MINUTE;
/**
 * How long a batch that deletes files is held back, to detect an `rm -r` of the whole data folder before it reaches the
 * copies. The delay repeats, up to a limit, while each one brings many more deletions.
 */
const REMOVAL_DELAY_MS = 20 * MS;
const MASS_REMOVALS = 16;
const REMOVAL_MS_MAX = 5 * SECOND;
const RETRY_MS_MIN = 100 * MS;
const RETRY_MS_MAX = 2 * SECOND;
/** The checksum of a heartbeat, and of each piece of a batch but the last. */
const NO_CHECKSUM = "";

/** The part of `Owner` that a `CopyLink` uses. */
export interface LinkOwner {
  readonly ports: ReplicaPorts;
  readonly capture: Capture;
  readonly header: Omit<SessionHeader, "session">;
  readonly record: OwnerRecord;
  readonly counters: BatchCounters;
  readonly recentBatches: RecentBatches;
  /** The most recently issued ticket, which numbers a request to sync. */
  readonly ticket: number;
  isInSync(id: string): boolean;
  /** Called when the copy `id` has every write from before the sync request with the number `ticket`. */
  onSynced(id: string, ticket: number): void;
  onLaterEpoch(): void;
  /** Resolves when changes may be sent to a follower. */
  beforeChanges(): Promise<void>;
}

interface Session {
  readonly id: string;
  readonly reader: ChangeReader;
  readonly pipeline: Pipeline;
  /** The number of batches that were begun. */
  batches: number;
}

/** Keeps one follower equal to the owner's folder. After any failure it begins a new session. */
export class CopyLink {
  /** The id of the follower's copy, once it has answered. */
  id: string | undefined;
  /** The error that ended the last session. It is cleared after a successful batch. */
  error: string | undefined;
  /** Whether `error` is that of a full disk on the follower. */
  isFull = false;
  /** The number of sessions that have failed since the last successful batch. */
  failures = 0;
  answeredAtMs = -Infinity;
  /** The follower's files after its last batch; undefined if a later batch may have changed them. */
  copied: FileTable | undefined;
  /** The last batch that the follower has stored in this session. */
  stored: Progress | undefined;
  /** The files that the follower's last batch has left out. */
  lacking: readonly UnprotectedFile[] = [];
  /** Why the owner's own folder could not be read. It is cleared after a successful batch. */
  readError: string | undefined;
  /**
   * The number of the last sync request (ticket) that the follower has confirmed in this session, or 0 before its first
   * batch.
   */
  #synced = 0;
  /** When the owner began to wait for the follower's answer to the oldest batch in flight. */
  #owesSinceMs: number | undefined;
  #lastBatchMs = Infinity;
  #progressUntilMs = -Infinity;
  /** When the read of the owner's own folder last advanced; undefined unless the link waits for one. */
  #readAtMs: number | undefined;
  /** Whether an open session has failed since the last successful batch. */
  #hasFailedBatch = false;
  #toldInSync = false;
  #reader: ChangeReader | undefined;
  #isClosed = false;
  readonly #woken = new Notifier();
  readonly #closed = new Notifier();

  constructor(readonly node: string, private readonly owner: LinkOwner) {
    void this.#run();
  }

  /** How long the follower has kept the owner waiting. */
  get lagMs(): number {
    return this.#owesSinceMs === undefined ? 0 : this.#nowMs() - this.#owesSinceMs;
  }

  /** Whether the follower is failing or not answering. A follower that is receiving a long batch does not count. */
  get isSilent(): boolean {
    return this.lagMs >= SLOW_MS && this.#nowMs() - this.answeredAtMs >= SLOW_MS;
  }

  /** Whether the follower keeps the owner waiting because it fails to store a batch. It may still answer each piece. */
  get isFailing(): boolean {
    return this.#hasFailedBatch && this.lagMs >= SLOW_MS;
  }

  /**
   * Whether the read of a batch advances, or the follower has recently accepted a piece of a large one. False after a
   * failed batch, since the follower's disk may be full.
   */
  get isProgressing(): boolean {
    if (this.#hasFailedBatch || this.isReadStalled) return false;
    return this.#readAtMs !== undefined || this.#nowMs() < this.#progressUntilMs;
  }

  /** Whether the read of the owner's own folder hangs. */
  get isReadStalled(): boolean {
    return this.#readAtMs !== undefined && this.#nowMs() - this.#readAtMs >= STALLED_READ_MS_MAX;
  }

  /** Whether the follower has caught up far enough that writes can wait for it. */
  get hasCaughtUp(): boolean {
    const isQuick = this.#synced === this.owner.ticket || this.#lastBatchMs < SLOW_MS / 2;
    return this.#synced > 0 && isQuick && this.lagMs < SLOW_MS / 2;
  }

  /** The block hashes of the follower's files, or undefined unless it has confirmed the owner's latest sync request. */
  get table(): FileTable | undefined {
    return this.#synced === this.owner.ticket ? this.#reader?.table : undefined;
  }

  /**
   * Wakes the loop that sends changes to the follower. Call it for each sync request, and periodically for heartbeats.
   */
  wake(): void {
    this.#woken.notify();
  }

  close(): void {
    this.#isClosed = true;
    this.#woken.notify();
    this.#closed.notify();
  }

  async #run(): Promise<void> {
    while (!this.#isClosed) {
      try {
        await this.#runSession();
      } catch (error) {
        this.error = toCellError(error).message;
        this.isFull = hasReason(error, "disk-full");
        this.#synced = 0;
        this.failures++;
        await this.owner.ports.clock.wait(backoffMs(this.failures, RETRY_MS_MIN, RETRY_MS_MAX), this.#closed, 0);
      }
    }
    this.#reader?.[Symbol.dispose]();
  }

  async #runSession(): Promise<void> {
    const { owner } = this;
    const session = owner.ports.randomId();
    const owedSinceMs = this.#owesSinceMs;
    this.#owesSinceMs ??= this.#nowMs();
    const peer = owner.ports.peer(this.node);
    await this.#keepUnsentWrites(peer);
    if (this.#isClosed) return;
    const similar = this.#reader?.table ?? owner.capture.known;
    const { id, table } = await peer.open({ ...owner.header, session }, similar).catch((error: unknown) => {
      if (toCellError(error).code === "ABORTED") owner.onLaterEpoch();
      throw error;
    });
    if (this.#isClosed) return;
    this.id = id;
    // Do not reset the lag when a session opens. A follower with a full disk opens every session but finishes no batch.
    this.#owesSinceMs = owedSinceMs;
    this.copied = undefined;
    this.stored = undefined;
    const reader = owner.capture.reader(table, { refusesMixtures: true });
    const previousReader = this.#reader;
    this.#reader = reader;
    previousReader?.[Symbol.dispose]();
    const pipeline = new Pipeline(peer, owner.ports.clock, this.#woken);
    try {
      await this.#sendBatches({ id: session, reader, pipeline, batches: 0 });
    } catch (error) {
      this.#hasFailedBatch = true;
      throw error;
    } finally {
      await pipeline.drain();
      // The follower has answered all. Do not count an error in reading the owner's folder as its lag.
      this.#owesSinceMs = undefined;
    }
  }

  async #sendBatches(session: Session): Promise<void> {
    const { owner } = this;
    const { pipeline } = session;
    let readTicket = 0;
    for (;;) {
      const seen = this.#woken.count;
      await pipeline.room();
      if (this.#isClosed) return;
      const isHeartbeatDue = pipeline.isEmpty && this.#needsHeartbeat();
      if (readTicket < owner.ticket || isHeartbeatDue) {
        readTicket = owner.ticket;
        await this.#sendBatch(session, isHeartbeatDue);
      } else await this.#woken.after(seen);
    }
  }

  /** Whether the follower has yet to learn that it has joined or left the in-sync set, or has not answered for long. */
  #needsHeartbeat(): boolean {
    return this.#toldInSync !== this.owner.isInSync(this.id!) || this.#nowMs() - this.answeredAtMs >= HEARTBEAT_MS;
  }

  /** Keeps this owner from overwriting writes that its disk has lost. Throws if they come from a later owner. */
  async #keepUnsentWrites(peer: CopyPeer): Promise<void> {
    const { header, recentBatches, ports: { disk } } = this.owner;
    const point = await peer.point();
    if (this.#isClosed || point?.history !== header.history) return;
    const isLost = recentBatches.isUnsent(this.node, point) || isUnsent(disk.sent, point) ||
      isUnrecorded(this.owner.record, point);
    if (!isLost) {
      // Note the position again, so that the batches which a full follower refuses do not evict it.
      return recentBatches.add(this.node, point);
    }
    if (point.epoch <= header.epoch && point.checksum !== "") return await peer.keepHistory(point.checksum);
    this.owner.onLaterEpoch();
    throw new CellError("ABORTED", "its copy has a later owner");
  }

  /** Reads a batch and sends it. Waits for the follower's answer only to a heartbeat. */
  async #sendBatch(session: Session, isHeartbeatDue: boolean): Promise<void> {
    const { owner } = this;
    const { reader, pipeline } = session;
    const ticket = owner.ticket;
    const beganAtMs = this.#nowMs();
    const batch = ++session.batches;
    const { counter, log } = owner.counters.next(owner.record, ticket);
    const pieces: Uint8Array[] = [];
    let bytes = 0;
    let hasChanges = batch === 1;
    const send = async (checksum: string): Promise<void> => {
      const endsBatch = checksum !== NO_CHECKSUM;
      if (hasChanges) await owner.beforeChanges();
      if (endsBatch && !this.#isClosed) await log();
      await pipeline.room();
      if (this.#isClosed) throw new CellError("CANCELLED", "the link is closed");
      this.#owesSinceMs ??= this.#nowMs();
      this.#toldInSync = owner.isInSync(this.id!);
      if (endsBatch) owner.recentBatches.add(this.node, { epoch: owner.header.epoch, counter, checksum });
      const changes = Buffer.concat(pieces.splice(0));
      bytes = 0;
      pipeline.send({ session: session.id, changes, counter, checksum, isInSync: this.#toldInSync }, () => {
        const nowMs = this.#nowMs();
        this.answeredAtMs = nowMs;
        // After the last piece the follower syncs and applies the whole batch, so a long batch gets more time.
        if (hasChanges && !endsBatch) this.#progressUntilMs = nowMs + SYNC_MS_MAX + (nowMs - beganAtMs);
      });
    };
    this.copied = undefined;
    for (let reads = 1;; reads++) {
      let removals = 0;
      for await (const changes of this.#read(reader)) {
        const piece = encodeChanges(changes);
        pieces.push(piece);
        bytes += piece.length;
        hasChanges = true;
        removals += changes.filter(({ kind }) => kind === "remove").length;
        if (bytes >= PIECE_BYTES) await send(NO_CHECKSUM);
      }
      if (removals > 0) await this.#assertFolderStays();
      // If files were deleted, read the folder again to see whether more are being deleted, as by `rm -r`.
      const mayBeRemovingAll = reads === 1 ? removals > 0 : removals >= MASS_REMOVALS;
      if (!mayBeRemovingAll || this.#nowMs() - beganAtMs >= REMOVAL_MS_MAX) break;
    }
    if (hasChanges) await send(reader.table.checksum);
    else if (isHeartbeatDue) {
      this.copied = reader.table;
      await send(NO_CHECKSUM);
      await pipeline.drain();
    }
    const { sent } = pipeline;
    const { lacking } = reader;
    pipeline.endBatch(() => {
      if (hasChanges) this.stored = { epoch: owner.header.epoch, counter };
      if (batch === session.batches) this.copied = reader.table;
      // The follower owes a further answer only if a later batch is in flight.
      this.#owesSinceMs = pipeline.sent > sent ? this.#nowMs() : undefined;
      this.lacking = lacking;
      this.#onDurable(ticket, beganAtMs);
    });
  }

  /** Reads a batch, which counts as progress. A new agent may compare files for long without finding a change. */
  async *#read(reader: ChangeReader): AsyncGenerator<readonly Change[], void, void> {
    let sinceMs = this.#nowMs();
    const endReading = (): void => {
      // The follower gets back the time that the reading has taken from it.
      const untilMs = this.#nowMs() + Math.min(SYNC_MS_MAX, this.#nowMs() - sinceMs);
      this.#readAtMs = undefined;
      this.#progressUntilMs = Math.max(this.#progressUntilMs, untilMs);
    };
    this.#readAtMs = sinceMs;
    try {
      for await (const changes of reader.read(() => this.#readAtMs = this.#nowMs())) {
        endReading();
        yield changes;
        sinceMs = this.#nowMs();
        this.#readAtMs = sinceMs;
      }
    } catch (error) {
      this.readError = toCellError(error).message;
      throw error;
    } finally {
      endReading();
    }
  }

  #onDurable(ticket: number, beganAtMs: number): void {
    this.#hasFailedBatch = false;
    this.#synced = ticket;
    this.#lastBatchMs = this.#nowMs() - beganAtMs;
    this.failures = 0;
    this.error = this.readError = undefined;
    this.isFull = false;
    this.#progressUntilMs = Math.min(this.#progressUntilMs, this.#nowMs() + SYNC_MS_MAX);
    this.owner.onSynced(this.id!, ticket);
  }

  /**
   * Throws if the owner's folder is being deleted, so that `rm -r` does not reach the copies. Such a command removes
   * the copy's id shortly before or after the files.
   */
  async #assertFolderStays(): Promise<void> {
    const { clock, disk } = this.owner.ports;
    await clock.wait(REMOVAL_DELAY_MS, this.#closed, 0);
    if (!disk.isIntact()) throw new CellError("DATA_LOSS", "the owner's folder is gone");
  }

  #nowMs(): number {
    return this.owner.ports.clock.steadyMs();
  }
}
