import { CellError, type Code } from "../../base/mod.ts";
import type { MemberId } from "../membership/mod.ts";
import { quorumReached } from "../quorum/mod.ts";
import { LeaderQuorumCheck } from "./leader_quorum_check.ts";
import { sizeOf } from "./log_entry.ts";
import { LeadershipTransfer } from "./leadership_transfer.ts";
import { COMMAND_BYTES_MAX } from "./raft_limits.ts";
import { MemberChanges } from "./member_changes.ts";
import type { MemberState } from "./member_state.ts";
import type { Message } from "./raft_message.ts";
import { RaftPeers } from "./raft_peers.ts";
import type { PeerProgress } from "./peer_progress.ts";
import { type PendingRead, ReadIndexQueue } from "./read_index_queue.ts";
import { replicate } from "./replication.ts";
import type { SnapshotPiece, SnapshotPieceRequest } from "./snapshot.ts";
import { InflightWindow } from "./inflight_window.ts";

/**
 * The member that decides the order of entries, for one term. Inputs only note things; `flush` acts on them together.
 */
export class Leader {
  readonly kind = "leader";
  readonly peers: RaftPeers;
  readonly changes: MemberChanges;
  readonly handover: LeadershipTransfer;
  readonly reads = new ReadIndexQueue();
  /** When `tick` is due. */
  nextAtMs: number;
  readonly #quorumCheck: LeaderQuorumCheck;
  /** Entries that were taken and are not committed, also by earlier leaders: all are held in memory until they are. */
  readonly #uncommitted: InflightWindow;
  #lastIndexAtTick = 0;

  constructor(private readonly state: MemberState, nowMs: number) {
    this.nextAtMs = nowMs;
    this.peers = new RaftPeers(state);
    this.peers.follow(nowMs);
    this.#quorumCheck = new LeaderQuorumCheck(state, this.peers);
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
   * Sends the heartbeats that are due. False if this leader should resign: nobody follows it, or its disk stands still.
   */
  tick(nowMs: number): boolean {
    if (nowMs < this.nextAtMs) return true;
    if (this.#quorumCheck.isLost(nowMs) || this.state.isDiskStalled(nowMs)) return false;
    this.peers.dropRemoved(nowMs);
    const { heartbeatMs, quietHeartbeatMs } = this.state.options;
    this.nextAtMs = nowMs + (this.#isQuiet() ? quietHeartbeatMs : heartbeatMs);
    this.#lastIndexAtTick = this.state.log.lastIndex;
    this.#beginRound();
    return true;
  }

  /**
   * Takes commands into the log and gives the index of the first. Throws while leadership is handed over, if the log or its
   * uncommitted part is full, or if a command is too long.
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
        progress.onHeartbeatAnswer(message.round, nowMs);
        return this.#quorumCheck.confirm();
      case "snapshot_received":
        return progress.snapshot?.onReceived(message.id, message.offset);
      case "read_request":
        this.reads.add({ from: message.from, id: message.sequence });
    }
  }

  /** Acts on all that has come since the last time. False if this member was removed, and its leadership is over. */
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

  /** The last entry that a quorum has on its disks. This member counts like any other: with what is durable. */
  quorumIndex(): number {
    const { id: selfId, configurations, writes } = this.state;
    const matchOf = (id: MemberId) => id === selfId ? writes.durableIndex : this.peers.get(id)?.matchIndex ?? 0;
    return quorumReached(configurations.current, matchOf);
  }

  /**
   * Whether entries up to `index` are decided once a quorum has them. Entries of earlier terms are not: a leader that
   * lacks them may still be elected (figure 3.7 of the thesis). They are decided with the first entry of this term.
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

  /** Whether a member should hear that something is committed, and no entries go to it that would say so. */
  #hasUnsentCommit({ mode, matchIndex, commitIndexSent }: PeerProgress): boolean {
    return mode === "replicate" && commitIndexSent < Math.min(matchIndex, this.state.commitIndex);
  }

  /** Whether the log has not grown since the last tick, and every member has all of it and has answered the last round. */
  #isQuiet(): boolean {
    const { lastIndex } = this.state.log;
    if (lastIndex !== this.#lastIndexAtTick) return false;
    for (const [, { matchIndex, confirmedRound }] of this.peers.all()) {
      if (matchIndex < lastIndex || confirmedRound < this.#quorumCheck.round) return false;
    }
    return true;
  }

  #beginRound(): void {
    this.#quorumCheck.beginRound();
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
