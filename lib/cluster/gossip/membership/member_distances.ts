import { isFar, isSlowPath, RoundTripTable } from "../../../base/mod.ts";
import type { NodeId } from "./member.ts";

/** The round trips to the members, which the timeouts of gossip and of the agent's calls follow. */
export class MemberDistances {
  /** Increases whenever a member may have become far, or near again. */
  revision = 0;
  readonly #measured: RoundTripTable;
  /** The measured members that are on slow paths. */
  readonly #slow = new Set<NodeId>();
  /** The members whose first pings stayed unanswered, such as one behind another router. */
  readonly #unmeasurable = new Set<NodeId>();

  constructor(membersMax: number) {
    this.#measured = new RoundTripTable(membersMax);
  }

  /**
   * The round trip to a member. Until its first ping is answered or overdue, it counts as being as far as the farthest
   * one. A node that has just met a far site would otherwise declare that site's other members failed.
   */
  of(id: NodeId): number | undefined {
    const isPresumed = this.#slow.size > 0 && !this.#unmeasurable.has(id);
    return this.#measured.of(id) ?? (isPresumed ? this.farthestMs : undefined);
  }

  /** Whether a measurement shows that the member is far. */
  isKnownFar(id: NodeId): boolean {
    return isFar(this.#measured.of(id));
  }

  /** The members for which `isKnownFar` holds. */
  knownFar(): NodeId[] {
    return [...this.#slow].filter((id) => this.isKnownFar(id));
  }

  /** The longest round trip on a slow path; 0 if there is none. */
  get farthestMs(): number {
    return this.#slow.values().reduce((maxMs, id) => Math.max(maxMs, this.#measured.of(id) ?? 0), 0);
  }

  note(id: NodeId, sampleMs: number): void {
    const wasFar = isFar(this.of(id));
    this.#measured.note(id, sampleMs);
    if (isSlowPath(this.#measured.of(id))) this.#slow.add(id);
    else this.#slow.delete(id);
    if (this.isKnownFar(id) !== wasFar) this.revision++;
  }

  /** Records that a member has not answered a ping in the time that `of` allows. */
  onOverdue(id: NodeId): void {
    if (this.#measured.of(id) !== undefined) return;
    this.#unmeasurable.add(id);
    this.revision++;
  }

  /** See `RoundTripTable.outdate`. */
  outdate(id: NodeId): void {
    this.#measured.outdate(id);
  }

  forget(id: NodeId): void {
    this.#measured.forget(id);
    this.#unmeasurable.delete(id);
    if (this.#slow.delete(id)) this.revision++;
  }
}
