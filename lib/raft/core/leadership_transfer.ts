import { CellError } from "../../base/mod.ts";
import { isVoter, type MemberId } from "../membership/mod.ts";
import type { MemberState } from "./member_state.ts";
import type { RaftPeers } from "./raft_peers.ts";

/** Gives leadership to another member: one that was chosen, or any when this one is no voter any more. */
export class LeadershipTransfer {
  #to: MemberId | undefined;
  #untilMs = Infinity;
  /** When the member is asked, again and again in case that the question is lost. */
  #askAtMs = 0;

  constructor(private readonly state: MemberState, private readonly peers: RaftPeers) {}

  /** Whether a member was chosen: nothing new is taken into the log until it has all of it. */
  get isUnderWay(): boolean {
    return this.#to !== undefined;
  }

  /** Chooses a voter. Throws FAILED_PRECONDITION if it is none. */
  start(to: MemberId, nowMs: number): void {
    if (!this.state.configurations.current.voters.includes(to)) {
      throw new CellError("FAILED_PRECONDITION", `handing over leadership: ${to} is no voter; expected one`);
    }
    if (to === this.state.id) return;
    this.#to = to;
    this.#askAtMs = nowMs;
    this.#untilMs = nowMs + this.state.options.electionTimeoutMs;
  }

  /** Asks the member that was chosen as soon as it has the whole log; gives up after an election time-out. */
  continue(nowMs: number): void {
    if (this.#to === undefined) return;
    if (nowMs >= this.#untilMs) this.#to = undefined;
    else if (nowMs >= this.#askAtMs && this.peers.get(this.#to)?.matchIndex === this.state.log.lastIndex) {
      this.#askAtMs = nowMs + this.state.options.heartbeatMs;
      this.#ask(this.#to);
    }
  }

  /** Whether this member is no voter in a configuration that is committed: its leadership is over. */
  get isRemoved(): boolean {
    const { configurations, commitIndex, id } = this.state;
    return configurations.currentIndex <= commitIndex && !isVoter(configurations.current, id);
  }

  /** Asks the voter that has most of the log, so that the group need not miss its leader first. */
  retire(): void {
    const { voters } = this.state.configurations.current;
    const matchOf = (id: MemberId) => this.peers.get(id)?.matchIndex ?? 0;
    this.#ask(voters.reduce((best, id) => matchOf(id) > matchOf(best) ? id : best));
  }

  #ask(to: MemberId): void {
    const { id: from, term, outbox } = this.state;
    outbox.send({ kind: "take_over", from, to, term });
  }
}
