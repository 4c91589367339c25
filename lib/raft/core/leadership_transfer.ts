import { CellError } from "../../base/mod.ts";
import { isVoter, type MemberId } from "../membership/mod.ts";
import type { MemberState } from "./member_state.ts";
import type { RaftPeers } from "./raft_peers.ts";

/** Transfers leadership to a chosen voter, or to the most up-to-date voter when this member is no longer a voter. */
export class LeadershipTransfer {
  #to: MemberId | undefined;
  #untilMs = Infinity;
  /** When to send the next take-over request. It is repeated in case it is lost. */
  #askAtMs = 0;

  constructor(private readonly state: MemberState, private readonly peers: RaftPeers) {}

  /** Whether a transfer is in progress. Proposals are refused meanwhile, so that the target can catch up. */
  get isUnderWay(): boolean {
    return this.#to !== undefined;
  }

  /** Starts a transfer to `to`. Throws FAILED_PRECONDITION if it is not a voter. */
  start(to: MemberId, nowMs: number): void {
    if (!this.state.configurations.current.voters.includes(to)) {
      throw new CellError("FAILED_PRECONDITION", `handing over leadership: ${to} is no voter; expected one`);
    }
    if (to === this.state.id) return;
    this.#to = to;
    this.#askAtMs = nowMs;
    this.#untilMs = nowMs + this.state.options.electionTimeoutMs;
  }

  /** Asks the target to take over as soon as it has the whole log. Gives up after an election timeout. */
  continue(nowMs: number): void {
    if (this.#to === undefined) return;
    if (nowMs >= this.#untilMs) this.#to = undefined;
    else if (nowMs >= this.#askAtMs && this.peers.get(this.#to)?.matchIndex === this.state.log.lastIndex) {
      this.#askAtMs = nowMs + this.state.options.heartbeatMs;
      this.#ask(this.#to);
    }
  }

  /** Whether a committed configuration excludes this member from the voters, so that it must stop leading. */
  get isRemoved(): boolean {
    const { configurations, commitIndex, id } = this.state;
    return configurations.currentIndex <= commitIndex && !isVoter(configurations.current, id);
  }

  /** Asks the voter with the longest log to take over, so that the group need not wait for an election timeout. */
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
