import { isFar, MINUTE, setBounded } from "../../../base/mod.ts";
import type { Awareness } from "./local_health_awareness.ts";
import type { MemberStates } from "./member_states.ts";
import type { PacketBuilder } from "./packet_builder.ts";
import { isLive, type Member, type NodeId } from "./member.ts";
import type { Message } from "./message.ts";
import type { MembershipOptions } from "./membership_options.ts";
import type { ProbeOrder } from "./probe_order.ts";
import { FarProbes } from "./far_probes.ts";
import type { MemberDistances } from "./member_distances.ts";
import { IndirectProbes } from "./indirect_probes.ts";
import { nackMs } from "./cluster_size_scaling.ts";
import type { MembershipStats } from "./stats.ts";

/** The maximum number of outstanding pings that are timed, enough for the slowest path. Beyond it, the oldest is dropped. */
const TIMED_MAX = 512;
/** The maximum number of lost pings that are remembered. */
const LOST_MAX = 16;
/** The maximum number of far members that are pinged in one probe interval. */
const FAR_PINGS_MAX = 4;
/**
 * From this size on, a probe over a stream usually needs a handshake. Between busy machines that never ends in time,
 * and makes them miss further pings. So a node that has seen delays does without streams for `BUSY_MS`.
 */
const MANY_MEMBERS = 10;
const BUSY_MS = 1 * MINUTE;
/** For this long after pings to two members were lost, streams are used despite delays, or losses would cause suspicions. */
const LOSSY_MS = 1 * MINUTE;

/** A running probe. Its deadlines are scaled by the health score at its start. */
interface Probe {
  readonly member: Member;
  /**
   * The sequence of the ping, and later also that of the probe requests. They differ so that an intermediary's ack is
   * not taken for a late answer to the ping.
   */
  readonly sequences: number[];
  /** When to request indirect probes; Infinity once they have been requested. */
  askAtMs: number;
  endMs: number;
  nacksExpected: number;
  /** The intermediaries that have sent a nack: they are reachable, but got no answer from the target. */
  readonly nackedBy: Set<string>;
  isReachedByStream: boolean;
}

/** The dependencies of `Prober`. */
export interface ProberContext {
  readonly selfId: NodeId;
  readonly options: MembershipOptions;
  readonly random: () => number;
  readonly states: MemberStates;
  readonly distances: MemberDistances;
  readonly order: ProbeOrder;
  readonly packets: PacketBuilder;
  readonly awareness: Awareness;
  readonly stats: MembershipStats;
}

/**
 * SWIM's failure detector (section 3 of the paper). It probes one member per interval: directly, then through other
 * members and over a stream. Without an answer by the interval's end, the member becomes suspect. It also runs indirect
 * probes for other nodes.
 */
export class Prober {
  /** A broadcast payload that is sent before the ack in every answer to a ping. */
  ackPayload: Uint8Array | undefined;
  readonly #indirectProbes = new IndirectProbes();
  readonly #farProbes: FarProbes;
  /** This node's own pings, by sequence. `pausedMs` is the time for which this process was paused since. */
  readonly #timed = new Map<number, { readonly id: NodeId; readonly sentAtMs: number; pausedMs: number }>();
  /** The members that have answered only over a stream. They are probed over one even when nodes are busy. */
  readonly #needStreams = new WeakSet<Member>();
  readonly #fastestRttMs = new WeakMap<Member, number>();
  /** The latest pings that seem lost, by sequence. */
  readonly #lost = new Map<number, { readonly id: NodeId; readonly atMs: number }>();
  #busyUntilMs = -Infinity;
  #probe: Probe | undefined;
  #startAtMs: number;
  #sequence: number;

  constructor(private readonly context: ProberContext, nowMs: number) {
    this.#sequence = Math.floor(context.random() * 2 ** 32);
    this.#farProbes = new FarProbes(context.options);
    this.#startAtMs = nowMs;
    this.restart(nowMs);
  }

  get nextAtMs(): number {
    const ownAtMs = this.#probe === undefined ? this.#startAtMs : Math.min(this.#probe.askAtMs, this.#probe.endMs);
    return Math.min(ownAtMs, this.#indirectProbes.nextAtMs, this.#farProbes.nextAtMs);
  }

  /**
   * Schedules the first probe at a random time within one interval, so that nodes that start together do not probe
   * together.
   */
  restart(nowMs: number): void {
    this.#probe = undefined;
    this.#startAtMs = nowMs + this.context.random() * this.context.options.probeIntervalMs;
  }

  /** Whether a recent answer was late, which suggests that this node or others are busy. */
  seesDelays(nowMs: number): boolean {
    return nowMs < this.#busyUntilMs;
  }

  tick(nowMs: number): void {
    for (const { to, sequence, wantsNack } of this.#indirectProbes.takeEnded(nowMs)) {
      if (wantsNack) this.context.packets.send(to, { kind: "nack", sequence });
    }
    this.#tickFar(nowMs);
    if (this.#probe !== undefined && this.#probe.endMs <= nowMs) this.#fail(this.#probe, nowMs);
    if (this.#probe !== undefined && this.#probe.askAtMs <= nowMs) this.#askOthers(this.#probe, nowMs);
    if (this.#probe === undefined && this.#startAtMs <= nowMs) this.#start(nowMs);
  }

  /**
   * Extends all probe deadlines by the time for which this process was paused, since the answers may still be unread.
   */
  extend(lostMs: number): void {
    for (const timed of this.#timed.values()) timed.pausedMs += lostMs;
    this.#farProbes.extend(lostMs);
    this.#indirectProbes.extend(lostMs);
    this.#startAtMs += lostMs;
    if (this.#probe === undefined) return;
    this.#probe.askAtMs += lostMs;
    this.#probe.endMs += lostMs;
  }

  onPing(from: string, sequence: number, target: NodeId): void {
    if (target !== this.context.selfId) return;
    const before: Message[] = this.ackPayload === undefined ? [] : [{ kind: "broadcast", payload: this.ackPayload }];
    this.context.packets.send(from, ...before, { kind: "ack", sequence });
  }

  onAck(sequence: number, nowMs: number): void {
    const timed = this.#timed.get(sequence);
    this.#timed.delete(sequence);
    this.#lost.delete(sequence);
    if (timed !== undefined) {
      const rttMs = nowMs - timed.sentAtMs - timed.pausedMs;
      this.#farProbes.end(timed.id);
      // After a pause, `rttMs` is only a lower bound. A busy node would otherwise never measure a far member.
      if (timed.pausedMs === 0 || isFar(rttMs)) this.context.distances.note(timed.id, rttMs, timed.sentAtMs);
      if (timed.pausedMs === 0) {
        this.context.packets.push({ kind: "round_trip", id: timed.id, rttMs });
        if (this.#noteRoundTrip(timed.id, rttMs)) this.#busyUntilMs = nowMs + BUSY_MS;
      }
    }
    const indirect = this.#indirectProbes.take(sequence);
    if (indirect !== undefined) this.context.packets.send(indirect.to, { kind: "ack", sequence: indirect.sequence });
    else if (this.#probe?.sequences.includes(sequence)) this.#succeed(this.#probe, sequence, nowMs);
  }

  onNack(from: string, sequence: number): void {
    const probe = this.#probe;
    if (probe?.sequences.includes(sequence) && probe.nackedBy.size < probe.nacksExpected) probe.nackedBy.add(from);
  }

  /**
   * Handles a request to probe a member for another node. Only known members are probed, so that this node cannot be
   * used to send packets to arbitrary hosts.
   */
  onRequest(from: string, request: Extract<Message, { kind: "probe_request" }>, nowMs: number): void {
    const { states, packets, options, stats } = this.context;
    const member = states.table.get(request.target);
    // This node answers for a far member, which its own probes watch. The requester has not measured that member yet,
    // and would not wait long enough for its answer.
    if (member?.state === "alive" && !options.isPlainSwim && this.context.distances.isKnownFar(member.id)) {
      return packets.send(from, { kind: "ack", sequence: request.sequence });
    }
    const sequence = this.#nextSequence();
    const indirect = {
      to: from,
      sequence: request.sequence,
      wantsNack: request.wantsNack,
      endMs: nowMs + nackMs(options),
    };
    if (member === undefined || !this.#indirectProbes.add(sequence, indirect)) {
      stats.refused.relay++;
      return;
    }
    packets.send(member, { kind: "ping", sequence, target: member.id });
  }

  /** Pings a member without waiting for its answer. */
  touch(member: Member, nowMs: number): void {
    this.context.packets.send(member, {
      kind: "ping",
      sequence: this.#timedSequence(member, nowMs),
      target: member.id,
    });
  }

  onStream(id: NodeId, isReached: boolean): void {
    if (isReached) this.#farProbes.end(id);
    if (this.#probe?.member.id === id && isReached) this.#probe.isReachedByStream = true;
  }

  #tickFar(nowMs: number): void {
    const { distances, states, stats } = this.context;
    const onOverdue = (member: Member, timeoutMs: number): void => {
      distances.onOverdue(member.id);
      this.#tryStream(member, timeoutMs);
    };
    this.#farProbes.tick(nowMs, onOverdue, (member) => {
      stats.probesFailed++;
      // A member that counts as near by now has the usual probes, which also ask other members.
      if (isLive(member) && this.#isFar(member)) states.suspect(member, nowMs);
    });
  }

  #isFar({ id }: Member): boolean {
    return !this.context.options.isPlainSwim && isFar(this.context.distances.of(id));
  }

  /** Returns the next near member to probe, and pings the far members that come before it. */
  #nextNear(nowMs: number): Member | undefined {
    const { order, distances, packets, states, stats } = this.context;
    for (let pings = 0; pings < Math.min(FAR_PINGS_MAX, states.table.live); pings++) {
      const member = order.next();
      if (member === undefined || !this.#isFar(member)) return member;
      stats.probes++;
      const ping: Message = { kind: "ping", sequence: this.#timedSequence(member, nowMs), target: member.id };
      packets.send(member, ...this.#accusation(member), ping);
      this.#farProbes.begin(member, distances.of(member.id), nowMs);
    }
    return undefined;
  }

  #tryStream({ id, address }: Member, timeoutMs: number): void {
    this.context.packets.push({ kind: "probe_stream", id, address, timeoutMs });
  }

  /** Records a round trip, and returns whether it was late. A member that always takes that long is distant, not busy. */
  #noteRoundTrip(id: NodeId, rttMs: number): boolean {
    const member = this.context.states.table.get(id);
    if (member === undefined) return false;
    const fastestMs = this.#fastestRttMs.get(member);
    this.#fastestRttMs.set(member, Math.min(rttMs, fastestMs ?? Infinity));
    return rttMs - (fastestMs ?? 0) > this.context.options.probeTimeoutMs / 2;
  }

  /**
   * Records that a member has answered only by another way. A busy member would have answered the ping first. One that
   * has never answered a ping may be behind a router, which says nothing about losses.
   */
  #noteLostPing({ member, sequences: [ping] }: Probe, atMs: number): void {
    if (this.#fastestRttMs.has(member)) setBounded(this.#lost, ping!, { id: member.id, atMs }, LOST_MAX);
  }

  /** Whether the network loses datagrams. Losses to a single member only show that its path is broken. */
  #seesLosses(nowMs: number): boolean {
    const recent = [...this.#lost.values()].filter(({ atMs }) => nowMs - atMs < LOSSY_MS);
    return recent.some(({ id }) => id !== recent[0]!.id);
  }

  #start(nowMs: number): void {
    const { options, awareness, stats, packets } = this.context;
    const intervalMs = awareness.scale(options.probeIntervalMs);
    this.#startAtMs = nowMs + intervalMs;
    const member = this.#nextNear(nowMs);
    if (member === undefined) return;
    stats.probes++;
    const sequence = this.#timedSequence(member, nowMs);
    this.#probe = {
      member,
      sequences: [sequence],
      askAtMs: nowMs + awareness.scale(options.probeTimeoutMs),
      endMs: nowMs + intervalMs,
      nacksExpected: 0,
      nackedBy: new Set(),
      isReachedByStream: false,
    };
    const ping: Message = { kind: "ping", sequence, target: member.id };
    packets.send(member, ...this.#accusation(member), ping);
  }

  /** Returns the suspect message to put before a ping, so that the member's answer already carries its refutation. */
  #accusation({ id, incarnation, state }: Member): Message[] {
    const { options, selfId } = this.context;
    if (state !== "suspect" || options.isPlainSwim) return [];
    return [{ kind: "suspect", id, incarnation, from: selfId }];
  }

  #askOthers(probe: Probe, nowMs: number): void {
    const { states, packets, options } = this.context;
    const { member } = probe;
    const sequence = this.#nextSequence();
    probe.sequences.push(sequence);
    probe.askAtMs = Infinity;
    const others = states.table.draw(
      options.indirectProbes,
      (other) => other !== member && other.state === "alive" && !this.#isFar(other),
    );
    const wantsNack = !options.isPlainSwim;
    probe.nacksExpected = wantsNack ? others.length : 0;
    for (const other of others) {
      packets.send(other, { kind: "probe_request", sequence, target: member.id, wantsNack });
    }
    const isOnlyBusy = this.seesDelays(nowMs) && !this.#seesLosses(nowMs);
    if (states.live >= MANY_MEMBERS && isOnlyBusy && !this.#needStreams.has(member)) return;
    this.#tryStream(member, probe.endMs - nowMs);
  }

  #succeed(probe: Probe, sequence: number, nowMs: number): void {
    if (sequence !== probe.sequences[0]) this.#noteLostPing(probe, nowMs);
    this.#probe = undefined;
    this.context.awareness.apply(-1);
  }

  /**
   * Ends a probe that got no ack. Intermediaries that sent no nack worsen this node's health score; without
   * intermediaries, every failure does.
   */
  #fail(probe: Probe, nowMs: number): void {
    const { awareness, states, stats } = this.context;
    const { member, nacksExpected, nackedBy, isReachedByStream } = probe;
    this.#probe = undefined;
    stats.probesFailed++;
    if (isReachedByStream) {
      this.#needStreams.add(member);
      this.#noteLostPing(probe, nowMs);
      return;
    }
    awareness.apply(nacksExpected === 0 ? 1 : nacksExpected - nackedBy.size);
    if (isLive(member)) states.suspect(member, nowMs);
  }

  #timedSequence({ id }: Member, sentAtMs: number): number {
    const sequence = this.#nextSequence();
    setBounded(this.#timed, sequence, { id, sentAtMs, pausedMs: 0 }, TIMED_MAX);
    return sequence;
  }

  #nextSequence(): number {
    this.#sequence = (this.#sequence + 1) % 2 ** 32;
    return this.#sequence;
  }
}
