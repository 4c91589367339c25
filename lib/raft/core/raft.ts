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
 * One member of a group that agrees on a log. Inputs change it, and `take` gives what is to be done: call it after each
 * batch of inputs, until it gives undefined. Times are of a clock that never goes back, read anew for each call.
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

  /** When `tick` wants to be called. */
  get nextAtMs(): number {
    return this.#hasFailed ? Infinity : this.#roles.current.nextAtMs;
  }

  get isLeader(): boolean {
    return !this.#hasFailed && this.#roles.current.kind === "leader";
  }

  /** Undefined while there is none, or none is known. */
  get leaderId(): MemberId | undefined {
    return this.#hasFailed ? undefined : this.#roles.current.leaderId;
  }

  get term(): number {
    return this.#state.term;
  }

  /** Everything up to here is decided for ever. */
  get commitIndex(): number {
    return this.#state.commitIndex;
  }

  status(): RaftStatus {
    return statusOf(this.#state, this.#roles.current);
  }

  /** The entries behind `index`, decided or not. They have to be held: those behind the last saved state are. */
  entriesAfter(index: number): Entry[] {
    const { log } = this.#state;
    return log.slice(index + 1, log.lastIndex, Infinity);
  }

  /** Does what is due. */
  tick(nowMs: number): void {
    if (!this.#hasFailed) this.#roles.tick(nowMs);
  }

  /**
   * A message came. Throws DATA_LOSS if it shows that this member's log and the leader's cannot be of one group: the
   * message has changed nothing that is stored, and somebody should be told.
   */
  step(message: Message, nowMs: number): void {
    if (!this.#hasFailed && message.to === this.#state.id) this.#roles.step(message, nowMs);
  }

  /**
   * Takes commands into the log, if this member leads, and gives the index of the first. A command is done when its
   * entry comes out of `take` as committed; if an entry of another term has that index, the command is lost and may be
   * proposed again. Throws UNAVAILABLE without leadership, and RESOURCE_EXHAUSTED while too much waits to be committed.
   */
  propose(commands: readonly Uint8Array[]): number {
    return this.#leading("proposing").propose(commands);
  }

  /**
   * Asks when the state machine has everything that was acknowledged anywhere before now. `take` gives `id` back as a
   * read that may be answered, or as refused. Works on every member. One id may stand for many reads. Throws
   * UNAVAILABLE without a leader.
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

  /** This write and all before it are durable. */
  onDurable(sequence: number, nowMs: number): void {
    if (this.#hasFailed) return;
    this.#state.onDurable(sequence);
    this.#roles.concludeElection(nowMs);
  }

  /**
   * A write failed. Nobody knows what is on the disk now, and a later fsync that succeeds would not prove it: this
   * member says and does nothing any more. It may start again from what its disk has then.
   */
  onWriteFailed(): void {
    this.#hasFailed = true;
  }

  /** The state machine has done the entries that it was given last, up to `index`. */
  onApplied(index: number): void {
    this.#state.applyQueue.onApplied(index);
  }

  /** The state machine has everything up to `index` on its disk: the log need not keep it. */
  onSaved(index: number, nowMs: number): void {
    const role = this.#roles.current;
    this.#state.compact(index, role.kind === "leader" ? role.peers.snapshotIndexMin(nowMs) : Infinity);
  }

  /** A piece of a snapshot that `take` has asked for; undefined if it cannot be had now. */
  onSnapshotPiece(to: MemberId, piece: SnapshotPiece | undefined, nowMs: number): void {
    const byteCount = piece?.data.length ?? 0;
    assert(byteCount <= CHUNK_BYTES_MAX, `a piece of a snapshot has ${byteCount} bytes, at most ${CHUNK_BYTES_MAX}`);
    const role = this.#roles.current;
    if (role.kind === "leader") role.onSnapshotPiece(to, piece, nowMs);
  }

  /** Everything that is to be done now; undefined if that is nothing. */
  take(nowMs: number): Output | undefined {
    if (this.#hasFailed) return undefined;
    const role = this.#roles.current;
    if (role.kind !== "candidate" && !role.flush(nowMs)) this.#roles.resign(nowMs);
    const { writes, log, outbox, applyQueue, commitIndex } = this.#state;
    const output = {
      write: writes.take(log, nowMs),
      messages: outbox.take(),
      // After a crash, the state machine must not know entries that the log on the same disk has lost.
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
