import type { MemberStates } from "./member_states.ts";
import type { PacketBuilder } from "./packet_builder.ts";
import { isLive, type Member, type NodeId } from "./member.ts";
import type { MembershipOptions } from "./membership_options.ts";
import { pushPullMs } from "./cluster_size_scaling.ts";
import { RING_RANDOM_SENDS, ringNeighbours, ringPauseMs } from "./ring.ts";

/**
 * A new node runs another push/pull within this many gossip intervals, to catch the rumours that it missed while
 * joining.
 */
const NEWCOMER_INTERVALS = 25;

/** Runs the periodic tasks with random members: gossip, push/pull, and reconnecting to failed members. */
export class PeriodicRounds {
  /** The earliest time of the next gossip round. */
  gossipAtMs = 0;
  /** The earliest time of the next round of the ring. */
  ringAtMs = 0;
  #pushPullAtMs = 0;
  #reconnectAtMs = 0;

  constructor(
    private readonly options: MembershipOptions,
    private readonly random: () => number,
    private readonly states: MemberStates,
    private readonly packets: PacketBuilder,
  ) {}

  /** When the next push/pull or reconnect attempt is due. */
  get nextAtMs(): number {
    return Math.min(this.#pushPullAtMs, this.#reconnectAtMs);
  }

  /**
   * Schedules the first push/pull and reconnect at random times, so that nodes that start together do not run them
   * together.
   */
  restart(nowMs: number): void {
    const { gossipIntervalMs, pushPullIntervalMs, reconnectIntervalMs } = this.options;
    this.#pushPullAtMs = nowMs + this.random() * Math.min(pushPullIntervalMs, NEWCOMER_INTERVALS * gossipIntervalMs);
    this.#reconnectAtMs = nowMs + this.random() * reconnectIntervalMs;
  }

  extend(lostMs: number): void {
    this.#pushPullAtMs += lostMs;
    this.#reconnectAtMs += lostMs;
  }

  tick(nowMs: number): void {
    if (this.#pushPullAtMs <= nowMs) this.#pushPull(nowMs);
    if (this.#reconnectAtMs <= nowMs) this.#reconnect(nowMs);
  }

  gossip(nowMs: number): void {
    const { gossipIntervalMs, gossipNodes, gossipToTheDeadMs } = this.options;
    this.gossipAtMs = nowMs + gossipIntervalMs;
    // A leaving node skips failed members while any member is live, because it announces its departure only a few
    // times.
    const deadMsMax = this.states.isLeaving && this.states.table.live > 0 ? 0 : gossipToTheDeadMs;
    const hears = (member: Member) =>
      isLive(member) || (member.state === "failed" && nowMs - member.sinceMs < deadMsMax);
    for (const member of this.states.table.draw(gossipNodes, hears)) {
      if (!this.packets.gossip(member)) return;
    }
  }

  /** Sends the broadcasts that take the ring, if there are any. */
  ring(self: NodeId, behindRouters: ReadonlySet<NodeId>, areNodesBusy: boolean, nowMs: number): void {
    const { states: { table, live }, packets, options: { gossipIntervalMs } } = this;
    if (packets.forNeighbours.size === 0) return;
    const isInRing = (member: Member): boolean => isLive(member) && !behindRouters.has(member.id);
    const neighbours = ringNeighbours(self, table.values().filter(isInRing));
    const count = RING_RANDOM_SENDS[packets.rumours.size === 0 ? "calm" : "changing"];
    const others = table.draw(count, (member) => isInRing(member) && !neighbours.includes(member));
    const drawnByGossip = behindRouters.size === 0 ? [] : table.draw(packets.timesMax, isLive);
    packets.tellNeighbours([...neighbours, ...others, ...drawnByGossip.filter((member) => !isInRing(member))]);
    const hasMore = packets.forNeighbours.size > 0;
    this.ringAtMs = nowMs + (hasMore ? gossipIntervalMs : ringPauseMs(gossipIntervalMs, live, areNodesBusy));
  }

  /** Starts a push/pull with a random member. Also forgets members that have been gone for `goneKeptMs`. */
  #pushPull(nowMs: number): void {
    const { table, live } = this.states;
    const { pushPullIntervalMs, goneKeptMs } = this.options;
    this.#pushPullAtMs = nowMs + pushPullMs(pushPullIntervalMs, live);
    for (const member of [...table.goneSince(nowMs - goneKeptMs)]) this.states.forget(member);
    for (const { id, address } of table.draw(1, ({ state }) => state === "alive")) {
      this.packets.push({ kind: "push_pull", with: id, address });
    }
  }

  /** Occasionally contacts a failed member, which is the only way to detect that a partition has healed. */
  #reconnect(nowMs: number): void {
    const { table, live } = this.states;
    this.#reconnectAtMs = nowMs + this.options.reconnectIntervalMs;
    if (this.random() * live >= table.failed) return;
    const member = table.anyFailed();
    if (member !== undefined) this.packets.push({ kind: "push_pull", with: member.id, address: member.address });
  }
}
