import type { MemberId } from "../membership/mod.ts";
import type { Entry } from "./log_entry.ts";
import { WRITES_IN_FLIGHT_MAX } from "./raft_limits.ts";
import type { Log } from "./log.ts";
import type { Base, SnapshotChunk } from "./snapshot.ts";

/** A member must never forget this, or it could vote twice. */
export interface Ballot {
  readonly term: number;
  /** Undefined if the member has not voted in this term. */
  readonly votedFor: MemberId | undefined;
}

/**
 * The driver makes this durable, in the order of the parts. Parts that are undefined or empty stay as they are.
 */
export interface Write {
  /** Counts from 1. Writes are made in this order; one fsync may cover many. */
  readonly sequence: number;
  readonly ballot: Ballot | undefined;
  /**
   * Pieces of a snapshot, each at its offset; one at offset 0 begins a new file. After the last piece the snapshot
   * replaces the state machine, the log and its base.
   */
  readonly chunks: readonly SnapshotChunk[];
  /** The log's new base: entries up to there may be deleted. */
  readonly base: Base | undefined;
  /** They replace everything in the log from the first of them on. */
  readonly entries: readonly Entry[];
}

interface InFlight {
  readonly sequence: number;
  readonly sinceMs: number;
  /** The end of the log in this write, as far as it is still the same log. */
  lastIndex: number;
}

/** Everything that has to reach the disk, is on its way there, or has arrived. */
export class PendingDiskWrites {
  /** The log up to here is on this member's disk. */
  durableIndex: number;
  #ballot: Ballot | undefined;
  #base: Base | undefined;
  #chunks: SnapshotChunk[] = [];
  /** The first entry that is in no write yet. */
  #firstIndex = Infinity;
  #takenSequence = 0;
  #durableSequence = 0;
  #ballotSequence = 0;
  readonly #inFlight: InFlight[] = [];

  constructor(durableIndex: number) {
    this.durableIndex = durableIndex;
  }

  /** The write after which everything up to now is durable. */
  get latestSequence(): number {
    return this.#hasUnwritten ? this.#takenSequence + 1 : this.#takenSequence;
  }

  /** The write after which the term and the vote are durable. */
  get ballotSequence(): number {
    return this.#ballotSequence;
  }

  /** When the oldest write began that is not done; Infinity if there is none. */
  get waitingSinceMs(): number {
    return this.#inFlight[0]?.sinceMs ?? Infinity;
  }

  isDurable(sequence: number): boolean {
    return sequence <= this.#durableSequence;
  }

  addBallot(ballot: Ballot): void {
    this.#ballot = ballot;
    this.#ballotSequence = this.#takenSequence + 1;
  }

  addBase(base: Base): void {
    this.#base = base;
  }

  addChunk(chunk: SnapshotChunk): void {
    this.#chunks.push(chunk);
  }

  addEntriesFrom(index: number): void {
    this.#firstIndex = Math.min(this.#firstIndex, index);
  }

  /**
   * The log has changed from `index` on. Writes that are on their way carry entries that are no longer meant, perhaps
   * with the same index and term as new ones: they say nothing about the log from there on.
   */
  invalidateFrom(index: number): void {
    this.durableIndex = Math.min(this.durableIndex, index - 1);
    for (const write of this.#inFlight) write.lastIndex = Math.min(write.lastIndex, index - 1);
  }

  /** Everything that was added since the last time; undefined if that is nothing, or enough is on its way. */
  take(log: Log, nowMs: number): Write | undefined {
    if (!this.#hasUnwritten || this.#inFlight.length >= WRITES_IN_FLIGHT_MAX) return undefined;
    const { lastIndex } = log;
    const first = Math.max(this.#firstIndex, log.base.index + 1);
    const write = {
      sequence: ++this.#takenSequence,
      ballot: this.#ballot,
      chunks: this.#chunks,
      base: this.#base,
      entries: first <= lastIndex ? log.slice(first, lastIndex, Infinity) : [],
    };
    this.#inFlight.push({ sequence: write.sequence, sinceMs: nowMs, lastIndex });
    this.#ballot = undefined;
    this.#base = undefined;
    this.#chunks = [];
    this.#firstIndex = Infinity;
    return write;
  }

  /** This write and all before it are done. */
  onDurable(sequence: number): void {
    while (this.#inFlight.length > 0 && this.#inFlight[0]!.sequence <= sequence) {
      const write = this.#inFlight.shift()!;
      this.#durableSequence = write.sequence;
      this.durableIndex = Math.max(this.durableIndex, write.lastIndex);
    }
  }

  get #hasUnwritten(): boolean {
    return this.#firstIndex !== Infinity || this.#ballot !== undefined || this.#base !== undefined ||
      this.#chunks.length > 0;
  }
}
