import type { MemberId } from "../membership/mod.ts";
import { acceptAppend } from "./accept_append.ts";
import { acceptSnapshot } from "./accept_snapshot.ts";
import { ForwardedReads } from "./forwarded_reads.ts";
import type { MemberState } from "./member_state.ts";
import type { Append, Heartbeat, Message, SnapshotSent } from "./raft_message.ts";

/**
 * The Raft role of a member that replicates a leader's log, or waits for a leader. Each new leader gets a new
 * `Follower` object.
 */
export class Follower {
  readonly kind = "follower";
  readonly reads: ForwardedReads;
  /** When the election timeout expires. */
  nextAtMs: number;
  #answeredRound = 0;

  constructor(private readonly state: MemberState, readonly leaderId: MemberId | undefined, nowMs: number) {
    this.reads = new ForwardedReads(state);
    this.nextAtMs = nowMs + state.drawTimeoutMs();
  }

  /** Restarts the election timeout, after a message from the leader or a granted vote. */
  wait(nowMs: number): void {
    this.nextAtMs = nowMs + this.state.drawTimeoutMs();
  }

  /** Handles an append, heartbeat or snapshot from the leader. */
  hear(message: Append | Heartbeat | SnapshotSent, nowMs: number): void {
    this.wait(nowMs);
    if (message.kind === "append") return acceptAppend(this.state, message);
    if (message.kind === "snapshot") return acceptSnapshot(this.state, message);
    this.state.commitTo(message.commitIndex);
    this.#answer(message);
    this.reads.onHeartbeat(message.from, nowMs);
  }

  /**
   * Answers a heartbeat once per round. The leader repeats its last round after every write, to announce the commit
   * index.
   */
  #answer({ from: to, round }: Heartbeat): void {
    if (round <= this.#answeredRound) return;
    this.#answeredRound = round;
    const { id: from, term, outbox } = this.state;
    outbox.send({ kind: "heartbeat_answer", from, to, term, round });
  }

  /** Handles the messages that `hear` does not: answers to forwarded reads. */
  step(message: Message): void {
    if (message.kind === "read_answer") this.reads.onAnswer(message.sequence, message.index);
  }

  /** Forwards waiting reads to the leader. Always returns true, since a follower never has to resign. */
  flush(nowMs: number): boolean {
    if (this.leaderId !== undefined) this.reads.flush(this.leaderId, nowMs);
    return true;
  }
}
