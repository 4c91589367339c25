import type { Program, Random, SimulatedMachine, Timeline } from "../../../base/sim/mod.ts";
import type { MemberId } from "../../membership/mod.ts";
import { WRITES_IN_FLIGHT_MAX } from "../raft_limits.ts";
import { decodeMessage, encodeMessage } from "../message_codec.ts";
import type { RaftOptions } from "../options.ts";
import type { Output } from "../driver_output.ts";
import { Raft } from "../raft.ts";
import type { SnapshotPieceRequest } from "../snapshot.ts";
import type { Write } from "../pending_disk_writes.ts";
import type { FaultyDisk } from "./faulty_disk.ts";
import type { Invariants } from "./invariants.ts";
import type { DigestStateMachine, StateMachine } from "./digest_state_machine.ts";

/** The world around a member. */
export interface MemberDependencies {
  readonly timeline: Timeline;
  readonly chance: Random;
  readonly invariants: Invariants;
  readonly options: Partial<RaftOptions>;
  readonly disturbances: Disturbances;
  send(from: MemberId, to: MemberId, packet: Uint8Array): void;
  /** The power fails, and comes back later. */
  crash(id: MemberId): void;
  /** The process has ended itself, and is started again later. */
  end(id: MemberId): void;
  note(text: string): void;
}

/** How bad the world is at this moment. */
export interface Disturbances {
  /** How likely the power fails between two effects. */
  crashes: number;
  /** How likely a sync fails. */
  badSyncs: number;
  /** How long a sync takes at most; each takes a random part of it. */
  syncMsMax: number;
  /** How long a member gathers inputs at most before it acts on them together; 0 acts on each. */
  batchMsMax: number;
  /** How long a machine that has failed stays off at most. */
  offMsMax: number;
}

/** A small piece, so that a snapshot has several. */
const PIECE_BYTES_MIN = 24;
/** A large one arrives in time. */
const PIECES_MAX = 16;
/** Entries after which the state machine is saved. */
const SAVE_EVERY = 4;

/** Work that leads to more work does not go on for ever. */
const ROUNDS_MAX = 100;

/** Waits for an entry or a read to come back. */
type Waiting<T> = (result: T | undefined) => void;

/** The driver of one member, as the real one is meant to be: it does what `take` gives and reports back. */
export class SimulatedMember<Machine extends StateMachine = DigestStateMachine> implements Program {
  readonly raft: Raft;
  #machine: Machine;
  #syncedSequence = 0;
  #takenSequence = 0;
  #isSyncing = false;
  #nextReadId = 1;
  #isGathering = false;
  /** Where the pieces of snapshots began that it was asked for. */
  readonly sentOffsets: number[] = [];
  readonly #proposals = new Map<number, { readonly term: number; readonly done: Waiting<number> }>();
  readonly #reads = new Map<number, Waiting<Machine>>();
  readonly #snapshots = new Map<string, { readonly index: number; readonly bytes: Uint8Array }>();

  constructor(
    readonly id: MemberId,
    private readonly host: SimulatedMachine,
    private readonly disk: FaultyDisk<Machine>,
    private readonly world: MemberDependencies,
  ) {
    const { stored, machine } = disk.load();
    this.#machine = machine;
    this.raft = new Raft(id, stored, world.options, world.chance.next, this.startsAtMs());
    world.invariants.onStart(id, stored.base.index, stored.base.term, stored.entries, stored.appliedIndex);
  }

  /** The member takes this for the time of its start. */
  startsAtMs(): number {
    return this.host.clock.nowMs;
  }

  get nextAtMs(): number {
    return this.raft.nextAtMs;
  }

  /** The state machine, for comparisons. */
  get machine(): Machine {
    return this.#machine;
  }

  tick(nowMs: number): void {
    this.raft.tick(nowMs);
    this.work();
  }

  receive(_: string, packet: Uint8Array, nowMs: number): void {
    this.raft.step(decodeMessage(packet), nowMs);
    this.work();
  }

  /**
   * Proposes a command; `done` gets its index when it was applied, undefined when it is lost. Throws as `propose` does.
   */
  propose(command: Uint8Array, done: Waiting<number>): void {
    const index = this.raft.propose([command]);
    this.#proposals.get(index)?.done(undefined);
    this.#proposals.set(index, { term: this.raft.term, done });
    this.work();
  }

  /** Reads; `done` gets the state machine as it is then, undefined when the read was refused. Throws as `read` does. */
  read(done: Waiting<Machine>): void {
    const id = this.#nextReadId++;
    this.raft.read(id);
    this.#reads.set(id, done);
    this.work();
  }

  /** Does what is to be done, now or together with what comes in the next moment. */
  work(): void {
    const { chance, disturbances: { batchMsMax } } = this.world;
    if (batchMsMax === 0) return this.#workNow();
    if (this.#isGathering) return;
    this.#isGathering = true;
    this.#later(chance.next() * batchMsMax, () => {
      this.#isGathering = false;
      this.#workNow();
    });
  }

  /** The power may fail between any two things. */
  #workNow(): void {
    const { host, world } = this;
    const { run } = host;
    let rounds = 0;
    for (let output; (output = this.raft.take(host.clock.nowMs)) !== undefined;) {
      if (++rounds > ROUNDS_MAX) throw new Error(`${this.id} never runs out of work: ${JSON.stringify(output)}`);
      for (const act of this.#effects(output)) {
        if (world.chance.withProbability(world.disturbances.crashes)) {
          world.crash(this.id);
        }
        if (host.run !== run) return;
        act();
      }
    }
    const hasSeenAll = this.#takenSequence - this.#syncedSequence < WRITES_IN_FLIGHT_MAX;
    if (hasSeenAll) world.invariants.check(this.id, this.raft);
    host.arm();
  }

  /** The parts of an output in any order: they do not wait for each other. */
  #effects({ write, messages, committed, reads, refusedReads, pieceRequests }: Output): (() => void)[] {
    if (write !== undefined) this.world.invariants.onWrite(this.id, write);
    const parts = [
      ...(write === undefined ? [] : [() => this.#write(write)]),
      ...messages.map((message) => () => this.world.send(this.id, message.to, encodeMessage(message))),
      ...(committed.length === 0 ? [] : [() => this.#apply(committed)]),
      ...reads.map((id) => () => this.#answerRead(id, this.#machine)),
      ...refusedReads.map((id) => () => this.#answerRead(id, undefined)),
      ...pieceRequests.map((pieceRequest) => () => this.#readPiece(pieceRequest)),
    ];
    if (this.world.chance.withProbability(0.5)) parts.reverse();
    return parts;
  }

  #write(write: Write): void {
    this.disk.write(write);
    this.#takenSequence = write.sequence;
    this.#sync();
  }

  /** No sync ends any more. */
  stopDisk(): void {
    this.#isSyncing = true;
  }

  /** One sync at a time, for everything that was written before it began. */
  #sync(): void {
    const sequence = this.#takenSequence;
    if (this.#isSyncing || sequence === this.#syncedSequence) return;
    this.#isSyncing = true;
    const { chance, disturbances: { syncMsMax } } = this.world;
    this.#later(chance.next() * syncMsMax, () => {
      this.#isSyncing = false;
      if (chance.withProbability(this.world.disturbances.badSyncs)) {
        this.disk.loseUnsynced();
        if (!this.ignoresBadSync()) return this.#end();
      }
      this.#syncedSequence = sequence;
      const writes = this.disk.sync(sequence);
      if (writes.some(({ chunks }) => chunks.some(({ isLast }) => isLast))) this.#machine = this.disk.load().machine;
      this.raft.onDurable(sequence, this.host.clock.nowMs);
      this.#sync();
      this.work();
    });
  }

  /** Whether a failed sync is taken for a good one. */
  ignoresBadSync(): boolean {
    return false;
  }

  #end(): void {
    this.raft.onWriteFailed();
    this.world.end(this.id);
  }

  #apply(entries: Output["committed"]): void {
    this.#later(this.world.chance.next() * 2, () => {
      for (const entry of entries) {
        this.#machine.apply(entry);
        const proposal = this.#proposals.get(entry.index);
        this.#proposals.delete(entry.index);
        proposal?.done(proposal.term === entry.term ? entry.index : undefined);
      }
      const { index } = entries.at(-1)!;
      this.raft.onApplied(index);
      if (Math.floor(entries[0]!.index / SAVE_EVERY) !== Math.floor((index + 1) / SAVE_EVERY)) {
        this.disk.save(this.#machine);
        this.raft.onSaved(this.#machine.index, this.host.clock.nowMs);
      }
      this.work();
    });
  }

  #answerRead(id: number, machine: Machine | undefined): void {
    this.#reads.get(id)?.(machine);
    this.#reads.delete(id);
  }

  /** Serves snapshots from memory: after a restart the old ones are gone. */
  #readPiece({ for: to, id, offset }: SnapshotPieceRequest): void {
    this.sentOffsets.push(offset);
    const name = id ?? `${this.#machine.index}`;
    if (id === undefined) this.#snapshots.set(name, { index: this.#machine.index, bytes: this.#machine.save() });
    const snapshot = this.#snapshots.get(name);
    this.#later(1, () => {
      const nowMs = this.host.clock.nowMs;
      if (snapshot === undefined) this.raft.onSnapshotPiece(to, undefined, nowMs);
      else {
        const pieceBytes = Math.max(PIECE_BYTES_MIN, Math.ceil(snapshot.bytes.length / PIECES_MAX));
        const data = snapshot.bytes.subarray(offset, offset + pieceBytes);
        const isLast = offset + pieceBytes >= snapshot.bytes.length;
        this.raft.onSnapshotPiece(to, { id: name, index: snapshot.index, offset, data, isLast }, nowMs);
      }
      this.work();
    });
  }

  /** Does something later, unless the machine stalls or fails before. */
  #later(delayMs: number, act: () => void): void {
    const { run } = this.host;
    this.world.timeline.after(delayMs, () => {
      if (this.host.run === run) this.host.handle(act);
    });
  }
}
