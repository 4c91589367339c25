import type { MemberId } from "../membership/mod.ts";
import { quorumVote } from "../quorum/mod.ts";
import type { MemberState } from "./member_state.ts";
import { REST_ROUND, STAY_AWAKE } from "./raft_message.ts";
import type { RaftPeers } from "./raft_peers.ts";

/**
 * The followers that the leader of an idle group leaves out of its rounds of heartbeats: all but the quorum that
 * answers first. They get a heartbeat of `REST_ROUND` every `restMs`, and extend their election timeout by that time.
 *
 * Every quorum that could elect a new leader includes a follower that does not rest, so a failed leader is noticed as
 * soon as without rest. A write or a missing answer wakes all followers.
 *
 * The other followers learn of the answers through `STAY_AWAKE`, so that their drivers need not poll the resting ones.
 */
export class RestingFollowers {
  #resting: MemberId[] = [];
  /** The resting followers that have yet to answer their last heartbeat. */
  #awaited = new Set<MemberId>();
  #dueAtMs = Infinity;
  /** Whether the last tick sent heartbeats to resting followers. */
  #hasAsked = false;

  constructor(private readonly state: MemberState, private readonly peers: RaftPeers) {}

  has(id: MemberId): boolean {
    return this.#resting.includes(id);
  }

  /** Includes all followers in the rounds again, for at least `restAfterMs`. */
  wake(nowMs: number): void {
    this.#resting = [];
    this.#awaited.clear();
    this.#hasAsked = false;
    this.#dueAtMs = nowMs + this.state.options.restAfterMs;
  }

  /** Begins, extends or ends the rest. `isIdle`: nothing was written since the last tick, and its round was answered. */
  tick(isIdle: boolean, nowMs: number): void {
    if (!isIdle || this.#awaited.size > 0) return this.wake(nowMs);
    if (this.#hasAsked) {
      for (const [id] of this.peers.all()) if (!this.has(id)) this.#send(id, STAY_AWAKE);
      this.#hasAsked = false;
    }
    if (nowMs < this.#dueAtMs) return;
    const { commitIndex, options } = this.state;
    if (this.#resting.length === 0) this.#resting = this.#outsideFastestQuorum();
    this.#awaited = new Set(this.#resting);
    this.#dueAtMs = nowMs + options.restMs;
    this.#hasAsked = this.#resting.length > 0;
    for (const id of this.#resting) this.#send(id, commitIndex);
  }

  /** Handles a follower's answer to `REST_ROUND`. */
  onAnswer(from: MemberId): void {
    this.#awaited.delete(from);
  }

  #send(to: MemberId, commitIndex: number): void {
    const { id: from, term, outbox } = this.state;
    outbox.send({ kind: "heartbeat", from, to, term, round: REST_ROUND, commitIndex });
  }

  #outsideFastestQuorum(): MemberId[] {
    const slower = [...this.peers.all()].sort(([, a], [, b]) => a.heardAtMs - b.heardAtMs).map(([id]) => id);
    while (quorumVote(this.state.configurations.current, (id) => !slower.includes(id)) !== "won") slower.shift();
    return slower;
  }
}
