import { assert, CellError } from "../../base/mod.ts";
import { type Change, checkMemberId, type MemberId } from "../membership/mod.ts";
import type { Entry } from "./log_entry.ts";
import type { Leader } from "./leader.ts";
import { CHUNK_BYTES_MAX, READS_WAITING_MAX } from "./raft_limits.ts";
import { MemberState } from "./member_state.ts";
import type { Message } from "./raft_message.ts";
import { DEFAULTS, type RaftOptions } from "./options.ts";
import { hasWork, type Output } from "./driver_output.ts";
import { noLeader, RoleTransitions } from "./role_transitions.ts";
import type { SnapshotPiece } from "./snapshot.ts";
import { type RaftStatus, statusOf } from "./status.ts";
import { checkStoredState, type StoredState } from "./stored_state.ts";

/**
 * One member of a Raft group, as a state machine without I/O. After each batch of inputs, call `take` until it returns
 * undefined, and carry out each output. All times are from a monotonic clock, read afresh for each call.
 */
export class Raft {
  readonly #state: MemberState;
  readonly #roles: RoleTransitions;
  #hasFailed = false;

  /**
   * `random` gives numbers from 0 to below 1. Throws if the stored state is damaged.
   */
  constructor(id: MemberId, stored: StoredState, options: Partial<RaftOptions>, random: () => number, nowMs: number) {
    checkMemberId(id);
    checkStoredState(stored);
    this.#state = new MemberState(id, stored, { ...DEFAULTS, ...options }, random, nowMs);
    this.#roles = new RoleTransitions(this.#state, nowMs);
  }

  /** When `tick` should next be called. */
  get nextAtMs(): number {
    return this.#hasFailed ? Infinity : this.#roles.current.nextAtMs;
  }

  get isLeader(): boolean {
    return !this.#hasFailed && this.#roles.current.kind === "leader";
  }

  /** The current leader's id; undefined if there is none or it is unknown. */
  get leaderId(): MemberId | undefined {
    return this.#hasFailed ? undefined : this.#roles.current.leaderId;
  }

  /**
   * Every read that an earlier leader confirmed, and every command that it committed, began before this time. Undefined
   * unless this member leads. It lies up to an election timeout before the election, as far as the voters' clocks are true.
   */
  get unledSinceMs(): number | undefined {
    const role = this.#roles.current;
    return role.kind === "leader" ? role.unledSinceMs : undefined;
  }

  get term(): number {
    return this.#state.term;
  }

  /** The index of the last entry known to be committed. */
  get commitIndex(): number {
    return this.#state.commitIndex;
  }

  status(): RaftStatus {
    return statusOf(this.#state, this.#roles.current);
  }

  /**
   * Returns the entries after `index`, committed or not. They must still be in memory, as all entries after the last
   * saved state are.
   */
  entriesAfter(index: number): Entry[] {
    const { log } = this.#state;
    return log.slice(index + 1, log.lastIndex, Infinity);
  }

  /** Runs the heartbeats and timeouts that are due. */
  tick(nowMs: number): void {
    if (!this.#hasFailed) this.#roles.tick(nowMs);
  }

  /**
   * Processes a message from another member. Throws DATA_LOSS if this member's log and the leader's cannot belong to
   * the same group. The stored state is then unchanged, and the error should be reported to an operator.
   */
  step(message: Message, nowMs: number): void {
    if (!this.#hasFailed && message.to === this.#state.id) this.#roles.step(message, nowMs);
  }

  /**
   * Appends commands to the log and returns the index of the first. A command has succeeded when `take` returns its
   * entry as committed. If an entry of another term is committed at that index, the command was lost and may be
   * proposed again. Throws UNAVAILABLE unless this member leads, and RESOURCE_EXHAUSTED while too much is uncommitted.
   */
  propose(commands: readonly Uint8Array[]): number {
    return this.#leading("proposing").propose(commands);
  }

  /**
   * Starts a linearizable read, on any member. `take` returns `id` in `reads` once the state machine has every write
   * acknowledged before this call, or in `refusedReads`. One id may stand for many reads. Throws UNAVAILABLE without a
   * leader.
   */
  read(id: number): void {
    const role = this.#roles.current;
    if (role.kind === "candidate" || this.leaderId === undefined) throw noLeader("reading", undefined);
    const hasHeadroom = this.#state.applyQueue.readCount < READS_WAITING_MAX;
    if (hasHeadroom && (role.kind === "leader" ? role.reads.add({ from: undefined, id }) : role.reads.add(id))) return;
    const found = `${READS_WAITING_MAX} reads wait, which is the most`;
    throw new CellError("RESOURCE_EXHAUSTED", `reading: ${found}; try again later`, { retryable: true });
  }

  /**
   * Changes who the members are, if this member leads. `status` shows when it is done. Throws FAILED_PRECONDITION if
   * the change is not allowed, UNAVAILABLE without leadership or while another change is under way.
   */
  changeMembers(changes: readonly Change[]): void {
    this.#leading("changing the members").changes.start(changes);
  }

  /** Hands leadership to another voter, or gives up after an election time-out. */
  transferLeadership(to: MemberId, nowMs: number): void {
    this.#leading("handing over leadership").handover.start(to, nowMs);
  }

  /** Reports that write `sequence` and all earlier writes are durable. */
  onDurable(sequence: number, nowMs: number): void {
    if (this.#hasFailed) return;
    this.#state.onDurable(sequence);
    this.#roles.concludeElection(nowMs);
  }

  /**
   * Reports a failed write, and stops this member for good. The disk's content is now unknown, even if a later fsync
   * succeeds. The member may be restarted from the state on its disk.
   */
  onWriteFailed(): void {
    this.#hasFailed = true;
  }

  /** Reports that the state machine has applied the last batch of entries, up to `index`. */
  onApplied(index: number): void {
    this.#state.applyQueue.onApplied(index);
  }

  /** Reports that the state machine is durable up to `index`, so the log can be compacted. */
  onSaved(index: number, nowMs: number): void {
    const role = this.#roles.current;
    this.#state.compact(index, role.kind === "leader" ? role.peers.snapshotIndexMin(nowMs) : Infinity);
  }

  /** Supplies a snapshot piece that `take` requested. `piece` is undefined if it is not available now. */
  onSnapshotPiece(to: MemberId, piece: SnapshotPiece | undefined, nowMs: number): void {
    const byteCount = piece?.data.length ?? 0;
    assert(byteCount <= CHUNK_BYTES_MAX, `a piece of a snapshot has ${byteCount} bytes, at most ${CHUNK_BYTES_MAX}`);
    const role = this.#roles.current;
    if (role.kind === "leader") role.onSnapshotPiece(to, piece, nowMs);
  }

  /** Returns the work for the driver, or undefined if there is none. */
  take(nowMs: number): Output | undefined {
    if (this.#hasFailed) return undefined;
    const role = this.#roles.current;
    if (role.kind !== "candidate" && !role.flush(nowMs)) this.#roles.resign(nowMs);
    const { writes, log, outbox, applyQueue, commitIndex } = this.#state;
    const output = {
      write: writes.take(log, nowMs),
      messages: outbox.take(),
      // Apply only durable entries, so that after a crash the state machine is never ahead of the log.
      committed: applyQueue.take(log, Math.min(commitIndex, writes.durableIndex)),
      reads: applyQueue.takeReads(),
      refusedReads: this.#roles.takeRefusedReads(),
      pieceRequests: role.kind === "leader" ? role.takePieceRequests() : [],
    };
    return hasWork(output) ? output : undefined;
  }

  #leading(attempt: string): Leader {
    const role = this.#roles.current;
    if (role.kind === "leader" && !this.#hasFailed) return role;
    throw noLeader(attempt, this.leaderId);
  }
}
