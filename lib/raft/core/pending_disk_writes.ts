import type { MemberId } from "../membership/mod.ts";
import type { Entry } from "./log_entry.ts";
import { WRITES_IN_FLIGHT_MAX } from "./raft_limits.ts";
import type { Log } from "./log.ts";
import type { Base, SnapshotChunk } from "./snapshot.ts";

/** A member's current term and vote. They must be durable, or the member could vote twice. */
export interface Ballot {
  readonly term: number;
  /** The candidate that the member voted for in this term; undefined if it has not voted. */
  readonly votedFor: MemberId | undefined;
}

/**
 * A batch of state for the driver to persist, in the order of the fields. An undefined or empty field means no change.
 */
export interface Write {
  /** The write's number, starting at 1. Writes must be made in this order; one fsync may cover many. */
  readonly sequence: number;
  readonly ballot: Ballot | undefined;
  /**
   * Pieces of a snapshot, each at its offset; one at offset 0 begins a new file. After the last piece the snapshot
   * replaces the state machine, the log and its base.
   */
  readonly chunks: readonly SnapshotChunk[];
  /** The log's new base: entries up to there may be deleted. */
  readonly base: Base | undefined;
  /** Entries that replace the stored log from the first entry's index on. */
  readonly entries: readonly Entry[];
}

interface InFlight {
  readonly sequence: number;
  readonly sinceMs: number;
  /** The last log index that this write covers, lowered if the log is truncated meanwhile. */
  lastIndex: number;
}

/** Tracks which state is waiting to be written, is being written, or is durable. */
export class PendingDiskWrites {
  #ballot: Ballot | undefined;
  #base: Base | undefined;
  #chunks: SnapshotChunk[] = [];
  /** The first entry that is in no write yet. */
  #firstIndex = Infinity;
  #takenSequence = 0;
  #durableSequence = 0;
  #ballotSequence = 0;
  readonly #inFlight: InFlight[] = [];

  constructor(
    /** The highest log index that is on this member's disk. */
    public durableIndex: number,
  ) {}

  /** The sequence number of the write that makes all changes so far durable. */
  get latestSequence(): number {
    return this.#hasUnwritten ? this.#takenSequence + 1 : this.#takenSequence;
  }

  /** The sequence number of the write that makes the current term and vote durable. */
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
   * Records that the log was replaced from `index` on. Writes in flight carry the old entries, possibly with the same
   * index and term as new entries, so they no longer count as making that part durable.
   */
  invalidateFrom(index: number): void {
    this.durableIndex = Math.min(this.durableIndex, index - 1);
    for (const write of this.#inFlight) write.lastIndex = Math.min(write.lastIndex, index - 1);
  }

  /**
   * Returns a write with all changes since the last call; undefined if there are none, or too many writes are in
   * flight.
   */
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

  /** Records that write `sequence` and all earlier writes are durable. */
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
