import type { MemberId } from "../membership/mod.ts";
import { READS_WAITING_MAX } from "./raft_limits.ts";
import type { MemberState } from "./member_state.ts";

/**
 * A follower's reads. It asks the leader for an index that covers them, all that wait together, and answers them from
 * its own state machine once that is there.
 */
export class ForwardedReads {
  #waiting: number[] = [];
  #asked: { readonly sequence: number; readonly ids: readonly number[]; atMs: number } | undefined;
  /**
   * Begins anywhere: an answer that was meant for a former incarnation of this member must not fit a question of this one,
   * since its index would be too old.
   */
  #sequence: number;

  constructor(private readonly state: MemberState) {
    this.#sequence = Math.floor(state.random() * 2 ** 32) * 2 ** 20;
  }

  /** False if too many wait. */
  add(id: number): boolean {
    if (this.#waiting.length === READS_WAITING_MAX) return false;
    this.#waiting.push(id);
    return true;
  }

  /** Asks the leader, if something waits and nothing is asked. */
  flush(leaderId: MemberId, nowMs: number): void {
    if (this.#asked !== undefined || this.#waiting.length === 0) return;
    this.#asked = { sequence: this.#sequence++, ids: this.#waiting, atMs: nowMs };
    this.#waiting = [];
    this.#ask(leaderId);
  }

  /** The leader is there: if it has not answered for some time, question or answer were lost. */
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

  /** Gives the reads that were not answered: the leader is gone. */
  abandon(): number[] {
    return [...this.#asked?.ids ?? [], ...this.#waiting];
  }

  #ask(to: MemberId): void {
    const { id: from, term, outbox } = this.state;
    outbox.send({ kind: "read_request", from, to, term, sequence: this.#asked!.sequence });
  }
}
