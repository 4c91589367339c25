import { CellError } from "../../../base/mod.ts";
import { Awareness, AWARENESS_MAX } from "./local_health_awareness.ts";
import { MemberDistances } from "./member_distances.ts";
import { MemberStates } from "./member_states.ts";
import type { Effect } from "./membership_effect.ts";
import { ADDRESS_BYTES_MAX, BROADCAST_BYTES_MAX } from "./protocol_limits.ts";
import { PacketBuilder } from "./packet_builder.ts";
import { type MemberView, type NodeId, type RecordReader, type Self, viewOf } from "./member.ts";
import type { Message } from "./message.ts";
import { LAN, type MembershipOptions } from "./membership_options.ts";
import { decodePacket, encodeMessage } from "./packet.ts";
import { ProbeOrder } from "./probe_order.ts";
import { Prober } from "./prober.ts";
import { RING_MEMBERS_MIN } from "./ring.ts";
import { PeriodicRounds } from "./periodic_rounds.ts";
import { decodeState, digestOf, encodeState } from "./push_pull_state.ts";
import { type MembershipStats, newStats } from "./stats.ts";

/**
 * One node's SWIM membership state machine. Every input takes the monotonic time and returns the effects to run, in
 * order. After any input, `nextAtMs` is when `tick` should next be called.
 */
export class Membership {
  readonly stats: MembershipStats = newStats();
  /** The live members that are behind a router, which the ring leaves out. The driver maintains the set. */
  readonly behindRouters: Set<NodeId> = new Set();
  /** The round trips to the members. The driver adds those that handshakes measure. */
  readonly distances: MemberDistances;
  readonly #options: MembershipOptions;
  readonly #packets: PacketBuilder;
  readonly #awareness: Awareness;
  readonly #states: MemberStates;
  readonly #prober: Prober;
  readonly #sinceMs: number;
  readonly #rounds: PeriodicRounds;

  /**
   * `incarnationFirst` should exceed the incarnations of this node's earlier runs; the seconds since 1970 will do. If
   * it does not, this node learns the old incarnation from the first node that it meets, and continues above it.
   */
  constructor(
    private readonly self: Self,
    options: Partial<MembershipOptions>,
    random: () => number,
    readRecord: RecordReader,
    nowMs: number,
    incarnationFirst = 0,
  ) {
    this.#options = { ...LAN, ...options };
    this.#sinceMs = nowMs;
    const { membersMax, isPlainSwim } = this.#options;
    const awareness = new Awareness(isPlainSwim ? 1 : AWARENESS_MAX);
    const packets = new PacketBuilder(this.#options, this.stats, () => this.#states.live);
    this.distances = new MemberDistances(membersMax);
    const shared = { options: this.#options, random, stats: this.stats, distances: this.distances };
    const order = new ProbeOrder(membersMax, random, (member) => this.#states.table.get(member.id) === member);
    this.#states = new MemberStates({
      ...shared,
      self,
      readRecord,
      packets,
      awareness,
      incarnation: incarnationFirst,
      onJoined: (member) => order.add(member),
    });
    this.#prober = new Prober({ ...shared, selfId: self.id, states: this.#states, order, packets, awareness }, nowMs);
    this.#rounds = new PeriodicRounds(this.#options, random, this.#states, packets);
    this.#awareness = awareness;
    this.#packets = packets;
  }

  /** This node's local health score: 0 is healthy, and higher means that it is falling behind. */
  get healthScore(): number {
    return this.#awareness.score;
  }

  /** This node's own incarnation. */
  get incarnation(): number {
    return this.#states.own.incarnation;
  }

  /** The number of members that are alive or suspect, including this node. */
  get live(): number {
    return this.#states.live;
  }

  /** Whether the goodbye from `leave` has been sent often enough for the process to exit. */
  get hasLeft(): boolean {
    return this.#states.isLeaving && (this.#states.table.live === 0 || !this.#packets.rumours.has(this.self.id));
  }

  /** Returns all known members, including failed and departed members, this node first. */
  members(): MemberView[] {
    return [this.#ownView(), ...this.#states.table.values().map(viewOf)];
  }

  /** Returns up to `max` other live members, roughly the most recently joined, newest first. */
  newestLive(max: number): NodeId[] {
    return this.#states.table.newestLive(max);
  }

  member(id: NodeId): MemberView | undefined {
    if (id === this.self.id) return this.#ownView();
    const member = this.#states.table.get(id);
    return member === undefined ? undefined : viewOf(member);
  }

  /** When `tick` should next be called; Infinity while this node knows no other member. */
  get nextAtMs(): number {
    if (this.#states.table.size === 0) return this.#dueMs;
    const gossipAtMs = this.#packets.hasRumours ? this.#rounds.gossipAtMs : Infinity;
    return Math.min(gossipAtMs, this.#packets.forNeighbours.size > 0 ? this.#rounds.ringAtMs : Infinity, this.#dueMs);
  }

  /**
   * The time of the next scheduled work, excluding gossip rounds. Queued gossip may have waited for a recipient, so it
   * must not count as overdue.
   */
  get #dueMs(): number {
    const { nextAtMs, table, isLeaving } = this.#states;
    if (isLeaving) return Infinity;
    return table.size === 0 ? nextAtMs : Math.min(nextAtMs, this.#prober.nextAtMs, this.#rounds.nextAtMs);
  }

  /** Does what is due. */
  tick(nowMs: number): Effect[] {
    return this.#input(nowMs, () => {
      const isLeaving = this.#states.isLeaving;
      const isAlone = this.#states.table.size === 0;
      if (!isLeaving && !isAlone) {
        this.#prober.tick(nowMs);
        this.#rounds.tick(nowMs);
      }
      // Run this after the prober, whose result may be the confirmation that ends a suspicion.
      if (!isLeaving) this.#states.tick(nowMs);
      if (isAlone) return;
      if (this.#rounds.ringAtMs <= nowMs || isLeaving) {
        this.#rounds.ring(this.self.id, this.behindRouters, this.#prober.seesDelays(nowMs), nowMs);
      }
      if (this.#rounds.gossipAtMs <= nowMs) this.#rounds.gossip(nowMs);
    });
  }

  /** Processes a packet from the address `from`. Never throws; rejected input is counted in `stats`. */
  receive(from: string, packet: Uint8Array, nowMs: number): Effect[] {
    this.stats.packetsIn++;
    const messages = isAddress(from) ? decodePacket(packet) : undefined;
    if (messages === undefined) {
      this.stats.refused.malformed++;
      return [];
    }
    return this.#input(nowMs, () => {
      for (const message of messages) this.#hear(from, message, nowMs);
    });
  }

  /**
   * Broadcasts a payload to all members, best effort: it is not stored, and a member may occasionally miss it. It
   * replaces a queued payload with the same key. Each receiver decides whether to forward it. Throws INVALID_ARGUMENT
   * if it is too long. With `mayUseRing`, a large cluster sends it less often (see ring.ts).
   */
  broadcast(key: string, payload: Uint8Array, nowMs: number, mayUseRing: boolean = false): void {
    if (payload.length > BROADCAST_BYTES_MAX) {
      const found = `broadcasting ${key}: the payload has ${payload.length} bytes`;
      throw new CellError("INVALID_ARGUMENT", `${found}; expected at most ${BROADCAST_BYTES_MAX}`);
    }
    this.#noticeLostTime(nowMs);
    const { broadcasts, forNeighbours } = this.#packets;
    const usesRing = mayUseRing && this.live >= RING_MEMBERS_MIN;
    const [used, unused] = usesRing ? [forNeighbours, broadcasts] : [broadcasts, forNeighbours];
    used.put(key, encodeMessage({ kind: "broadcast", payload }));
    unused.remove(key);
    this.stats.broadcastsDropped = broadcasts.dropped + forNeighbours.dropped;
  }

  /**
   * Returns 8 bytes that are equal on two nodes that know the same live members. Nodes compare digests first, and
   * exchange states only if they differ. The answering node should merge before it sends its state, so that the state
   * includes its refutations.
   */
  digest(): Uint8Array {
    return digestOf([this.#ownView(), ...this.#states.table.values()]);
  }

  /** Returns this node's encoded member list, at most STATE_BYTES_MAX bytes. */
  state(): Uint8Array {
    return encodeState([this.#ownView(), ...this.#states.table.values()]);
  }

  /** Merges another node's encoded member list. Never throws. */
  merge(state: Uint8Array, nowMs: number): Effect[] {
    const entries = decodeState(state);
    if (entries === undefined) {
      this.stats.refused.malformed++;
      return [];
    }
    return this.#input(nowMs, () => this.#states.merge(entries, nowMs));
  }

  /** Signs and announces a new record of this node, at the next incarnation. */
  updateSelf(nowMs: number): Effect[] {
    return this.#input(nowMs, () => {
      this.#states.own.raise(this.incarnation + 1);
      if (!this.#states.isLeaving) this.#states.announce();
    });
  }

  /** Announces that this node is leaving. The caller must keep calling `tick` until `hasLeft` is true. */
  leave(nowMs: number): Effect[] {
    return this.#input(nowMs, () => {
      if (this.#states.isLeaving) return;
      this.#states.isLeaving = true;
      const { rumours } = this.#packets;
      const { incarnation, record } = this.#states.own;
      const hasPendingUpdate = rumours.has(this.self.id);
      rumours.put(this.self.id, encodeMessage({ kind: "left", id: this.self.id, incarnation }));
      // Send the pending record too: a node ignores a goodbye for an incarnation whose record it has not seen.
      if (hasPendingUpdate) {
        rumours.put(`${this.self.id} record`, encodeMessage({ kind: "alive", id: this.self.id, incarnation, record }));
      }
      this.#rounds.gossip(nowMs);
    });
  }

  /** Suspects an alive member without a probe, because the caller has other evidence, and tells the member so. */
  suspect(id: NodeId, nowMs: number): Effect[] {
    return this.#input(nowMs, () => {
      const member = this.#states.table.get(id);
      if (member?.state !== "alive") return;
      this.#states.suspect(member, nowMs);
      this.#states.tellAccused(member);
    });
  }

  /**
   * Declares a suspect failed before its suspicion times out, because the caller has other evidence. Does nothing to a
   * member in any other state. The member can refute the failure as usual.
   */
  failSuspect(id: NodeId, nowMs: number): Effect[] {
    return this.#input(nowMs, () => {
      const member = this.#states.table.get(id);
      if (member?.state !== "suspect") return;
      this.#states.hearGone({ kind: "failed", id, incarnation: member.incarnation }, nowMs);
    });
  }

  /** Forgets a member that was revoked; it is not taken again while `readRecord` refuses it. */
  remove(id: NodeId, nowMs: number): Effect[] {
    return this.#input(nowMs, () => {
      const member = this.#states.table.get(id);
      if (member !== undefined) this.#states.forget(member);
    });
  }

  /**
   * Reports that a member has sent a packet. If it is considered gone, it is notified so that it can refute that.
   * Callers must rate-limit this per member.
   */
  hasSpoken(id: NodeId, from: string, nowMs: number): Effect[] {
    return this.#input(nowMs, () => this.#states.tellGone(id, from));
  }

  /**
   * Attaches `payload` to every future answer to a ping. The payload has the form of a broadcast, but only the pinging
   * node gets it.
   */
  answerPingsWith(payload: Uint8Array): void {
    this.#prober.ackPayload = payload;
  }

  /**
   * Pings a member to keep a NAT router's mapping alive and to measure the round trip. A member that does not answer
   * this ping is not suspected.
   */
  touch(id: NodeId, nowMs: number): Effect[] {
    return this.#input(nowMs, () => {
      const member = this.#states.table.get(id);
      if (member !== undefined) this.#prober.touch(member, nowMs);
    });
  }

  /** Reports the result of a `probe_stream` effect. */
  onProbeStream(id: NodeId, isReached: boolean, nowMs: number): void {
    this.#noticeLostTime(nowMs);
    this.#prober.onStream(id, isReached);
  }

  /** Runs `act` with the bookkeeping that every input needs, and returns the effects. */
  #input(nowMs: number, act: () => void): Effect[] {
    this.#noticeLostTime(nowMs);
    const wasAlone = this.#states.table.size === 0;
    act();
    if (wasAlone && this.#states.table.size > 0) {
      this.#prober.restart(nowMs);
      this.#rounds.restart(nowMs);
    }
    return this.#packets.take();
  }

  /**
   * Detects that this process was paused, from work that is long overdue. Postpones all deadlines by the lost time,
   * plus one probe timeout to read the packets that arrived meanwhile. Nothing is overdue afterwards, so a pause counts
   * once.
   */
  #noticeLostTime(nowMs: number): void {
    const { isPlainSwim, probeTimeoutMs } = this.#options;
    const lostMs = nowMs - this.#dueMs;
    if (isPlainSwim || lostMs < probeTimeoutMs) return;
    const forgivenMs = lostMs + probeTimeoutMs;
    this.stats.lapses++;
    this.#prober.extend(forgivenMs);
    this.#states.extend(forgivenMs);
    this.#rounds.extend(forgivenMs);
    this.#awareness.apply(1);
  }

  #hear(from: string, message: Message, nowMs: number): void {
    switch (message.kind) {
      case "ping":
        return this.#prober.onPing(from, message.sequence, message.target);
      case "ack":
        return this.#prober.onAck(message.sequence, nowMs);
      case "nack":
        return this.#prober.onNack(from, message.sequence);
      case "probe_request":
        return this.#prober.onRequest(from, message, nowMs);
      case "alive":
        return this.#states.hearAlive(message, nowMs);
      case "suspect":
        return this.#states.hearSuspect(message, nowMs);
      case "failed":
      case "left":
        return this.#states.hearGone(message, nowMs);
      case "broadcast":
        return this.#packets.push({ kind: "broadcast", payload: message.payload.slice(), from });
    }
  }

  #ownView(): MemberView {
    const { incarnation, record, address } = this.#states.own;
    const state = this.#states.isLeaving ? "left" : "alive";
    return { id: this.self.id, incarnation, state, address, record, sinceMs: this.#sinceMs };
  }
}

function isAddress(text: string): boolean {
  return text.length <= ADDRESS_BYTES_MAX && /^[\x21-\x7e]+$/.test(text);
}
