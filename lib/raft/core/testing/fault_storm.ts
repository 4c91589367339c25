import { CellError, SECOND } from "../../../base/mod.ts";
import { longTailedLatency, Random, uniformLatency } from "../../../base/sim/mod.ts";
import type { Change, MemberId } from "../../membership/mod.ts";
import type { RaftOptions } from "../options.ts";
import { CheckingClients } from "./checking_clients.ts";
import type { DigestStateMachine, MachineKind, StateMachine } from "./digest_state_machine.ts";
import { SimulatedGroup } from "./simulated_group.ts";
import type { SimulatedMember } from "./simulated_member.ts";

const MACHINES = ["a", "b", "c", "d", "e", "f"];
/** Most are small: there, more of what happens matters. */
const SIZES = [3, 3, 3, 4, 5, 6];
/**
 * Times are counted in election time-outs, since what matters is what happens during one. They are short in some
 * storms, so that candidates get in each other's way.
 */
const ELECTION_MS = [20, 60, 200, 500];
const STORM_ELECTIONS = 30;
/**
 * Something happens this often, on average: in some storms more often than the group can stand, in others now and then.
 */
const FAULT_INTERVAL_ELECTIONS = [0.2, 0.6, 2];
/** A few messages go through before a partition is there. */
const SOON_MS_MAX = 20;
/** The member that was asked to take over is about to send its vote requests. */
const DEAFEN_MS_MAX = 8;
/**
 * From the last fault to a group in which everybody has everything: elections, catching up, and changes that are under
 * way.
 */
const SETTLE_MS_MAX = 15 * SECOND;
/** A clock runs faster or slower by at most this share: no answer may depend on its speed. */
const DRIFT_MAX = 0.5;

/** The work that was done in one run, to know that storms let something through. */
export interface StormReport {
  readonly writes: number;
  readonly reads: number;
  readonly decided: number;
}

/** Clients that use what only one kind of state machine has. */
export interface OtherClients {
  stop(): void;
  /** Looks at what they have seen, when everybody has everything. Throws if that can't be. */
  check(): void;
}

const NOBODY: OtherClients = { stop: () => {}, check: () => {} };

/**
 * A group in a storm: machines crash between any two effects, stall and run by wrong clocks, disks are slow, fail and
 * forget, the network loses, delays, doubles, overtakes and parts, members come and go, and clients check every answer.
 * Then it is calm, and everybody has to catch up in time.
 */
export class FaultStorm<Machine extends StateMachine = DigestStateMachine> {
  readonly #chance: Random;
  readonly #group: SimulatedGroup<Machine>;
  readonly #machines: readonly MemberId[];
  readonly #electionMs: number;
  readonly #faultIntervalMs: number;

  constructor(
    seed: number,
    private readonly kind: MachineKind<Machine>,
    private readonly startOthers: (group: SimulatedGroup<Machine>) => OtherClients = () => NOBODY,
  ) {
    this.#chance = new Random(seed ^ 0x5eed);
    this.#machines = MACHINES.slice(0, this.#chance.pick(SIZES));
    this.#electionMs = this.#chance.pick(ELECTION_MS);
    this.#faultIntervalMs = this.#electionMs * this.#chance.pick(FAULT_INTERVAL_ELECTIONS);
    this.#group = this.#found(seed);
  }

  /** The last events. */
  get trace(): string {
    return this.#group.trace;
  }

  run(): StormReport {
    const group = this.#group;
    const pauseMsMax = this.#electionMs * this.#chance.pick([0.02, 0.1, 0.5]);
    const clients = new CheckingClients(group, 6, pauseMsMax, this.#electionMs * this.#chance.pick([0.3, 1]));
    const others = this.startOthers(group);
    this.#scheduleFault();
    group.run(this.#stormMs + SOON_MS_MAX);
    group.calm();
    clients.stop();
    others.stop();
    group.runUntil("everybody has everything", () => group.isSettled, SETTLE_MS_MAX);
    clients.checkHistory();
    others.check();
    const last = new CheckingClients(group, 2, 10, 500);
    group.runUntil("a write and a read after the storm", () => last.writes > 0 && last.reads > 0, 5 * SECOND);
    last.stop();
    group.runUntil("everybody has the last write", () => group.isSettled, 5 * SECOND);
    this.#compare();
    return { writes: clients.writes, reads: clients.reads, decided: group.invariants.decidedIndex };
  }

  get #stormMs(): number {
    return STORM_ELECTIONS * this.#electionMs;
  }

  #found(seed: number): SimulatedGroup<Machine> {
    const chance = this.#chance;
    const raft: Partial<RaftOptions> = {
      electionTimeoutMs: this.#electionMs,
      heartbeatMs: this.#electionMs / 5,
      quietHeartbeatMs: 2 * this.#electionMs / 5,
      // A storm is never idle for long.
      restAfterMs: 0,
      restMs: 4 * this.#electionMs,
      logBytesKept: chance.pick([0, 500, 5_000]),
      appendBytesMax: chance.pick([1, 100, 10_000]),
      inflightMessagesMax: chance.pick([1, 3, 100]),
      inflightBytesMax: chance.pick([100, 10_000]),
    };
    const group = new SimulatedGroup(this.kind, {
      seed,
      machines: this.#machines,
      founders: chance.pick([1, 3, 3, 3, 5]),
      raft,
      link: {
        latency: chance.withProbability(0.5) ? uniformLatency(0.5, 5) : longTailedLatency(10, 1),
        loss: chance.pick([0, 0.01, 0.1]),
        duplication: chance.pick([0, 0.05]),
        reordering: chance.pick([0, 0.1]),
      },
      skewOf: (index) => ({ offsetMs: index * 1_000_000, drift: chance.pick([-1, 0, 1]) * chance.next() * DRIFT_MAX }),
    });
    group.disturbances = {
      crashes: chance.pick([0, 0.001, 0.003, 0.02]),
      badSyncs: chance.pick([0, 0, 0.01]),
      batchMsMax: chance.pick([0, 0, 5]),
      offMsMax: this.#electionMs * chance.pick([0.02, 0.5, 2, 5]),
      syncMsMax: this.#electionMs * chance.pick([0.002, 0.05, 0.5]),
    };
    return group;
  }

  /** Lets something go wrong, again and again. */
  #scheduleFault(): void {
    const { timeline } = this.#group;
    timeline.after(this.#chance.next() * 2 * this.#faultIntervalMs, () => {
      if (timeline.now >= this.#stormMs) return;
      this.#chance.pick(this.#faults)();
      this.#scheduleFault();
    });
  }

  readonly #faults: readonly (() => void)[] = [
    () => this.#group.crash(this.#victim()),
    () => this.#group.crash(this.#victim()),
    () => this.#crashAll(),
    () => this.#restart(),
    () => this.#stall(),
    () => this.#part(),
    () => this.#part(),
    () => this.#heal(),
    () => this.#heal(),
    () => this.#cut(),
    () => this.#changeMembers(),
    () => this.#changeMembers(),
    () => this.#transfer(),
    () => this.#isolateLeader(),
    () => this.#transferAndDeafen(),
    () => this.#removeAndPartition(),
  ];

  /** The leader, half of the time: there it hurts most. */
  #victim(): MemberId {
    const { leader } = this.#group;
    return leader !== undefined && this.#chance.withProbability(0.5) ? leader.id : this.#chance.pick(this.#machines);
  }

  /** It is back before anybody misses it. */
  #restart(): void {
    const id = this.#victim();
    this.#group.crash(id);
    this.#group.start(id);
  }

  /** A power failure of the building. */
  #crashAll(): void {
    if (this.#chance.withProbability(0.3)) { for (const id of this.#machines) this.#group.crash(id); }
  }

  #stall(): void {
    const id = this.#victim();
    const durationMs = this.#chance.next() * 3 * this.#electionMs;
    this.#group.note(`${id} stalls for ${durationMs.toFixed()} ms`);
    this.#group.network.machine(id)!.stall(durationMs, this.#chance.pick(["process", "messages"]));
  }

  /** One machine alone, or any two sides. */
  #part(): void {
    const side = this.#chance.withProbability(0.5)
      ? [this.#victim()]
      : this.#machines.filter(() => this.#chance.withProbability(0.4));
    this.#partSoon(side);
  }

  /** One direction between two machines, or everything that one of them says. */
  #cut(): void {
    const from = this.#victim();
    const others = this.#chance.withProbability(0.3) ? this.#machines : [this.#chance.pick(this.#machines)];
    this.#group.note(`cut: ${from} to ${others}`);
    for (const to of others) this.#group.network.cut(from, to);
  }

  #heal(): void {
    this.#group.note("healed");
    this.#group.network.heal();
    for (const from of this.#machines) for (const to of this.#machines) this.#group.network.restoreLink(from, to);
  }

  #changeMembers(): void {
    const kinds: Change["kind"][] = ["join", "join", "voter", "learner", "remove"];
    const ids = this.#machines.filter(() => this.#chance.withProbability(0.3));
    const changes = ids.map((id): Change => ({ kind: this.#chance.pick(kinds), id }));
    this.#askLeader(JSON.stringify(changes), (leader) => leader.raft.changeMembers(changes));
  }

  #transfer(): void {
    const to = this.#chance.pick(this.#machines);
    this.#askLeader(`leadership to ${to}`, (leader, nowMs) => leader.raft.transferLeadership(to, nowMs));
  }

  /** A leader is cut off with much that nobody else has: later it has to give that up. */
  #isolateLeader(): void {
    const { leader } = this.#group;
    if (leader === undefined) return;
    this.#partSoon([leader.id]);
    const commands = this.#chance.integer(1, 40);
    this.#askLeader(`${commands} commands`, ({ raft }) => {
      raft.propose(Array.from({ length: commands }, () => this.kind.encode({ key: "stranded", value: commands })));
    });
  }

  /** A leader hands over, and does not hear that it was replaced. */
  #transferAndDeafen(): void {
    const { leader, timeline, network } = this.#group;
    if (leader === undefined) return;
    this.#transfer();
    timeline.after(this.#chance.next() * DEAFEN_MS_MAX, () => {
      this.#group.note(`deaf: ${leader.id}`);
      for (const from of this.#machines) network.cut(from, leader.id);
    });
  }

  /** Other members take over from most of the old ones, and those are cut off before they know. */
  #removeAndPartition(): void {
    const { leader } = this.#group;
    if (leader === undefined) return;
    const remaining = this.#machines.filter((id) => id === leader.id || this.#chance.withProbability(0.3));
    const changes = this.#machines.map((id): Change => ({ kind: remaining.includes(id) ? "voter" : "remove", id }));
    this.#askLeader(`only ${remaining} stay`, ({ raft }) => raft.changeMembers(changes));
    this.#partSoon(remaining);
  }

  #partSoon(side: readonly MemberId[]): void {
    const { timeline, network } = this.#group;
    timeline.after(this.#chance.next() * SOON_MS_MAX, () => {
      this.#group.note(`parted: ${side} from the others`);
      network.partition([side]);
    });
  }

  #askLeader(what: string, act: (leader: SimulatedMember<Machine>, nowMs: number) => void): void {
    const { leader, network } = this.#group;
    if (leader === undefined) return;
    network.machine(leader.id)!.handle((_, nowMs) => {
      try {
        act(leader, nowMs);
        this.#group.note(`${leader.id} is asked: ${what}`);
      } catch (error) {
        if (!(error instanceof CellError) || error.code === "INTERNAL" || error.code === "DATA_LOSS") throw error;
      }
      leader.work();
    });
  }

  /** Everybody who is a member has the same state. */
  #compare(): void {
    const { leader } = this.#group;
    const peers = leader!.raft.status().peers.map(({ id }: { id: MemberId }) => this.#group.member(id)!);
    for (const { id, machine } of peers) {
      if (machine.digest !== leader!.machine.digest) {
        throw new Error(`${id} has applied other entries than ${leader!.id}`);
      }
    }
  }
}
