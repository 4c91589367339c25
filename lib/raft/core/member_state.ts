import { CellError } from "../../base/mod.ts";
import type { MemberId } from "../membership/mod.ts";
import { ApplyQueue } from "./apply_queue.ts";
import { ConfigurationHistory } from "./configuration_history.ts";
import type { Entry, EntryKind } from "./log_entry.ts";
import { Log } from "./log.ts";
import { KEPT_FOR_SNAPSHOT_FACTOR, STALLED_DISK_ELECTIONS } from "./raft_limits.ts";
import type { RaftOptions } from "./options.ts";
import { RaftOutbox } from "./raft_outbox.ts";
import type { Base, PartialSnapshot, Snapshot } from "./snapshot.ts";
import type { StoredState } from "./stored_state.ts";
import { type Ballot, PendingDiskWrites } from "./pending_disk_writes.ts";

/** The state of a Raft member that persists across its roles. The roles change it only through these methods. */
export class MemberState {
  readonly log: Log;
  readonly configurations: ConfigurationHistory;
  readonly writes: PendingDiskWrites;
  readonly outbox: RaftOutbox;
  readonly applyQueue: ApplyQueue;
  /** The index of the last entry known to be committed. */
  commitIndex: number;
  /**
   * When a leader was last heard. The member ignores candidates for an election timeout after that, even in a new role
   * or term.
   */
  leaderHeardAtMs: number;
  /** The leader that was heard then, and its term. */
  lastLeader: { readonly id: MemberId; readonly term: number } | undefined;
  /** The snapshot that is being received from a leader. */
  partialSnapshot: PartialSnapshot | undefined;
  #ballot: Ballot;

  constructor(
    readonly id: MemberId,
    stored: StoredState,
    readonly options: RaftOptions,
    readonly random: () => number,
    nowMs: number,
  ) {
    this.log = new Log(stored.base, stored.entries);
    this.configurations = new ConfigurationHistory(stored.base, stored.entries);
    this.writes = new PendingDiskWrites(this.log.lastIndex);
    this.outbox = new RaftOutbox(this.writes);
    this.applyQueue = new ApplyQueue(stored.appliedIndex);
    this.commitIndex = stored.appliedIndex;
    this.partialSnapshot = stored.partialSnapshot;
    this.#ballot = stored.ballot;
    // Before a restart, this member may have just heard a leader, so it ignores candidates for one more timeout.
    this.leaderHeardAtMs = nowMs;
  }

  get term(): number {
    return this.#ballot.term;
  }

  get votedFor(): MemberId | undefined {
    return this.#ballot.votedFor;
  }

  /** Whether this member is the only voter. */
  get isSoleVoter(): boolean {
    const { voters, outgoing } = this.configurations.current;
    return outgoing.length === 0 && voters.length === 1 && voters[0] === this.id;
  }

  /** Whether an entry of the current term is committed. Only then does a leader know the true commit index. */
  get hasCommittedInTerm(): boolean {
    return this.log.termAt(this.commitIndex) === this.term;
  }

  /** Enters a term, or votes in this one. */
  setBallot(term: number, votedFor: MemberId | undefined): void {
    this.#ballot = { term, votedFor };
    this.writes.addBallot(this.#ballot);
  }

  /** Returns a randomized election timeout. */
  drawTimeoutMs(): number {
    return this.options.electionTimeoutMs * (1 + this.random());
  }

  /** Whether the disk has not finished a write for so long that this member should not lead. */
  isDiskStalled(nowMs: number): boolean {
    const waitedMs = nowMs - this.writes.waitingSinceMs;
    return !this.isSoleVoter && waitedMs > STALLED_DISK_ELECTIONS * this.options.electionTimeoutMs;
  }

  /** Appends a new entry in the current term. Only a leader calls this. */
  propose(kind: EntryKind, data: Uint8Array): Entry {
    const entry = { index: this.log.lastIndex + 1, term: this.term, kind, data };
    this.append(entry);
    return entry;
  }

  append(entry: Entry): void {
    this.configurations.append(entry);
    this.log.append(entry);
    this.writes.addEntriesFrom(entry.index);
  }

  /** Removes the entries from `index` on, because they conflict with the leader's log. */
  truncate(index: number): void {
    this.log.truncate(index);
    this.configurations.truncate(index);
    this.writes.invalidateFrom(index);
  }

  /** Learns that everything up to `index` is committed. Throws DATA_LOSS if this member does not have it. */
  commitTo(index: number): void {
    if (index <= this.commitIndex) return;
    if (index > this.log.lastIndex) {
      const found = `entries up to ${index} are committed, and this member has acknowledged them`;
      const advice = "Its log was damaged or put back to an older state: remove the member, and add it with a new id.";
      throw new CellError(
        "DATA_LOSS",
        `following the leader: ${found}, but its log ends at ${this.log.lastIndex}. ${advice}`,
      );
    }
    this.commitIndex = index;
  }

  /** Records that write `sequence` and all earlier writes are durable. */
  onDurable(sequence: number): void {
    this.writes.onDurable(sequence);
    this.outbox.release();
    const { index } = this.log.base;
    if (this.writes.durableIndex >= index) this.applyQueue.onInstalled(index);
  }

  /** Installs a snapshot, which replaces the whole log. */
  install({ index, term, configuration }: Snapshot): void {
    const base = { index, term, configuration };
    this.writes.invalidateFrom(this.commitIndex + 1);
    this.writes.addBase(base);
    this.log.reset({ index, term });
    this.configurations.reset(base);
    this.commitIndex = index;
    this.applyQueue.skipTo(index);
  }

  /**
   * Drops entries that the state machine has saved, but keeps `logBytesKept` of them for lagging members. Entries after
   * `neededAfter` are kept longer, because a snapshot of that index is being sent.
   */
  compact(savedIndex: number, neededAfter: number): void {
    const { log, options: { logBytesKept } } = this;
    const max = Math.min(savedIndex, this.applyQueue.appliedIndex, this.writes.durableIndex);
    const spared = log.indexToKeep(logBytesKept, Math.min(max, neededAfter));
    const index = Math.max(spared, log.indexToKeep(logBytesKept * KEPT_FOR_SNAPSHOT_FACTOR, max));
    if (index <= log.base.index) return;
    this.writes.addBase(this.describe(index)!);
    this.configurations.compact(index);
    log.compact(index);
  }

  /**
   * Returns the term of the log entry at `index` and the group's members at that entry. Undefined if the entry is not
   * committed or not in the log.
   */
  describe(index: number): Base | undefined {
    const term = this.log.termAt(index);
    if (term === undefined || index > this.commitIndex) return undefined;
    return { index, term, configuration: this.configurations.at(index) };
  }
}
