import { MS, succeeds, toCellError } from "../../base/mod.ts";
import { encodeCommand, type KeyValueStore } from "../kv/mod.ts";
import {
  type Change,
  type Entry,
  foundingState,
  type Message,
  type Output,
  Raft,
  type RaftStatus,
  type SnapshotPiece,
  type SnapshotPieceRequest,
  type Write,
} from "../../raft/mod.ts";
import { RaftLogStore } from "../storage/mod.ts";
import { AppliedStore } from "./applied_store.ts";
import { CheckpointSaver } from "./checkpoint_saver.ts";
import { LeaseExpirer } from "./lease_expirer.ts";
import type { ReplicaOptions } from "./replica_options.ts";
import { copyStore, loadStore, restoreStore } from "./store_loader.ts";
import { ReadBatcher } from "./read_batcher.ts";
import { STORE_TAG, tagCommand } from "./command_origin_tag.ts";

/** The maximum time spent applying entries before yielding to the event loop. */
const TURN_MS_MAX = 5 * MS;
/**
 * Drives one member's Raft core, disk and key-value store. Inputs from one turn of the event loop are processed
 * together in the next.
 */
export class Replica {
  readonly #saver: CheckpointSaver;
  readonly #leases = new LeaseExpirer();
  readonly #reads: ReadBatcher;
  readonly #applied: AppliedStore;
  /**
   * The last log index at startup. No checkpoint is saved until that entry is applied, so that saving does not slow the
   * log's replay, which clients wait for.
   */
  readonly #firstSaveIndex: number;
  /** Reports finished writes to Raft in order, each after any snapshot that it completes has been loaded. */
  #reported: Promise<void> = Promise.resolve();
  #isAwake = false;
  #turnEndsAtMs = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #timerAtMs = Infinity;
  #hasEnded = false;

  private constructor(
    private readonly options: ReplicaOptions,
    private readonly files: RaftLogStore,
    private readonly raft: Raft,
    store: KeyValueStore,
  ) {
    this.#reads = new ReadBatcher((id) => raft.read(id));
    this.#saver = new CheckpointSaver(files, performance.now(), options.log);
    this.#applied = new AppliedStore(store, this.#saver, options.observer);
    this.#firstSaveIndex = raft.status().lastIndex;
    this.wake();
  }

  /** Opens the member's disk and loads its store. Throws DATA_LOSS if they are damaged; then nothing has changed. */
  static async open(options: ReplicaOptions): Promise<Replica> {
    const { member, disk, founding, log } = options;
    const isEmpty = founding === undefined || founding.restored !== undefined;
    const storeOptions = isEmpty ? {} : { founding: foundingState([member]) };
    const { store: files, stored, notice } = await RaftLogStore.open(disk, storeOptions);
    try {
      if (notice !== undefined) log(notice);
      const begun = founding?.restored === undefined ? stored : await restoreStore(files, member, founding.restored);
      const store = await loadStore(files);
      return new Replica(options, files, new Raft(member, begun, {}, Math.random, performance.now()), store);
    } catch (error) {
      await files.close();
      throw error;
    }
  }

  /** This member's current key-value store. The object is replaced when a snapshot is installed. */
  get store(): KeyValueStore {
    return this.#applied.store;
  }

  /**
   * Returns a copy of the store with the whole log applied, committed or not, for recovery after the majority is lost.
   * It may contain writes that were never acknowledged.
   */
  wholeStore(): Promise<KeyValueStore> {
    return copyStore(this.store, this.raft.entriesAfter(this.store.index));
  }

  get isLeader(): boolean {
    return this.raft.isLeader && !this.#hasEnded;
  }

  /** The current leader's id; undefined if there is none or it is unknown. */
  get leaderId(): string | undefined {
    return this.#hasEnded ? undefined : this.raft.leaderId;
  }

  get term(): number {
    return this.raft.term;
  }

  status(): RaftStatus {
    return this.raft.status();
  }

  /** False while the disk is nearly full. */
  get hasHeadroom(): boolean {
    return this.files.hasHeadroom;
  }

  /** Throws RESOURCE_EXHAUSTED while the disk is nearly full: a leader refuses clients' writes then. */
  assertHeadroom(): void {
    this.files.assertHeadroom();
  }

  receive(messages: readonly Message[]): void {
    this.#guard(() => {
      const now = performance.now();
      for (const message of messages) this.raft.step(message, now);
    });
    this.wake();
  }

  /** Appends a tagged command to the log, if this member leads and has room. Returns whether it did. */
  propose(data: Uint8Array): boolean {
    if (!this.isLeader) return false;
    // Raft refuses a proposal while leadership is being transferred, or while too much of the log is uncommitted.
    if (!succeeds(() => this.raft.propose([data]))) return false;
    this.wake();
    return true;
  }

  /**
   * Resolves to true once `store` has every write acknowledged before this call; to false if the read must be retried
   * because the leader is missing or has changed.
   */
  read(): Promise<boolean> {
    if (this.#hasEnded) return Promise.resolve(false);
    this.wake();
    return this.#reads.add();
  }

  /** Resolves all waiting reads to false, so that they are retried. */
  endReads(): void {
    this.#reads.endAll();
  }

  /**
   * Renews leases, and returns each TTL in milliseconds, or 0 for a lease that has ended. Undefined unless this member
   * leads.
   */
  async keepAlive(leases: readonly number[]): Promise<number[] | undefined> {
    const { term, isLeader } = this;
    if (!isLeader) return undefined;
    // Renew first, so that the leases do not expire during the read.
    this.#renew(leases);
    // A linearizable read proves that no newer leader is already timing these leases. It also makes a newly elected
    // leader apply its log, so that it knows all leases.
    if (!await this.read() || !this.isLeader || this.term !== term) return undefined;
    return this.#renew(leases);
  }

  /** How long a lease lives if nobody keeps it alive; undefined unless this member leads. */
  remainingMs(lease: number): number | undefined {
    return this.#leases.remainingMs(lease, performance.now());
  }

  /** See `Raft.changeMembers`. */
  changeMembers(changes: readonly Change[]): void {
    this.raft.changeMembers(changes);
    this.wake();
  }

  /** See `Raft.transferLeadership`. */
  transferLeadership(to: string): void {
    this.raft.transferLeadership(to, performance.now());
    this.wake();
  }

  /** Schedules the processing of pending inputs for the next turn of the event loop. */
  wake(): void {
    if (this.#isAwake || this.#hasEnded) return;
    this.#isAwake = true;
    setImmediate(this.#turn);
  }

  /** Stops the replica and closes its files. */
  async close(): Promise<void> {
    this.#stop();
    await this.#reported;
    await this.files.close();
  }

  readonly #turn = (): void => {
    this.#isAwake = false;
    this.#reads.onTurn();
    if (this.#hasEnded) return;
    this.#guard(() => {
      const now = performance.now();
      this.#turnEndsAtMs = now + TURN_MS_MAX;
      if (now >= this.raft.nextAtMs) this.raft.tick(now);
      for (let output; (output = this.raft.take(performance.now())) !== undefined;) this.#act(output);
      this.#endLeases(now);
      if (this.store.index >= this.#firstSaveIndex && this.#saver.isDue(this.store, now)) void this.#save();
      this.options.observer.onTurn(now);
      this.#arm();
    });
  };

  #act({ write, messages, committed, reads, refusedReads, pieceRequests }: Output): void {
    if (messages.length > 0) this.options.observer.send(messages);
    if (write !== undefined) this.#reported = this.#write(write, this.files.write(write), this.#reported);
    if (committed.length > 0) this.#apply(committed, 0);
    for (const id of reads) this.#reads.end(id, true);
    for (const id of refusedReads) this.#reads.end(id, false);
    for (const pieceRequest of pieceRequests) void this.#sendPiece(pieceRequest);
  }

  async #write({ sequence, chunks }: Write, isStored: Promise<void>, before: Promise<void>): Promise<void> {
    try {
      await isStored;
      await before;
      const last = chunks.find(({ isLast }) => isLast);
      if (last !== undefined) {
        this.#applied.store = await loadStore(this.files);
        this.options.observer.onSnapshot(last.snapshot.term);
      }
      if (this.#hasEnded) return;
      this.raft.onDurable(sequence, performance.now());
      this.wake();
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Applies entries from `start` on, and the rest in later turns if they are many. */
  #apply(entries: readonly Entry[], start: number): void {
    const next = this.#applied.apply(entries, start, this.#turnEndsAtMs);
    if (next === entries.length) this.raft.onApplied(entries.at(-1)!.index);
    else setImmediate(() => this.#guard(() => this.#applyLater(entries, next)));
  }

  #applyLater(entries: readonly Entry[], start: number): void {
    if (this.#hasEnded) return;
    this.#turnEndsAtMs = performance.now() + TURN_MS_MAX;
    this.#apply(entries, start);
    this.wake();
  }

  #renew(leases: readonly number[]): number[] {
    const now = performance.now();
    return leases.map((lease) => this.#leases.keepAlive(lease, now) ?? 0);
  }

  /** If this member is the leader, proposes a command that ends the expired leases. */
  #endLeases(now: number): void {
    const leases = this.#leases.follow(this.isLeader ? this.term : undefined, this.store, now, this.raft.unledSinceMs);
    if (leases.length === 0) return;
    this.propose(tagCommand(STORE_TAG, encodeCommand({ caller: "", action: { kind: "end_leases", leases } })));
  }

  async #save(): Promise<void> {
    const index = await this.#saver.save(this.store);
    if (index === undefined || this.#hasEnded) return;
    this.raft.onSaved(index, performance.now());
    this.wake();
  }

  /**
   * Reads a snapshot piece for another member: from the last checkpoint if that is recent enough, otherwise from a new
   * checkpoint.
   */
  async #sendPiece(pieceRequest: SnapshotPieceRequest): Promise<void> {
    let piece: SnapshotPiece | undefined;
    try {
      piece = await this.files.readPiece(pieceRequest);
      if (piece === undefined && pieceRequest.id === undefined) {
        await this.#save();
        piece = await this.files.readPiece(pieceRequest);
      }
    } catch (error) {
      this.options.log(`warn: sending the store to ${pieceRequest.for}: ${toCellError(error).message}`);
    }
    if (this.#hasEnded) return;
    this.raft.onSnapshotPiece(pieceRequest.for, piece, performance.now());
    this.wake();
  }

  /** Sets the single timer to the earliest deadline. It is never postponed; firing early is harmless. */
  #arm(): void {
    const nextAtMs = Math.min(this.raft.nextAtMs, this.#leases.nextAtMs);
    if (nextAtMs >= this.#timerAtMs) return;
    clearTimeout(this.#timer);
    this.#timerAtMs = nextAtMs;
    this.#timer = setTimeout(() => {
      this.#timerAtMs = Infinity;
      this.wake();
    }, Math.max(0, Math.ceil(nextAtMs - performance.now())));
  }

  #guard(act: () => void): void {
    try {
      act();
    } catch (error) {
      this.#fail(error);
    }
  }

  #fail(error: unknown): void {
    if (this.#hasEnded) return;
    this.raft.onWriteFailed();
    this.#stop();
    this.options.observer.onFailure(toCellError(error, "INTERNAL"));
  }

  #stop(): void {
    this.#hasEnded = true;
    clearTimeout(this.#timer);
    this.#reads.endAll();
  }
}
