import { assert } from "../../../base/mod.ts";
import { isLive, type Member, type MemberState, type NodeId } from "./member.ts";

/** The maximum number of random draws per wanted member before `draw` gives up. */
const DRAWS = 8;

/** A bounded table of the known members, excluding this node. */
export class MemberTable {
  readonly #byId = new Map<NodeId, Member>();
  /** The members as an array, for random selection. */
  readonly #list: Member[] = [];
  readonly #gone = new Set<Member>();
  #failed = 0;

  constructor(private readonly membersMax: number, private readonly random: () => number) {}

  get size(): number {
    return this.#list.length;
  }

  /** The number of members that are alive or suspect. */
  get live(): number {
    return this.#list.length - this.#gone.size;
  }

  get failed(): number {
    return this.#failed;
  }

  get(id: NodeId): Member | undefined {
    return this.#byId.get(id);
  }

  values(): readonly Member[] {
    return this.#list;
  }

  /**
   * Returns up to `max` live members, roughly the most recently added. The order is inexact because a removal moves the
   * last member into the gap.
   */
  newestLive(max: number): NodeId[] {
    const ids: NodeId[] = [];
    for (let index = this.#list.length - 1; index >= 0 && ids.length < max; index--) {
      const member = this.#list[index]!;
      if (isLive(member)) ids.push(member.id);
    }
    return ids;
  }

  get isFull(): boolean {
    return this.#list.length >= this.membersMax;
  }

  /** The member that failed or left longest ago, which is the first to be evicted. */
  get goneLongest(): Member | undefined {
    const [member] = this.#gone;
    return member;
  }

  /** Adds a member. It must not be in the table yet, and the table must not be full. */
  add(member: Member): void {
    assert(!this.isFull, "a full table takes nobody");
    member.index = this.#list.push(member) - 1;
    this.#byId.set(member.id, member);
    this.#count(member, 1);
  }

  remove(member: Member): void {
    this.#count(member, -1);
    this.#byId.delete(member.id);
    const last = this.#list.pop()!;
    if (last === member) return;
    this.#list[member.index] = last;
    last.index = member.index;
  }

  /** Changes a member's state. All state changes must use this method. */
  setState(member: Member, state: MemberState, nowMs: number): void {
    this.#count(member, -1);
    if (member.state !== state) member.sinceMs = nowMs;
    member.state = state;
    this.#count(member, 1);
  }

  /** Yields the members that failed or left at or before `beforeMs`. */
  *goneSince(beforeMs: number): Iterable<Member> {
    for (const member of this.#gone) {
      if (member.sinceMs > beforeMs) return;
      yield member;
    }
  }

  /** Returns a random failed member, if there is one. */
  anyFailed(): Member | undefined {
    let skipped = Math.floor(this.random() * this.#failed);
    for (const member of this.#gone) if (member.state === "failed" && skipped-- === 0) return member;
    return undefined;
  }

  /** Returns up to `count` distinct random members that satisfy `fits`. If few members do, it may miss some. */
  draw(count: number, fits: (member: Member) => boolean): Member[] {
    const drawn: Member[] = [];
    const list = this.#list;
    if (list.length <= count * DRAWS) return this.#drawFromAll(count, fits);
    for (let draws = count * DRAWS; draws > 0 && drawn.length < count; draws--) {
      const member = list[Math.floor(this.random() * list.length)]!;
      if (fits(member) && !drawn.includes(member)) drawn.push(member);
    }
    return drawn.length < count && this.live < list.length / 2 ? this.#drawFromAll(count, fits) : drawn;
  }

  /** Like `draw`, but scans all members. Used when there are few, or when most do not satisfy `fits`. */
  #drawFromAll(count: number, fits: (member: Member) => boolean): Member[] {
    const fitting = this.#list.filter(fits);
    const wanted = Math.min(count, fitting.length);
    for (let index = 0; index < wanted; index++) {
      const other = index + Math.floor(this.random() * (fitting.length - index));
      [fitting[index], fitting[other]] = [fitting[other]!, fitting[index]!];
    }
    return fitting.slice(0, wanted);
  }

  /** Updates the failed count and `#gone`, which stays in order of departure. */
  #count(member: Member, sign: 1 | -1): void {
    if (member.state === "failed") this.#failed += sign;
    if (isLive(member)) return;
    if (sign === 1) this.#gone.add(member);
    else this.#gone.delete(member);
  }
}
