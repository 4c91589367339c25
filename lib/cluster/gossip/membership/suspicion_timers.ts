import type { Member, NodeId } from "./member.ts";
import type { Suspicion } from "./suspicion.ts";

/** Tracks the suspect members and their earliest timeout. */
export class SuspicionTimers {
  /** A lower bound on the time at which the next suspicion times out. */
  nextAtMs = Infinity;
  readonly #members = new Set<Member>();

  begin(member: Member, suspicion: Suspicion): void {
    member.suspicion = suspicion;
    this.#members.add(member);
    this.nextAtMs = Math.min(this.nextAtMs, suspicion.endMs);
  }

  /** Counts another accuser, which may shorten the suspect's time; false when that changes nothing. */
  confirm({ suspicion }: Member, from: NodeId): boolean {
    if (suspicion === undefined || !suspicion.confirm(from)) return false;
    this.nextAtMs = Math.min(this.nextAtMs, suspicion.endMs);
    return true;
  }

  /** Cancels a member's suspicion timer, whatever its new state is. */
  end(member: Member): void {
    member.suspicion = undefined;
    this.#members.delete(member);
  }

  /** Returns the members whose suspicion has timed out. */
  over(nowMs: number): Member[] {
    if (this.nextAtMs > nowMs) return [];
    const over: Member[] = [];
    this.nextAtMs = Infinity;
    for (const member of this.#members) {
      const { endMs } = member.suspicion!;
      if (endMs > nowMs) this.nextAtMs = Math.min(this.nextAtMs, endMs);
      else over.push(member);
    }
    return over;
  }

  /** Extends all suspicion timers by `lostMs`. */
  extend(lostMs: number): void {
    for (const { suspicion } of this.#members) suspicion!.extend(lostMs);
    this.nextAtMs += lostMs;
  }
}
