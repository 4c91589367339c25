import type { MemberId } from "../membership/mod.ts";
import { acceptAppend } from "./accept_append.ts";
import { acceptSnapshot } from "./accept_snapshot.ts";
import { ForwardedReads } from "./forwarded_reads.ts";
import type { MemberState } from "./member_state.ts";
import {
  type Append,
  type Heartbeat,
  type Message,
  REST_ROUND,
  type SnapshotSent,
  STAY_AWAKE,
} from "./raft_message.ts";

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
  /** When the leader last sent entries or a snapshot. */
  #writtenAtMs: number;
  /** Set while this member rests: when the next heartbeat is due, and the election timeout that begins then. */
  #rest: { readonly untilMs: number; readonly timeoutMs: number } | undefined;

  constructor(private readonly state: MemberState, readonly leaderId: MemberId | undefined, nowMs: number) {
    this.reads = new ForwardedReads(state);
    this.nextAtMs = nowMs + state.drawTimeoutMs();
    this.#writtenAtMs = nowMs;
  }

  /** Restarts the election timeout, after a message from the leader or a granted vote. */
  wait(nowMs: number): void {
    const { state } = this;
    // Half of an idle group's followers rest. The others draw twice, so that the first timeout comes as early as ever.
    const isIdle = nowMs - this.#writtenAtMs >= state.options.restAfterMs;
    this.nextAtMs = nowMs + Math.min(state.drawTimeoutMs(), isIdle ? state.drawTimeoutMs() : Infinity);
    this.#rest = undefined;
  }

  /** Handles an append, heartbeat or snapshot from the leader. */
  hear(message: Append | Heartbeat | SnapshotSent, nowMs: number): void {
    if (message.kind !== "heartbeat") this.#writtenAtMs = nowMs;
    this.wait(nowMs);
    if (message.kind === "append") return acceptAppend(this.state, message);
    if (message.kind === "snapshot") return acceptSnapshot(this.state, message);
    this.state.commitTo(message.commitIndex);
    if (message.round === REST_ROUND) {
      if (message.commitIndex === STAY_AWAKE) return;
      this.#rest = { untilMs: nowMs + this.state.options.restMs, timeoutMs: this.state.drawTimeoutMs() };
    }
    this.#answer(message);
    this.reads.onHeartbeat(message.from, nowMs);
  }

  /**
   * Answers a heartbeat once per round. The leader repeats its last round after every write, to announce the commit
   * index.
   */
  #answer({ from: to, round }: Heartbeat): void {
    if (round !== REST_ROUND && round <= this.#answeredRound) return;
    this.#answeredRound = Math.max(this.#answeredRound, round);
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
    // A resting follower next expects its leader at the end of the rest, or at once if it has asked for a read index.
    const rest = this.#rest;
    if (rest !== undefined) this.nextAtMs = Math.min(rest.untilMs, this.reads.askedAtMs) + rest.timeoutMs;
    return true;
  }
}
