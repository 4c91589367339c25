import { compareBytes, isFar, pathTimeoutMs } from "../../../base/mod.ts";
import type { Awareness } from "./local_health_awareness.ts";
import type { Change } from "./membership_effect.ts";
import {
  ACCUSATIONS_PER_MERGE_MAX,
  CONFLICT_WINDOW_MS,
  GONE_ASKERS,
  REFUSALS_PER_MERGE_MAX,
} from "./protocol_limits.ts";
import type { PacketBuilder } from "./packet_builder.ts";
import { isLive, type Member, type NodeId, type RecordFacts, type RecordReader, type Self, viewOf } from "./member.ts";
import type { MemberDistances } from "./member_distances.ts";
import { MemberTable } from "./member_table.ts";
import type { Alive, Gone, Message, Suspect } from "./message.ts";
import type { MembershipOptions } from "./membership_options.ts";
import { OwnIncarnation, type RefutationResult } from "./own_incarnation.ts";
import { encodeMessage } from "./packet.ts";
import { confirmationsExpected, suspicionMsMin } from "./cluster_size_scaling.ts";
import type { StateEntry } from "./push_pull_state.ts";
import type { MembershipStats } from "./stats.ts";
import { SuspicionTimers } from "./suspicion_timers.ts";
import { Suspicion } from "./suspicion.ts";

/**
 * The fraction of the usual retransmissions that is skipped for a message that confirms an existing suspicion. Such a
 * message only shortens a timeout whose result is broadcast anyway, so not every node needs it. With 1 % slow members,
 * this saves at least a tenth of all packets.
 */
const CONFIRMATION_TOLD = 0.5;

/** The dependencies of `MemberStates`. */
export interface MemberStatesContext {
  readonly self: Self;
  readonly options: MembershipOptions;
  readonly readRecord: RecordReader;
  readonly random: () => number;
  readonly packets: PacketBuilder;
  readonly awareness: Awareness;
  readonly distances: MemberDistances;
  readonly stats: MembershipStats;
  readonly incarnation: number;
  /** Called for a newly known member, so that it gets probed. */
  readonly onJoined: (member: Member) => void;
}

/**
 * The state of each other member, as this node sees it. Claims come in from packets, push/pulls and this node's own
 * probes. A claim that changes a state is passed on as a rumour and reported to the driver. Claims are ordered by
 * incarnation, and within one alive < suspect < failed < left: so all nodes believe the same in the end, in whatever
 * order they heard.
 */
export class MemberStates {
  readonly table: MemberTable;
  readonly own: OwnIncarnation;
  /** Whether this node is leaving the cluster. It then no longer refutes claims that it has failed. */
  isLeaving = false;
  readonly #suspicionTimers = new SuspicionTimers();
  /** True while a node that knew no members merges its first state. */
  #isNew = false;
  #ownConflictAtMs = -Infinity;

  constructor(private readonly context: MemberStatesContext) {
    const { self, options, readRecord, random, incarnation } = context;
    this.table = new MemberTable(options.membersMax, random);
    this.own = new OwnIncarnation(self, readRecord, incarnation, options.probeIntervalMs);
  }

  /** The number of live members, including this node. */
  get live(): number {
    return this.table.live + 1;
  }

  /** When `tick` should next be called. */
  get nextAtMs(): number {
    return Math.min(this.own.settleAtMs, this.#suspicionTimers.nextAtMs);
  }

  /** Broadcasts this node's current record. */
  announce(): void {
    this.#tell({ kind: "alive", id: this.context.self.id, incarnation: this.own.incarnation, record: this.own.record });
  }

  hearAlive({ id, incarnation, record }: Omit<Alive, "kind">, nowMs: number): void {
    if (id === this.context.self.id) return this.#hearOwnRecord(incarnation, record, nowMs);
    const member = this.table.get(id);
    if (member !== undefined && incarnation <= member.incarnation) return;
    const facts = this.#read(id, incarnation, record);
    if (facts === undefined) return;
    if (member === undefined) return this.#join(id, incarnation, record.slice(), facts, nowMs);
    const { state } = member;
    this.#renew(member, incarnation, record.slice(), facts, nowMs);
    this.#setState(member, "alive", nowMs);
    this.#tell({ kind: "alive", id, incarnation, record: member.record });
    this.#change(state === "alive" ? "updated" : state === "left" ? "joined" : "alive_again", member);
  }

  hearSuspect({ id, incarnation, from }: Omit<Suspect, "kind">, nowMs: number): void {
    if (id === this.context.self.id) return this.#refute(incarnation);
    const member = this.#accusable(id, incarnation);
    if (member === undefined) return;
    if (member.suspicion !== undefined) return this.#confirm(member, from);
    if (member.state !== "alive") return;
    const { options, distances } = this.context;
    const minMs = suspicionMsMin(options, this.live);
    // The confirmations of far members come too late to shorten a suspicion, so none are expected.
    const far = distances.knownFar().filter((other) => other !== id && this.table.get(other)?.state === "alive");
    const expected = confirmationsExpected(options, this.live - far.length);
    this.#setState(member, "suspect", nowMs);
    const maxMs = minMs * options.suspicionMaxMultiplier;
    const rttMs = distances.of(id);
    const pathMs = isFar(rttMs) && !options.isPlainSwim ? pathTimeoutMs(0, "answer", rttMs) : 0;
    this.#suspicionTimers.begin(member, new Suspicion(from, expected, minMs + pathMs, maxMs + pathMs, nowMs));
    this.#tell({ kind: "suspect", id, incarnation, from });
    this.#change("suspected", member);
  }

  /**
   * Handles an unsigned claim that a member has failed or left. Accepts it at once, and may forward it to the member so
   * that it can refute it.
   */
  hearGone(gone: Gone, nowMs: number): void {
    if (gone.id === this.context.self.id) return this.#refute(gone.incarnation);
    const member = this.#accusable(gone.id, gone.incarnation);
    if (member === undefined) return;
    if (isLive(member) && this.context.random() * this.live < GONE_ASKERS) {
      this.context.packets.send(member, gone);
    }
    this.#setGone(member, gone.kind, nowMs);
  }

  /**
   * Tells a member that still sends packets that it is considered gone, so that it refutes that unless it is leaving.
   */
  tellGone(id: NodeId, to: string): void {
    const member = this.table.get(id);
    if (member === undefined || member.state === "alive" || member.state === "suspect") return;
    this.context.packets.send(to, { kind: member.state, id, incarnation: member.incarnation });
  }

  #setGone(member: Member, kind: Gone["kind"], nowMs: number): void {
    if (member.state === "left" || member.state === kind) return;
    const { id, incarnation } = member;
    this.#setState(member, kind, nowMs);
    this.context.distances.onGone(id, nowMs);
    this.#tell({ kind, id, incarnation });
    this.#change(kind, member);
  }

  /**
   * Merges another node's member list. A member listed as failed only becomes suspect here, so it can refute that. A
   * node that knew no members does not rebroadcast the list, since all other nodes have it.
   */
  merge(entries: readonly StateEntry[], nowMs: number): void {
    this.#isNew = this.table.size === 0;
    this.#merge(entries, nowMs);
    this.#isNew = false;
  }

  #merge(entries: readonly StateEntry[], nowMs: number): void {
    let accusations = 0;
    const { refused } = this.context.stats;
    const refusedMax = refused.record + REFUSALS_PER_MERGE_MAX;
    for (const entry of entries) {
      if (refused.record >= refusedMax) return;
      const member = this.table.get(entry.id);
      const isGone = entry.state === "failed" || entry.state === "left";
      if (isGone && member === undefined && entry.id !== this.context.self.id) continue;
      if (isGone && member !== undefined && !isLive(member)) {
        this.#renewGone(member, entry, nowMs);
        continue;
      }
      this.hearAlive(entry, nowMs);
      if (entry.state === "left") this.hearGone({ ...entry, kind: "left" }, nowMs);
      if (entry.state !== "suspect" && entry.state !== "failed") continue;
      this.hearSuspect({ ...entry, from: this.context.self.id }, nowMs);
      const accused = this.table.get(entry.id);
      if (accused?.state === "suspect" && accusations++ < ACCUSATIONS_PER_MERGE_MAX) this.tellAccused(accused);
    }
  }

  /** Marks a member as suspect after this node's probe of it has failed. */
  suspect(member: Member, nowMs: number): void {
    const { id, incarnation } = member;
    this.hearSuspect({ id, incarnation, from: this.context.self.id }, nowMs);
  }

  /** Declares suspects failed when their suspicion times out, and sends any delayed refutation. */
  tick(nowMs: number): void {
    if (this.own.settleAtMs <= nowMs) this.#refuted(this.own.settle(nowMs));
    for (const { id, incarnation } of this.#suspicionTimers.over(nowMs)) {
      const member = this.#accusable(id, incarnation);
      if (member !== undefined) this.#declareFailed(member, nowMs);
    }
  }

  /**
   * Marks a suspect as failed. If this node may have been offline itself, it tells the others only of its suspicion,
   * which may never have reached them. They would accept a failure at once.
   */
  #declareFailed(member: Member, nowMs: number): void {
    const { awareness, self } = this.context;
    const { id, incarnation, suspicion } = member;
    const isDoubtful = suspicion?.confirmations === 0 && (suspicion.expected > 0 || awareness.score > 0);
    this.#setGone(member, "failed", nowMs);
    if (isDoubtful) this.#tell({ kind: "suspect", id, incarnation, from: self.id });
  }

  /** Extends all suspicion timers by `lostMs`. */
  extend(lostMs: number): void {
    this.own.settleAtMs += lostMs;
    this.#suspicionTimers.extend(lostMs);
  }

  forget(member: Member): void {
    this.#suspicionTimers.end(member);
    this.table.remove(member);
    this.context.distances.forget(member.id);
    this.context.packets.rumours.remove(member.id);
    this.#change("removed", member);
  }

  /** Forgets the member that has been gone longest. Returns false if all members are live. */
  #evictOne(): boolean {
    const { goneLongest } = this.table;
    if (goneLongest === undefined) this.context.stats.refused.table_full++;
    else this.forget(goneLongest);
    return goneLongest !== undefined;
  }

  /** Tells a member directly that it is suspect, ahead of the gossip. */
  tellAccused({ id, incarnation, address }: Member): void {
    const { packets, self, options } = this.context;
    if (!options.isPlainSwim) packets.send({ id, address }, { kind: "suspect", id, incarnation, from: self.id });
  }

  #join(id: NodeId, incarnation: number, record: Uint8Array, { address }: RecordFacts, nowMs: number): void {
    const member: Member = {
      id,
      incarnation,
      state: "alive",
      address,
      record,
      sinceMs: nowMs,
      suspicion: undefined,
      index: 0,
      addressBefore: undefined,
      movedAtMs: nowMs,
      conflictAtMs: -Infinity,
    };
    if (this.table.isFull && !this.#evictOne()) return;
    this.table.add(member);
    this.context.onJoined(member);
    this.#tell({ kind: "alive", id, incarnation, record });
    this.#change("joined", member);
  }

  #renew(member: Member, incarnation: number, record: Uint8Array, { address }: RecordFacts, nowMs: number): void {
    member.incarnation = incarnation;
    member.record = record;
    if (address === member.address) return;
    const isBack = address === member.addressBefore && nowMs - member.movedAtMs < CONFLICT_WINDOW_MS;
    if (isBack && isLive(member) && nowMs - member.conflictAtMs > CONFLICT_WINDOW_MS) {
      member.conflictAtMs = nowMs;
      this.#conflict(member.id, member.address, address);
    }
    member.addressBefore = member.address;
    member.address = address;
    member.movedAtMs = nowMs;
  }

  /** Updates a gone member to a later incarnation at which it is also gone, without marking it alive in between. */
  #renewGone(member: Member, { id, incarnation, record, state }: StateEntry, nowMs: number): void {
    if (incarnation > member.incarnation) {
      const facts = this.#read(id, incarnation, record);
      if (facts !== undefined) this.#renew(member, incarnation, record.slice(), facts, nowMs);
    }
    if (state === "left") this.hearGone({ kind: "left", id, incarnation }, nowMs);
  }

  /** Returns the accused member, but only if `incarnation` matches the member's signed record. */
  #accusable(id: NodeId, incarnation: number): Member | undefined {
    const member = this.table.get(id);
    if (member === undefined || incarnation < member.incarnation) return undefined;
    if (incarnation === member.incarnation) return member;
    this.context.stats.refused.unproven++;
    return undefined;
  }

  #confirm(member: Member, from: NodeId): void {
    const accuser = this.table.get(from);
    const isAccuser = from === this.context.self.id || (accuser !== undefined && isLive(accuser));
    if (!isAccuser || !this.#suspicionTimers.confirm(member, from)) return;
    const { packets } = this.context;
    const message = encodeMessage({ kind: "suspect", id: member.id, incarnation: member.incarnation, from });
    packets.rumours.put(member.id, message, Math.floor(packets.timesMax * CONFIRMATION_TOLD));
  }

  #hearOwnRecord(incarnation: number, record: Uint8Array, nowMs: number): void {
    const { own } = this;
    if (this.isLeaving || incarnation < own.incarnation) return;
    if (incarnation === own.incarnation && compareBytes(record, own.record) === 0) return;
    const facts = this.#read(this.context.self.id, incarnation, record);
    if (facts === undefined) return;
    this.#refuted(own.foreign(incarnation, nowMs));
    if (!own.hasDouble || nowMs - this.#ownConflictAtMs <= CONFLICT_WINDOW_MS) return;
    this.#ownConflictAtMs = nowMs;
    this.#conflict(this.context.self.id, own.address, facts.address);
  }

  #refute(incarnation: number): void {
    if (this.isLeaving) return;
    // The accuser has missed this node's restart. Routers may keep the members that know of it from telling the accuser.
    if (incarnation < this.context.incarnation) return this.announce();
    const result = this.own.accused(incarnation);
    this.#refuted(result);
    if (result === "refuted") this.context.awareness.apply(1);
  }

  #refuted(result: RefutationResult): void {
    if (result === "refuted") this.announce();
    if (result === "jump") this.context.stats.refused.jump++;
  }

  #read(id: NodeId, incarnation: number, record: Uint8Array): RecordFacts | undefined {
    const facts = this.context.readRecord(id, incarnation, record);
    if (facts === undefined) this.context.stats.refused.record++;
    return facts;
  }

  #setState(member: Member, state: Member["state"], nowMs: number): void {
    this.#suspicionTimers.end(member);
    this.table.setState(member, state, nowMs);
  }

  #tell(message: Message & { readonly id: NodeId }): void {
    if (this.#isNew && message.id !== this.context.self.id) return;
    this.context.packets.rumours.put(message.id, encodeMessage(message));
  }

  #change(change: Change, member: Member): void {
    this.context.packets.push({ kind: "change", change, member: viewOf(member) });
  }

  #conflict(id: NodeId, one: string, other: string): void {
    this.context.stats.conflicts++;
    this.context.packets.push({ kind: "conflict", id, addresses: [one, other] });
  }
}
