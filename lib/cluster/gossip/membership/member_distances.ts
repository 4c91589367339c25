import { hasPathChanged, isFar, isSlowPath, pathTimeoutMs, RoundTripTable, RTT_MS_MAX } from "../../../base/mod.ts";
import type { NodeId } from "./member.ts";

/** How long the first measurement of a new member is awaited. The slowest path answers a ping in this time. */
const AWAITED_MS: number = pathTimeoutMs(0, "answer", RTT_MS_MAX);

/** The round trips to the members, which the timeouts of gossip and of the agent's calls follow. */
export class MemberDistances {
  /** Increases whenever a member's path has changed notably, or its first measurement is no longer awaited. */
  revision = 0;
  readonly #measured: RoundTripTable;
  /** The measured members that are on slow paths, each with its round trip at the last change of `revision`. */
  readonly #slow = new Map<NodeId, number>();
  /** The members whose first pings stayed unanswered, such as one behind another router. */
  readonly #unmeasurable = new Set<NodeId>();
  /** When each measured member first failed or left after its last sample. */
  readonly #goneAtMs = new Map<NodeId, number>();
  /** The end of the wait for each new member's first measurement, earliest first. */
  readonly #awaitedUntilMs = new Map<NodeId, number>();

  constructor(membersMax: number) {
    this.#measured = new RoundTripTable(membersMax);
  }

  /**
   * The round trip to a member. Until its first ping is answered or overdue, it counts as being as far as the farthest
   * one that is not gone. A node that has just met a far site would otherwise declare that site's other members failed.
   */
  of(id: NodeId): number | undefined {
    const measuredMs = this.#measured.of(id);
    if (measuredMs !== undefined || this.#slow.size === 0 || this.#unmeasurable.has(id)) return measuredMs;
    return this.#longestMs(this.#slow.keys().filter((other) => !this.#goneAtMs.has(other))) || undefined;
  }

  /** Like `of`, but undefined for a member that nothing has measured. */
  measuredMs(id: NodeId): number | undefined {
    return this.#measured.of(id);
  }

  /** Whether a measurement shows that the member is far. */
  isKnownFar(id: NodeId): boolean {
    return isFar(this.#measured.of(id));
  }

  /** The members for which `isKnownFar` holds. */
  knownFar(): NodeId[] {
    return [...this.#slow.keys()].filter((id) => this.isKnownFar(id));
  }

  /** The longest round trip on a slow path; 0 if there is none. A gone member counts, because it may connect again. */
  get farthestMs(): number {
    return this.#longestMs(this.#slow.keys());
  }

  /** Begins to wait for the first measurement of a new member, unless there is one. */
  awaitFirst(id: NodeId, nowMs: number): void {
    if (this.#measured.of(id) === undefined) this.#awaitedUntilMs.getOrInsert(id, nowMs + AWAITED_MS);
  }

  /** Whether a new member is unmeasured, and may still turn out to be far. */
  isAwaited(id: NodeId): boolean {
    return this.#awaitedUntilMs.has(id);
  }

  /** Ends the waits that have run out. */
  tick(nowMs: number): void {
    for (const [id, untilMs] of this.#awaitedUntilMs) {
      if (nowMs < untilMs) return;
      this.#awaitedUntilMs.delete(id);
      this.revision++;
    }
  }

  /** Takes a sample. A paused member answers its queued pings late, so those from before its failure do not count. */
  note(id: NodeId, sampleMs: number, sentAtMs: number = Infinity): void {
    if (sentAtMs < (this.#goneAtMs.get(id) ?? -Infinity)) return;
    this.#goneAtMs.delete(id);
    this.#measured.note(id, sampleMs);
    const rttMs = this.#measured.of(id);
    if (!this.#awaitedUntilMs.delete(id) && !hasPathChanged(this.#slow.get(id), rttMs)) return;
    if (isSlowPath(rttMs)) this.#slow.set(id, rttMs);
    else this.#slow.delete(id);
    this.revision++;
  }

  /** Records that a member has not answered a ping in the time that `of` allows. */
  onOverdue(id: NodeId): void {
    if (this.#measured.of(id) === undefined) this.#unmeasurable.add(id);
  }

  /** Records that a member has failed or left. It may come back over another path. */
  onGone(id: NodeId, nowMs: number): void {
    this.outdate(id);
    if (this.#measured.of(id) !== undefined) this.#goneAtMs.getOrInsert(id, nowMs);
  }

  /** See `RoundTripTable.outdate`. */
  outdate(id: NodeId): void {
    this.#measured.outdate(id);
  }

  forget(id: NodeId): void {
    this.#measured.forget(id);
    this.#unmeasurable.delete(id);
    this.#goneAtMs.delete(id);
    this.#awaitedUntilMs.delete(id);
    if (this.#slow.delete(id)) this.revision++;
  }

  #longestMs(ids: IteratorObject<NodeId>): number {
    return ids.reduce((maxMs, id) => Math.max(maxMs, this.#measured.of(id) ?? 0), 0);
  }
}
