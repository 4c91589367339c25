import { backoffMs, formatAddress, SECOND } from "../../../base/mod.ts";
import type { NodeId } from "../../../net/identity/mod.ts";
import type { StreamTarget } from "../push_pull/stream_target.ts";
import type { SocketAddress } from "../transport/socket_address.ts";

/** The maximum number of absent members dialed at a time. Any member that answers reports all the others. */
export const ABSENT_DIALED_MAX = 8;
/** The maximum number of addresses dialed for one member. */
const ADDRESSES_DIALED_MAX = 4;
/** The delay after the first attempt to reach an absent member. It doubles up to `DIAL_MS`. */
const FIRST_DIAL_MS = 1 * SECOND;
/**
 * The usual interval between attempts to reach an absent member. A small cluster finds a rebooted machine within this
 * time.
 */
export const DIAL_MS = 4 * SECOND;
/** Roughly how many members dial an absent member per `DIAL_MS`. In a larger cluster, each member dials less often. */
const DIALERS = 8;
/**
 * The minimum interval between attempts to reach an absent member, as a fraction of its absence: 4 s after a day, 2
 * minutes after a month. Its address may have been reassigned.
 */
const ABSENCE_SHARE = 1 / 20_000;
/**
 * One in this many attempts to reach an absent member also opens a stream, because a member that missed a gossip key
 * rotation cannot decrypt a hello datagram.
 */
export const TRIES_PER_STREAM = 4;

/** A member that has failed or said goodbye, and was not removed. */
export interface AbsentMember {
  readonly id: NodeId;
  readonly addresses: readonly string[];
  readonly gossipPort: number;
  readonly nodePort: number;
  /** How long the member has been absent. */
  readonly absentMs: number;
}

/** The dependencies of `AbsentMemberDialer`. */
export interface AbsentMemberDialerDependencies {
  absent(): readonly AbsentMember[];
  /** The number of live members, with this node. */
  live(): number;
  /** Whether a living member, or this node itself, is at this address. */
  isMemberAt(address: string): boolean;
  sayHello(to: SocketAddress): void;
  /** Attempts a full state exchange over a stream. Failures are expected and not logged. */
  search(target: StreamTarget): void;
}

/**
 * Periodically dials members that are away. A returning member dials the nodes that it remembers, but cannot reach a
 * node behind NAT or a firewall, so that node has to send the first packet.
 */
export class AbsentMemberDialer {
  /** When `tick` should next be called; Infinity while no member is away. */
  nextAtMs = 0;
  #schedules = new Map<NodeId, { readonly tries: number; readonly atMs: number }>();

  constructor(private readonly deps: AbsentMemberDialerDependencies) {}

  /** Schedules a `tick` because a member has joined or left. */
  onMembersChanged(nowMs: number): void {
    this.nextAtMs = Math.min(this.nextAtMs, nowMs + FIRST_DIAL_MS);
  }

  /** Dials the members that are due, preferring those that left most recently. */
  tick(nowMs: number): void {
    const absent = this.deps.absent().toSorted((a, b) => a.absentMs - b.absentMs).slice(0, ABSENT_DIALED_MAX);
    this.#schedules = new Map(absent.map((member) => {
      const schedule = this.#schedules.get(member.id) ?? { tries: 0, atMs: nowMs };
      if (schedule.atMs > nowMs) return [member.id, schedule];
      const tries = schedule.tries + 1;
      this.#dial(member, tries % TRIES_PER_STREAM === 0);
      return [member.id, { tries, atMs: nowMs + this.#waitMs(tries, member.absentMs) }];
    }));
    this.nextAtMs = Math.min(...this.#schedules.values().map(({ atMs }) => atMs));
  }

  #dial({ addresses, gossipPort, nodePort }: AbsentMember, isWithStream: boolean): void {
    const isFree = (host: string): boolean => !this.deps.isMemberAt(formatAddress(host, gossipPort));
    const hosts = addresses.filter(isFree).slice(0, ADDRESSES_DIALED_MAX);
    for (const host of hosts) this.deps.sayHello({ host, port: gossipPort });
    if (isWithStream && hosts.length > 0) this.deps.search({ node: undefined, hosts, nodePort, tlsPort: nodePort });
  }

  #waitMs(tries: number, absentMs: number): number {
    const usualMs = Math.max(DIAL_MS, absentMs * ABSENCE_SHARE);
    return backoffMs(tries, FIRST_DIAL_MS, usualMs) * Math.ceil(this.deps.live() / DIALERS);
  }
}
