import type { MemberId } from "../membership/mod.ts";
import { READS_WAITING_MAX } from "./raft_limits.ts";
import type { MemberState } from "./member_state.ts";

/**
 * Linearizable reads on a follower. The follower asks the leader for one read index for all waiting reads, and answers
 * them from its own state machine once it has applied that index.
 */
export class ForwardedReads {
  #waiting: number[] = [];
  #asked: { readonly sequence: number; readonly ids: readonly number[]; atMs: number } | undefined;
  /**
   * The next request number. It starts at random, so that an answer to a request from before a restart, whose index
   * would be stale, matches no new request.
   */
  #sequence: number;

  constructor(private readonly state: MemberState) {
    this.#sequence = Math.floor(state.random() * 2 ** 32) * 2 ** 20;
  }

  /** When the unanswered request was last sent; Infinity if there is none. */
  get askedAtMs(): number {
    return this.#asked?.atMs ?? Infinity;
  }

  /** Queues a read. Returns false if too many reads are waiting. */
  add(id: number): boolean {
    if (this.#waiting.length === READS_WAITING_MAX) return false;
    this.#waiting.push(id);
    return true;
  }

  /** Requests a read index from the leader, if reads are waiting and no request is pending. */
  flush(leaderId: MemberId, nowMs: number): void {
    if (this.#asked !== undefined || this.#waiting.length === 0) return;
    this.#asked = { sequence: this.#sequence++, ids: this.#waiting, atMs: nowMs };
    this.#waiting = [];
    this.#ask(leaderId);
  }

  /** Repeats an overdue request. The leader is reachable, so the request or its answer was lost. */
  onHeartbeat(leaderId: MemberId, nowMs: number): void {
    if (this.#asked === undefined || nowMs - this.#asked.atMs < this.state.options.heartbeatMs) return;
    this.#asked.atMs = nowMs;
    this.#ask(leaderId);
  }

  onAnswer(sequence: number, index: number): void {
    if (this.#asked?.sequence !== sequence) return;
    for (const id of this.#asked.ids) this.state.applyQueue.addRead(index, id);
    this.#asked = undefined;
  }

  /** Returns the ids of all unanswered reads, when the leader is gone. */
  abandon(): number[] {
    return [...this.#asked?.ids ?? [], ...this.#waiting];
  }

  #ask(to: MemberId): void {
    const { id: from, term, outbox } = this.state;
    outbox.send({ kind: "read_request", from, to, term, sequence: this.#asked!.sequence });
  }
}
