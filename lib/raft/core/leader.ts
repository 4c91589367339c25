import { CellError, type Code } from "../../base/mod.ts";
import type { MemberId } from "../membership/mod.ts";
import { quorumReached } from "../quorum/mod.ts";
import { LeaderQuorumCheck } from "./leader_quorum_check.ts";
import { sizeOf } from "./log_entry.ts";
import { LeadershipTransfer } from "./leadership_transfer.ts";
import { COMMAND_BYTES_MAX } from "./raft_limits.ts";
import { MemberChanges } from "./member_changes.ts";
import type { MemberState } from "./member_state.ts";
import { type Message, REST_ROUND } from "./raft_message.ts";
import { RaftPeers } from "./raft_peers.ts";
import type { PeerProgress } from "./peer_progress.ts";
import { type PendingRead, ReadIndexQueue } from "./read_index_queue.ts";
import { replicate } from "./replication.ts";
import { RestingFollowers } from "./resting_followers.ts";
import type { SnapshotPiece, SnapshotPieceRequest } from "./snapshot.ts";
import { InflightWindow } from "./inflight_window.ts";

/**
 * The Raft role of the member that orders the log for one term. Inputs only update state; `flush` acts on them in a
 * batch.
 */
export class Leader {
  readonly kind = "leader";
  readonly peers: RaftPeers;
  readonly changes: MemberChanges;
  readonly handover: LeadershipTransfer;
  readonly resting: RestingFollowers;
  readonly reads = new ReadIndexQueue();
  /** When `tick` is due. */
  nextAtMs: number;
  readonly #quorumCheck: LeaderQuorumCheck;
  /**
   * Limits the uncommitted entries, including those of earlier leaders, since they all stay in memory until they are
   * committed.
   */
  readonly #uncommitted: InflightWindow;
  #lastIndexAtTick = 0;
  #roundAtTick = 0;

  /** For `unledSinceMs`, see `Raft.unledSinceMs`. */
  constructor(private readonly state: MemberState, nowMs: number, readonly unledSinceMs: number) {
    this.nextAtMs = nowMs;
    this.peers = new RaftPeers(state);
    this.peers.follow(nowMs);
    this.#quorumCheck = new LeaderQuorumCheck(state, this.peers);
    this.resting = new RestingFollowers(state, this.peers);
    this.changes = new MemberChanges(state, this.peers);
    this.handover = new LeadershipTransfer(state, this.peers);
    this.#uncommitted = new InflightWindow(Infinity, state.options.uncommittedBytesMax);
    this.#uncommitted.add(state.log.lastIndex, state.log.bytesAfter(state.commitIndex));
    state.propose("noop", new Uint8Array(0));
  }

  get leaderId(): MemberId {
    return this.state.id;
  }

  /**
   * Sends the heartbeats that are due. Returns false if this leader should resign, because it has lost its quorum or
   * its disk has stalled.
   */
  tick(nowMs: number): boolean {
    if (nowMs < this.nextAtMs) return true;
    if (this.#quorumCheck.isLost(nowMs) || this.state.isDiskStalled(nowMs)) return false;
    this.peers.dropRemoved(nowMs);
    const isQuiet = this.#isQuiet();
    this.resting.tick(isQuiet, nowMs);
    const { heartbeatMs, quietHeartbeatMs } = this.state.options;
    this.nextAtMs = nowMs + (isQuiet ? quietHeartbeatMs : heartbeatMs);
    this.#lastIndexAtTick = this.state.log.lastIndex;
    this.#beginRound();
    this.#roundAtTick = this.#quorumCheck.round;
    return true;
  }

  /**
   * Appends commands to the log and returns the index of the first. Throws during a leadership transfer, if the log or
   * its uncommitted part is full, or if a command is too long.
   */
  propose(commands: readonly Uint8Array[]): number {
    if (this.handover.isUnderWay) {
      throw refused("UNAVAILABLE", "leadership is being handed over; try again in a moment");
    }
    if (this.#uncommitted.isFull) {
      const { uncommittedBytesMax } = this.state.options;
      throw refused("RESOURCE_EXHAUSTED", `${uncommittedBytesMax} bytes wait to be committed; try again later`);
    }
    if (this.state.log.bytes >= this.state.options.logBytesMax) {
      const found = `the log has ${this.state.log.bytes} bytes, and the state machine is yet to be saved`;
      throw refused("RESOURCE_EXHAUSTED", `${found}; try again later`);
    }
    const tooLong = commands.find(({ length }) => length > COMMAND_BYTES_MAX);
    if (tooLong !== undefined) {
      throw refused("INVALID_ARGUMENT", `a command has ${tooLong.length} bytes; expected at most ${COMMAND_BYTES_MAX}`);
    }
    const first = this.state.log.lastIndex + 1;
    let bytes = 0;
    for (const command of commands) bytes += sizeOf(this.state.propose("command", command));
    this.#uncommitted.add(this.state.log.lastIndex, bytes);
    return first;
  }

  step(message: Message, nowMs: number): void {
    const progress = this.peers.get(message.from);
    if (progress === undefined) return;
    progress.heardAtMs = nowMs;
    switch (message.kind) {
      case "appended":
        return progress.onAppended(message.matchIndex, this.state.log.base.index, nowMs);
      case "append_refused":
        return progress.onRefused(message.previousIndex, message.hint, this.state.log);
      case "heartbeat_answer":
        if (message.round === REST_ROUND) return this.resting.onAnswer(message.from);
        progress.onHeartbeatAnswer(message.round, nowMs);
        return this.#quorumCheck.confirm();
      case "snapshot_received":
        return progress.snapshot?.onReceived(message.id, message.offset);
      case "read_request":
        this.reads.add({ from: message.from, id: message.sequence });
    }
  }

  /**
   * Acts on all inputs since the last call. Returns false if this member was removed from the group and must resign.
   */
  flush(nowMs: number): boolean {
    this.#advanceCommit();
    this.changes.continue(nowMs);
    this.peers.follow(nowMs);
    this.#answerReads();
    for (const [id, progress] of this.peers.all()) {
      replicate(this.state, id, progress, nowMs);
      if (this.#hasUnsentCommit(progress)) this.#quorumCheck.sendHeartbeat(id, progress);
    }
    this.handover.continue(nowMs);
    if (!this.handover.isRemoved) return true;
    this.handover.retire();
    return false;
  }

  /** The pieces of snapshots that the driver should read. */
  takePieceRequests(): SnapshotPieceRequest[] {
    const pieceRequests: SnapshotPieceRequest[] = [];
    for (const [id, { snapshot }] of this.peers.all()) {
      const pieceRequest = snapshot?.pieceRequest(id, this.state.log.base.index);
      if (pieceRequest !== undefined) pieceRequests.push(pieceRequest);
    }
    return pieceRequests;
  }

  onSnapshotPiece(to: MemberId, piece: SnapshotPiece | undefined, nowMs: number): void {
    const { id: from, term, outbox } = this.state;
    const chunk = this.peers.get(to)?.snapshot?.onPiece(piece, (index) => this.state.describe(index), nowMs);
    if (chunk !== undefined) outbox.send({ kind: "snapshot", from, to, term, chunk });
  }

  /** Returns the highest index that a quorum has on disk. The leader itself counts only with its durable entries. */
  quorumIndex(): number {
    const { id: selfId, configurations, writes } = this.state;
    const matchOf = (id: MemberId) => id === selfId ? writes.durableIndex : this.peers.get(id)?.matchIndex ?? 0;
    return quorumReached(configurations.current, matchOf);
  }

  /**
   * Reports whether entries up to `index` are committed once a quorum has them. Entries of earlier terms are not,
   * because a leader that lacks them could still be elected (figure 3.7 of the Raft thesis). They commit with the first
   * entry of this term.
   */
  isDecidable(index: number): boolean {
    return this.state.log.termAt(index) === this.state.term;
  }

  #advanceCommit(): void {
    const index = this.quorumIndex();
    if (index <= this.state.commitIndex || !this.isDecidable(index)) return;
    this.state.commitTo(index);
    this.#uncommitted.free(index);
  }

  /** Reports whether a member has yet to be sent the current commit index, which no append has carried to it. */
  #hasUnsentCommit({ mode, matchIndex, commitIndexSent }: PeerProgress): boolean {
    return mode === "replicate" && commitIndexSent < Math.min(matchIndex, this.state.commitIndex);
  }

  /**
   * Whether the log has not grown since the last tick, and every member has all of it and has answered that tick's
   * round, unless it rests.
   */
  #isQuiet(): boolean {
    const { lastIndex } = this.state.log;
    if (lastIndex !== this.#lastIndexAtTick) return false;
    for (const [id, { matchIndex, confirmedRound }] of this.peers.all()) {
      if (matchIndex < lastIndex || (confirmedRound < this.#roundAtTick && !this.resting.has(id))) return false;
    }
    return true;
  }

  #beginRound(): void {
    this.#quorumCheck.beginRound(this.resting);
    if (this.state.hasCommittedInTerm) this.reads.onRound(this.#quorumCheck.round, this.state.commitIndex);
  }

  #answerReads(): void {
    if (!this.state.hasCommittedInTerm) return;
    if (this.reads.needsRound) this.#beginRound();
    const confirmed = this.reads.takeConfirmed(this.#quorumCheck.confirmedRound);
    if (confirmed !== undefined) this.#answer(confirmed.reads, confirmed.index);
  }

  #answer(reads: readonly PendingRead[], index: number): void {
    const { id: selfId, term, applyQueue, outbox } = this.state;
    for (const { from, id } of reads) {
      if (from === undefined) applyQueue.addRead(index, id);
      else outbox.send({ kind: "read_answer", from: selfId, to: from, term, sequence: id, index });
    }
  }
}

function refused(code: Code, reason: string): CellError {
  return new CellError(code, `proposing: ${reason}`, { retryable: code !== "INVALID_ARGUMENT" });
}
