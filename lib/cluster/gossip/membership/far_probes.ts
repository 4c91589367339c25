import { pathTimeoutMs } from "../../../base/mod.ts";
import { isLive, type Member, type NodeId } from "./member.ts";
import type { MembershipOptions } from "./membership_options.ts";

/** The wait for a far member's answer. */
interface FarProbe {
  readonly member: Member;
  readonly incarnation: number;
  /** When to try a stream; Infinity once it has been tried. */
  streamAtMs: number;
  endMs: number;
}

/**
 * The probes of far members. They take longer than a probe interval, so they run beside the probes of near members,
 * whose failure would otherwise be found later. Any answer of the member ends its probe.
 */
export class FarProbes {
  readonly #byMember = new Map<NodeId, FarProbe>();

  constructor(private readonly options: MembershipOptions) {}

  get nextAtMs(): number {
    return this.#byMember.values().reduce((atMs, probe) => Math.min(atMs, probe.streamAtMs, probe.endMs), Infinity);
  }

  /** Begins to wait for a member that was pinged now, unless an earlier ping is still unanswered. */
  begin(member: Member, rttMs: number | undefined, nowMs: number): void {
    if (this.#byMember.has(member.id)) return;
    const streamAtMs = nowMs + pathTimeoutMs(this.options.probeTimeoutMs, "answer", rttMs);
    const endMs = streamAtMs + pathTimeoutMs(this.options.probeIntervalMs, "handshake", rttMs);
    this.#byMember.set(member.id, { member, incarnation: member.incarnation, streamAtMs, endMs });
  }

  /** Ends the wait for a member that has answered. */
  end(id: NodeId): void {
    this.#byMember.delete(id);
  }

  /** Calls `tryStream` for each member whose ping is overdue, and `fail` for each whose probe has run out. */
  tick(nowMs: number, tryStream: (member: Member, timeoutMs: number) => void, fail: (member: Member) => void): void {
    for (const probe of this.#byMember.values()) {
      // The member has refuted, restarted or gone since. Its next ping begins a new probe.
      if (probe.member.incarnation !== probe.incarnation || !isLive(probe.member)) this.end(probe.member.id);
      else if (probe.endMs <= nowMs) {
        this.end(probe.member.id);
        fail(probe.member);
      } else if (probe.streamAtMs <= nowMs) {
        probe.streamAtMs = Infinity;
        tryStream(probe.member, probe.endMs - nowMs);
      }
    }
  }

  extend(lostMs: number): void {
    for (const probe of this.#byMember.values()) {
      probe.streamAtMs += lostMs;
      probe.endMs += lostMs;
    }
  }
}
