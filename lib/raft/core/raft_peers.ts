import { type MemberId, membersOf } from "../membership/mod.ts";
import type { MemberState } from "./member_state.ts";
import { PeerProgress } from "./peer_progress.ts";

/** The members that a leader sends its log to: all others, and for a moment those that it has removed. */
export class RaftPeers {
  readonly #known = new Map<MemberId, PeerProgress>();
  #configurationIndex = -1;

  constructor(private readonly state: MemberState) {}

  get(id: MemberId): PeerProgress | undefined {
    return this.#known.get(id);
  }

  all(): IterableIterator<[MemberId, PeerProgress]> {
    return this.#known.entries();
  }

  /** Updates the set of peers if the configuration has changed. */
  follow(nowMs: number): void {
    const { id: selfId, configurations, log, options } = this.state;
    if (configurations.currentIndex === this.#configurationIndex) return;
    this.#configurationIndex = configurations.currentIndex;
    const members = membersOf(configurations.current);
    for (const id of members) {
      if (id !== selfId && !this.#known.has(id)) this.#known.set(id, new PeerProgress(log.lastIndex, options, nowMs));
    }
    for (const [id, progress] of this.#known) {
      progress.dropAtMs = members.includes(id) ? Infinity : nowMs + 2 * options.electionTimeoutMs;
    }
  }

  /**
   * Stops replicating to a removed member once it has been sent its committed removal, so that it will not campaign, or
   * after a timeout.
   */
  dropRemoved(nowMs: number): void {
    for (const [id, { dropAtMs, commitIndexSent }] of this.#known) {
      const isTold = dropAtMs !== Infinity && commitIndexSent >= this.#configurationIndex;
      if (isTold || nowMs >= dropAtMs) this.#known.delete(id);
    }
  }

  /**
   * Returns the lowest index of the snapshots being sent to responsive members; Infinity if there is none. The log must
   * keep the entries after it. A member that is down gets a newer snapshot when it returns.
   */
  snapshotIndexMin(nowMs: number): number {
    const { electionTimeoutMs } = this.state.options;
    let index = Infinity;
    for (const { snapshot, heardAtMs } of this.#known.values()) {
      if (snapshot !== undefined && nowMs - heardAtMs < electionTimeoutMs) index = Math.min(index, snapshot.index);
    }
    return index;
  }
}
