import { SECOND } from "../../../base/mod.ts";
import {
  type LinkOptions,
  Random,
  SimulatedNetwork,
  type Skew,
  Timeline,
  uniformLatency,
} from "../../../base/sim/mod.ts";
import { isJoint, type MemberId } from "../../membership/mod.ts";
import type { RaftOptions } from "../options.ts";
import { foundingState, NOTHING_STORED, type StoredState } from "../stored_state.ts";
import { FaultyDisk } from "./faulty_disk.ts";
import { Invariants } from "./invariants.ts";
import type { DigestStateMachine, MachineKind, StateMachine } from "./digest_state_machine.ts";
import { type Disturbances, type MemberDependencies, SimulatedMember } from "./simulated_member.ts";

/** How a group is set up. */
export interface GroupOptions {
  readonly seed: number;
  /** The machines, of which the first `founders` are the first voters. */
  readonly machines: readonly MemberId[];
  readonly founders: number;
  readonly raft?: Partial<RaftOptions>;
  readonly link?: Partial<LinkOptions>;
  readonly skewOf?: (index: number) => Skew;
  /** The disks of some machines, in place of the founders' state. */
  readonly stored?: Readonly<Record<MemberId, StoredState>>;
}

const NO_DISTURBANCES: Disturbances = { crashes: 0, badSyncs: 0, syncMsMax: 2, batchMsMax: 0, offMsMax: Infinity };

/** So many lines are kept of what has happened. */
const TRACE_LINES_MAX = 60;

/** A group of members in a simulated network, with disks that fail. Throws as soon as an invariant is broken. */
export class SimulatedGroup<Machine extends StateMachine = DigestStateMachine> implements MemberDependencies {
  readonly timeline = new Timeline();
  readonly chance: Random;
  readonly network: SimulatedNetwork;
  readonly invariants = new Invariants();
  readonly options: Partial<RaftOptions>;
  readonly ids: readonly MemberId[];
  disturbances: Disturbances = { ...NO_DISTURBANCES };
  readonly #disks = new Map<MemberId, FaultyDisk<Machine>>();
  readonly #members = new Map<MemberId, SimulatedMember<Machine>>();
  readonly #trace: string[] = [];

  constructor(
    readonly kind: MachineKind<Machine>,
    { seed, machines, founders, raft = {}, link = {}, skewOf = () => ({}), stored = {} }: GroupOptions,
  ) {
    this.chance = new Random(seed);
    this.options = raft;
    this.ids = machines;
    this.network = new SimulatedNetwork(this.timeline, this.chance.next, { latency: uniformLatency(0.5, 3), ...link });
    const founding = foundingState(machines.slice(0, founders));
    for (const [index, id] of machines.entries()) {
      this.network.add(id, skewOf(index));
      this.#disks.set(
        id,
        new FaultyDisk(this.chance, kind, stored[id] ?? (index < founders ? founding : NOTHING_STORED)),
      );
      this.start(id);
    }
  }

  /** The last events. */
  get trace(): string {
    return this.#trace.join("\n");
  }

  /** The members that run. */
  get up(): SimulatedMember<Machine>[] {
    return this.ids.flatMap((id) => this.member(id) ?? []);
  }

  /** The leader of the highest term, if any. */
  get leader(): SimulatedMember<Machine> | undefined {
    return this.up.filter(({ raft }) => raft.isLeader).sort((a, b) => b.raft.term - a.raft.term)[0];
  }

  /** The member on a machine; undefined while it is off. */
  member(id: MemberId): SimulatedMember<Machine> | undefined {
    return this.network.machine(id)!.isUp ? this.#members.get(id) : undefined;
  }

  start(id: MemberId): void {
    const host = this.network.machine(id)!;
    if (host.isUp) return;
    this.note(`${id} starts`);
    const member = new SimulatedMember(id, host, this.#disks.get(id)!, this);
    this.#members.set(id, member);
    host.start(member);
  }

  crash(id: MemberId): void {
    if (!this.network.machine(id)!.isUp) return;
    this.#disks.get(id)!.crash();
    this.end(id);
  }

  end(id: MemberId): void {
    const host = this.network.machine(id)!;
    this.note(`${id} fails`);
    host.crash();
    const { run } = host;
    this.timeline.after(this.chance.next() * this.disturbances.offMsMax, () => host.run === run && this.start(id));
  }

  send(from: MemberId, to: MemberId, packet: Uint8Array): void {
    this.network.send(from, to, packet);
  }

  note(text: string): void {
    this.#trace.push(`${(this.timeline.now / SECOND).toFixed(3)} ${text}`);
    if (this.#trace.length > TRACE_LINES_MAX) this.#trace.shift();
  }

  run(durationMs: number): void {
    this.timeline.runUntil(this.timeline.now + durationMs);
  }

  /** Runs until a condition holds. Throws with what happened if it does not within `withinMs`. */
  runUntil(what: string, condition: () => boolean, withinMs: number): void {
    const endsAt = this.timeline.now + withinMs;
    while (!condition()) {
      if (this.timeline.nextAt > endsAt) throw new Error(`${what}: not within ${withinMs} ms\n${this.describe()}`);
      this.timeline.step();
    }
  }

  /** Everything is over: the faults of network, disks and clocks, and all machines run. */
  calm(): void {
    this.note("calm");
    this.disturbances = { ...NO_DISTURBANCES };
    this.network.heal();
    for (const from of this.ids) {
      for (const to of this.ids) {
        this.network.restoreLink(from, to);
        this.network.setLink(from, to, { latency: uniformLatency(0.5, 3), loss: 0, duplication: 0, reordering: 0 });
      }
      this.start(from);
    }
  }

  /** Whether there is a leader, no change is under way, and every member has applied everything. */
  get isSettled(): boolean {
    const { leader } = this;
    if (leader === undefined) return false;
    const { configuration, configurationIndex, commitIndex, lastIndex, peers } = leader.raft.status();
    if (isJoint(configuration) || configuration.joining.length > 0 || configurationIndex > commitIndex) return false;
    const members = [leader, ...peers.map(({ id }) => this.member(id))];
    return commitIndex === lastIndex && members.every((member) => member?.machine.index === lastIndex);
  }

  /** All members, for a failure. */
  describe(): string {
    const lines = this.ids.map((id) => {
      const status = this.member(id)?.raft.status();
      return `${id}: ${status === undefined ? "off" : JSON.stringify(status)}`;
    });
    return lines.join("\n");
  }
}
